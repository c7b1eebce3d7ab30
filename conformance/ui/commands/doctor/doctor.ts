/** `bisim doctor` reports what is installed, what is missing and how to get it. It never changes the project. */
import { randomUUID } from 'node:crypto';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { findConfig, loadConfig } from '../../../config.ts';
import { loadProject } from '../../../project/config/bindModels.ts';
import type { Project } from '../../../project/config/project.ts';
import { findSolver, pinnedZ3Version } from '../../../checks/prove/solver/findSolver.ts';
import { exitCodes, type ExitCode } from '../../../base/verdict/exitCodes.ts';
import type { Outcome, ReportCase } from '../../../report/outcomes/outcome.ts';
import type { DoctorReport } from '../../../results/schemas/doctorReport.ts';
import { cacheFolder } from '../../../base/cache/cacheFolder.ts';
import { makeFolder } from '../../../base/io/makeFolder.ts';
import { counted } from '../../../base/text/quantities.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import { Cache, cacheKey } from '../../../base/cache/cache.ts';
import { contentKey, guardContent } from '../../../tla/spec/contentKey.ts';
import type { SpecSource } from '../../../tla/spec/loadSpec.ts';
import { readSpec } from '../../../tla/spec/declarations.ts';
import { getJar } from '../../../tla/tlc/jar.ts';
import { queryJarVersion } from '../../../tla/tlc/jarVersion.ts';
import { findJava, getJava } from '../../../tla/tlc/java.ts';
import { keepParser } from '../../../tla/tlc/resident/residentParser.ts';
import { staleTypes } from '../../../checks/types/staleTypes.ts';
import { quoting, type Problem } from '../../../results/problem.ts';
import { neededCommunityModules } from '../../../tla/tlc/communityNeeds.ts';
import { communityFolder } from '../../../tla/tlc/communityModules.ts';
import { javaMajorMin } from '../../../base/installation/javaMajorMin.ts';

type Finding = Readonly<DoctorReport['findings'][number]>;
type FindingState = Finding['state'];

/** Turns the result of `probe`, or the error that it throws, into a finding. */
async function runProbe(
  name: string,
  stateOnFailure: 'missing' | 'wrong' | 'absent',
  probe: () => Promise<string> | string,
): Promise<Finding> {
  try {
    return { name, state: 'ok', found: await probe() };
  } catch (error) {
    const { message } = error instanceof Error ? error : new Error(String(error));
    const { next } = error as { next?: unknown };
    return {
      name,
      state: stateOnFailure,
      found: message,
      ...(typeof next === 'string' && { next }),
    };
  }
}

export interface DoctorOptions {
  readonly cwd: string;
  readonly environment: NodeJS.ProcessEnv;
  readonly signal: AbortSignal;
  /** Disables downloads, so a jar or Java that is not available locally counts as missing. */
  readonly offline: boolean;
  readonly config?: string;
  readonly jar?: string;
}

export async function doctor(options: DoctorOptions): Promise<Outcome> {
  const machine = await machineFindings(options);
  const canRunTlc = machine.some(({ name, state }) => name === 'TLC' && state === 'ok');
  const releaseParser = keepParser();
  const project = await projectFindings({ ...options, canRunTlc }).finally(releaseParser);
  options.signal.throwIfAborted();
  return buildOutcome([...machine, ...project]);
}

/**
 * Returns the exit code. The machine's problems take precedence, because they can hide the
 * project's.
 */
export function exitCodeForFindings(findings: readonly Finding[]): ExitCode {
  const hasState = (wanted: FindingState): boolean =>
    findings.some(({ state }) => state === wanted);
  if (hasState('missing')) return exitCodes.environment;
  if (hasState('wrong')) return exitCodes.usage;
  return hasState('stale') ? exitCodes.violation : exitCodes.ok;
}

const labelByState: Record<FindingState, string> = {
  ok: 'ok',
  absent: '-',
  missing: 'MISSING',
  wrong: 'WRONG',
  stale: 'STALE',
};

function buildOutcome(findings: readonly Finding[]): Outcome {
  const exitCode = exitCodeForFindings(findings);
  const verdict =
    exitCode === exitCodes.ok ? 'ok' : exitCode === exitCodes.violation ? 'violation' : 'error';
  const report: DoctorReport = { schema: 'bisim.doctor.1', verdict, findings: [...findings] };
  const nameWidth = Math.max(...findings.map(({ name }) => name.length));
  const lines = findings.flatMap(({ name, state, found, next }) => [
    `${labelByState[state].padEnd(8)}${name.padEnd(nameWidth + 2)}${found.replaceAll('\n', `\n${' '.repeat(nameWidth + 10)}`)}`,
    ...(next === undefined ? [] : [`${' '.repeat(nameWidth + 10)}${next}`]),
  ]);
  const text = `${lines.join('\n')}\n`;
  const next = 'Correct what the lines in capitals report, and run bisim doctor again.';
  const ending =
    verdict === 'ok' ? { summary: 'nothing is missing' } : { summary: 'found a problem', next };
  return { exitCode, report, text, ending, cases: findings.map(toReportCase) };
}

function toReportCase({ name, state, found, next }: Finding): ReportCase {
  const base = { group: 'doctor', name };
  if (state === 'ok') return { ...base, verdict: 'passed', message: found };
  if (state === 'absent')
    return { ...base, verdict: 'skipped', message: found, output: next ?? '' };
  const problem: Problem = {
    kind: state,
    severity: 'error',
    subject: name,
    ...quoting(found),
    places: [],
    next: next === undefined ? [] : [next],
  };
  return { ...base, verdict: 'failed', problems: [problem] };
}

/** The machine needs Node, Java, TLC's jar and writable directories. */
async function machineFindings(options: DoctorOptions): Promise<Finding[]> {
  const node = await runProbe('Node', 'missing', () => process.versions.node);
  const java = await runProbe('Java', 'missing', async () => {
    const { version, path } = await (options.offline ? findJava(options) : getJava(options));
    return `${version} at ${path}`;
  });
  const findings: Finding[] = [node, java];
  if (java.state === 'ok') findings.push(...(await javaHomeFindings(options.environment)));
  findings.push(...(await jarFindings(options, java.state === 'ok')));
  findings.push(await runProbe('Z3', 'absent', () => z3Version(options.cwd)));
  findings.push(
    await runProbe('cache', 'missing', () =>
      requireWritable(cacheFolder('results', options.environment)),
    ),
  );
  findings.push(await runProbe('temporary files', 'missing', () => requireWritable(tmpdir())));
  return findings;
}

/** A Java on PATH hides a broken JAVA_HOME, although the user expects that one to run. */
async function javaHomeFindings(environment: NodeJS.ProcessEnv): Promise<Finding[]> {
  const home = environment['JAVA_HOME'];
  if (!home) return [];
  const { path } = await findJava({ environment });
  if (dirname(path) === join(home, 'bin')) return [];
  const found = `${home} has no working Java ${javaMajorMin} or newer, so the one on PATH is used`;
  return [{ name: 'JAVA_HOME', state: 'absent', found, next: 'Correct JAVA_HOME, or unset it.' }];
}

async function z3Version(cwd: string): Promise<string> {
  const { version } = await findSolver({ folders: [cwd] });
  const caveat = version === pinnedZ3Version ? '' : `; Bisim is tested with ${pinnedZ3Version}`;
  return `z3-solver ${version}${caveat}`;
}

async function jarFindings(options: DoctorOptions, hasJava: boolean): Promise<Finding[]> {
  let path: string | undefined;
  const jar = await runProbe('TLC jar', 'missing', async () => {
    const { jar: jarPath, environment, offline, signal } = options;
    const resolved = await getJar({
      ...(jarPath !== undefined && { jar: jarPath }),
      ...(offline && { skip: ['release', 'maven'] as const }),
      environment,
      signal,
    });
    path = resolved.path;
    return [`${resolved.path} (${resolved.source})`, ...resolved.notes].join('; ');
  });
  if (path === undefined) return [jar];
  if (!hasJava) return [jar, { name: 'TLC', state: 'absent', found: 'not run: there is no Java' }];
  const resolvedPath = path;
  const tlc = await runProbe('TLC', 'missing', async () => {
    const version = await queryJarVersion(resolvedPath, options.environment);
    if (version !== undefined) return version.line;
    const next = `Use Java ${javaMajorMin} or newer and a jar of TLC: bisim fetch gets one.`;
    throw new UsageError('no-tlc', `${resolvedPath} does not report a TLC version`, next);
  });
  return [jar, tlc];
}

function requireWritable(folder: string): string {
  const file = join(folder, `.bisim-${randomUUID()}`);
  try {
    makeFolder(folder);
    writeFileSync(file, '');
    return folder;
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    const next = 'Make it writable, or point BISIM_CACHE (the cache) or TMPDIR elsewhere.';
    throw new UsageError('not-writable', `${folder} cannot be written: ${reason}`, next, cause);
  } finally {
    rmSync(file, { force: true });
  }
}

interface ProjectOptions extends DoctorOptions {
  /** Whether TLC works on this machine. Specs are parsed only if it does. */
  readonly canRunTlc: boolean;
}

/** The config and the bindings must load, the specs must parse, and generated types must be current. */
async function projectFindings(options: ProjectOptions): Promise<Finding[]> {
  const path = configPath(options);
  if (typeof path !== 'string') return [path];
  let project: Project | undefined;
  const config = await runProbe('config', 'wrong', async () => {
    const transpiled = cacheFolder('transpiled', options.environment);
    project = await loadProject(await loadConfig(path, transpiled), transpiled);
    const { models, mutants, races } = project;
    const searches =
      races.length === 0 ? '' : `, ${counted(races.length, 'binding')} without a spec`;
    return `${relative(options.cwd, path)}: ${counted(models.length, 'model')}, ${counted(mutants.length, 'mutant')}${searches}`;
  });
  const specs = project === undefined ? [] : await specFindings(project, options);
  const root = dirname(path);
  return [config, ...specs, await vitestFinding(root), ...(await typesFindings(root))];
}

function vitestFinding(root: string): Promise<Finding> {
  const projectRequire = createRequire(join(root, 'package.json'));
  return runProbe('vitest', 'absent', () => {
    try {
      return (projectRequire('vitest/package.json') as { version: string }).version;
    } catch (cause) {
      const next = 'bisim/vitest needs it: npm install --save-dev vitest';
      throw new UsageError('no-vitest', 'not installed', next, cause);
    }
  });
}

function configPath({ cwd, config }: ProjectOptions): string | Finding {
  try {
    return findConfig(cwd, config);
  } catch (error) {
    if (config !== undefined || !(error instanceof UsageError)) throw error;
    const next = 'bisim init creates an example project; check and replay need no config.';
    return { name: 'config', state: 'absent', found: error.message, next };
  }
}

async function specFindings(project: Project, options: ProjectOptions): Promise<Finding[]> {
  const modules = [
    ...new Set(
      [...project.models, ...project.proofs, ...project.combinations].map(({ module }) => module),
    ),
  ];
  if (!options.canRunTlc) {
    const description = `${modules.length} not parsed: that needs Java and TLC`;
    return [{ name: 'specs', state: 'absent', found: description }];
  }
  const { libraries: libraryPaths, root } = project;
  const jar = options.jar === undefined ? {} : { jar: { jar: options.jar } };
  const findings: Finding[] = [];
  for (const module of modules) {
    if (options.signal.aborted) break;
    const name = relative(root, module);
    const cannotFetch = options.offline && !existsSync(communityFolder());
    if (cannotFetch && neededCommunityModules({ module, libraryPaths }).length > 0) {
      const found = 'not parsed: that needs the CommunityModules';
      findings.push({ name, state: 'absent', found, next: 'Run bisim doctor without --offline.' });
      continue;
    }
    findings.push(
      await runProbe(name, 'wrong', () => describeSpec({ module, libraryPaths, ...jar })),
    );
  }
  return findings;
}

/** The description is cached, because even a cached syntax tree takes long to read. */
async function describeSpec(source: SpecSource): Promise<string> {
  const cache = new Cache({ warn: () => undefined });
  const content = await contentKey(source);
  const key = cacheKey([content, 'description']);
  const cached = await cache.getJson(key);
  if (typeof cached === 'string') return cached;
  const isUnchanged = guardContent(source, content);
  const { variables, operators } = await readSpec(source);
  const description = `parses: ${counted(variables.length, 'variable')}, ${counted(operators.length, 'operator')}`;
  if (await isUnchanged()) await cache.putJson(key, description);
  return description;
}

async function typesFindings(root: string): Promise<Finding[]> {
  const stale = await staleTypes(root);
  return stale.map(({ path, reason, repeat: regenerateCommand }) => ({
    name: relative(root, path),
    state: 'stale',
    found: reason,
    next: regenerateCommand,
  }));
}
