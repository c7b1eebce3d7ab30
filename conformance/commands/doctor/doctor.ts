/** `bisim doctor` reports what is installed, what is missing and how to get it. It never changes the project. */
import { randomUUID } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { findConfig, loadConfig } from '../../config.ts';
import { loadProject, type Project } from '../../model/project.ts';
import { typescriptOf } from '../../mutate/typescriptParser.ts';
import { findSolver, pinnedZ3Version } from '../../prove/solver/findSolver.ts';
import { exitCodes, type ExitCode } from '../../report/exitCodes.ts';
import type { Outcome, ReportCase } from '../../report/outcome.ts';
import type { DoctorReport } from '../../report/schemas/doctorReport.ts';
import { cacheFolder } from '../../sources/cacheFolder.ts';
import { makeFolder } from '../../sources/makeFolder.ts';
import { UsageError } from '../../sources/usageError.ts';
import { readSpec } from '../../spec/declarations.ts';
import { getJar } from '../../tlc/jar.ts';
import { askJar } from '../../tlc/jarVersion.ts';
import { findJava, javaMajorMin } from '../../tlc/java.ts';
import { staleTypes } from '../../types/staleTypes.ts';

type FindingState =
  | 'ok'
  /** Something optional is absent, such as a config. */
  | 'absent'
  /** A prerequisite is not installed. */
  | 'missing'
  /** The project's files are invalid. */
  | 'wrong'
  /** A generated file is older than its sources. */
  | 'stale';

interface Finding {
  readonly name: string;
  readonly state: FindingState;
  /** What was found, in one line. */
  readonly found: string;
  /** What to do about it. Every failing finding should say so. */
  readonly next?: string;
}

/** Turns the result of `probe`, or the error that it throws, into a finding. */
async function finding(
  name: string,
  failing: 'missing' | 'wrong' | 'absent',
  look: () => Promise<string> | string,
): Promise<Finding> {
  try {
    return { name, state: 'ok', found: await look() };
  } catch (error) {
    const { message } = error instanceof Error ? error : new Error(String(error));
    const { next } = error as { next?: unknown };
    return {
      name,
      state: failing,
      found: message,
      ...(typeof next === 'string' && { next }),
    };
  }
}

export interface DoctorOptions {
  readonly cwd: string;
  readonly environment: NodeJS.ProcessEnv;
  readonly signal: AbortSignal;
  /** Disables downloads, so a jar that is not available locally counts as missing. */
  readonly offline: boolean;
  readonly config?: string;
  readonly jar?: string;
}

export async function doctor(o: DoctorOptions): Promise<Outcome> {
  const machine = await machineFindings(o);
  const tlc = machine.some(({ name, state }) => name === 'TLC' && state === 'ok');
  const project = await projectFindings({ ...o, tlc });
  return outcomeOf([...machine, ...project]);
}

/** The machine's problems take precedence, because they can hide the project's. */
export function exitOf(findings: readonly Finding[]): ExitCode {
  const has = (wanted: FindingState): boolean => findings.some(({ state }) => state === wanted);
  if (has('missing')) return exitCodes.environment;
  if (has('wrong')) return exitCodes.usage;
  return has('stale') ? exitCodes.violation : exitCodes.ok;
}

const marks: Record<FindingState, string> = {
  ok: 'ok',
  absent: '-',
  missing: 'MISSING',
  wrong: 'WRONG',
  stale: 'STALE',
};

function outcomeOf(findings: readonly Finding[]): Outcome {
  const exitCode = exitOf(findings);
  const verdict =
    exitCode === exitCodes.ok ? 'ok' : exitCode === exitCodes.violation ? 'violation' : 'error';
  const report: DoctorReport = { schema: 'bisim.doctor.1', verdict, findings: [...findings] };
  const wide = Math.max(...findings.map(({ name }) => name.length));
  const lines = findings.flatMap(({ name, state, found, next }) => [
    `${marks[state].padEnd(8)}${name.padEnd(wide + 2)}${found.replaceAll('\n', `\n${' '.repeat(wide + 10)}`)}`,
    ...(next === undefined ? [] : [`${' '.repeat(wide + 10)}${next}`]),
  ]);
  const end = exitCode === exitCodes.ok ? 'nothing is missing' : 'see the lines in capitals';
  const text = `${lines.join('\n')}\n\n${end} (exit ${exitCode})\n`;
  return { exitCode, report, text, cases: findings.map(caseOf) };
}

function caseOf({ name, state, found, next }: Finding): ReportCase {
  const verdict = state === 'ok' ? 'passed' : state === 'absent' ? 'skipped' : 'failed';
  const message = found.split('\n')[0] ?? '';
  return { group: 'doctor', name, verdict, message, ...(next !== undefined && { details: next }) };
}

const nodeMin = [20, 19] as const;

/** The machine needs Node, Java, TLC's jar and writable directories. */
async function machineFindings(o: DoctorOptions): Promise<Finding[]> {
  const node = await finding('Node', 'missing', () => nodeVersion(process.versions.node));
  const java = await finding('Java', 'missing', async () => {
    const { version, path } = await findJava({ environment: o.environment });
    return `${version} at ${path}`;
  });
  const found: Finding[] = [node, java];
  found.push(...(await jarFindings(o, java.state === 'ok')));
  found.push(await finding('Z3', 'absent', () => z3Version(o.cwd)));
  found.push(
    await finding('cache', 'missing', () => writable(cacheFolder('results', o.environment))),
  );
  found.push(await finding('temporary files', 'missing', () => writable(tmpdir())));
  return found;
}

async function z3Version(cwd: string): Promise<string> {
  const { version } = await findSolver({ folders: [cwd] });
  const caveat = version === pinnedZ3Version ? '' : `; Bisim is tested with ${pinnedZ3Version}`;
  return `z3-solver ${version}${caveat}`;
}

export function nodeVersion(version: string): string {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  const [majorMin, minorMin] = nodeMin;
  if (major > majorMin || (major === majorMin && minor >= minorMin)) return version;
  const next = `Install Node ${majorMin}.${minorMin} or newer.`;
  throw new UsageError('old-node', `Node ${version} is too old`, next);
}

async function jarFindings(o: DoctorOptions, java: boolean): Promise<Finding[]> {
  let path: string | undefined;
  const jar = await finding('TLC jar', 'missing', async () => {
    const { jar: named, environment, offline, signal } = o;
    const got = await getJar({
      ...(named !== undefined && { jar: named }),
      ...(offline && { skip: ['release', 'maven'] as const }),
      environment,
      signal,
    });
    path = got.path;
    return [`${got.path} (${got.source})`, ...got.notes].join('; ');
  });
  if (path === undefined) return [jar];
  if (!java) return [jar, { name: 'TLC', state: 'absent', found: 'not run: there is no Java' }];
  const asked = path;
  const tlc = await finding('TLC', 'missing', async () => {
    const version = await askJar(asked, o.environment);
    if (version !== undefined) return version.line;
    const next = `Use Java ${javaMajorMin} or newer and a jar of TLC: bisim fetch gets one.`;
    throw new UsageError('no-tlc', `${asked} does not report a TLC version`, next);
  });
  return [jar, tlc];
}

function writable(folder: string): string {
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
  /** Specs are parsed only if TLC runs. */
  readonly tlc: boolean;
}

/** The config and the bindings must load, the specs must parse, and generated types must be current. */
async function projectFindings(o: ProjectOptions): Promise<Finding[]> {
  const path = configPath(o);
  if (typeof path !== 'string') return [path];
  let project: Project | undefined;
  const config = await finding('config', 'wrong', async () => {
    project = await loadProject(await loadConfig(path));
    const { models, mutants } = project;
    return `${relative(o.cwd, path)}: ${models.length} models, ${mutants.length} mutants`;
  });
  const specs = project === undefined ? [] : await specFindings(project, o);
  const root = dirname(path);
  return [config, ...specs, ...(await packageFindings(root)), ...(await typesFindings(root))];
}

/** Checks the optional packages that only some commands need. */
async function packageFindings(root: string): Promise<Finding[]> {
  const from = createRequire(join(root, 'package.json'));
  return [
    await finding('vitest', 'absent', () => {
      try {
        return (from('vitest/package.json') as { version: string }).version;
      } catch (cause) {
        const next = 'bisim/vitest needs it: npm install --save-dev vitest';
        throw new UsageError('no-vitest', 'not installed', next, cause);
      }
    }),
    await finding('TypeScript', 'absent', () => typescriptOf(root).version),
  ];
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

async function specFindings(project: Project, o: ProjectOptions): Promise<Finding[]> {
  const modules = [
    ...new Set(
      [...project.models, ...project.proofs, ...project.combinations].map(({ module }) => module),
    ),
  ];
  if (!o.tlc) {
    const found = `${modules.length} not parsed: that needs Java and TLC`;
    return [{ name: 'specs', state: 'absent', found }];
  }
  const { libraries: libraryPaths, root } = project;
  const jar = o.jar === undefined ? {} : { jar: { jar: o.jar } };
  const findings: Finding[] = [];
  for (const module of modules) {
    if (o.signal.aborted) break;
    const name = relative(root, module);
    findings.push(
      await finding(name, 'wrong', async () => {
        const { variables, operators } = await readSpec({ module, libraryPaths, ...jar });
        return `parses: ${variables.length} variables, ${operators.length} operators`;
      }),
    );
  }
  return findings;
}

async function typesFindings(root: string): Promise<Finding[]> {
  const stale = await staleTypes(root);
  return stale.map(({ path, reason, repeat }) => ({
    name: relative(root, path),
    state: 'stale',
    found: reason,
    next: repeat,
  }));
}
