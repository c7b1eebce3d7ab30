/**
 * Wraps every entry point of the toolkit as a function from a project to an exit code and output.
 */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { openTargets } from '../../conformance/ui/explore/results/openTargets.ts';
import { Session } from '../../conformance/ui/explore/server/session.ts';
import { replayBinding } from '../../conformance/index.ts';
import { loadAnyBinding } from '../../conformance/project/binding/loadBinding.ts';
import { taskError } from '../../conformance/project/tasks/taskError.ts';
import { exitCodes } from '../../conformance/base/verdict/exitCodes.ts';
import { runInProcess } from './runInProcess.ts';
import { waitForExit } from './toyProject.ts';

export const repository = fileURLToPath(new URL('../..', import.meta.url));

export interface Project {
  readonly root: string;
  readonly temporary: string;
  readonly cache: string;
  /** The time limit for the code, in seconds. */
  readonly timeout: number;
  /** The command of an adapter, which replaces the binding. */
  readonly exec: string | undefined;
  /** The budget of `replay` and the library for stateful code, instead of the default. */
  readonly steps: number | undefined;
  /** The goals that the model and the code must reach. */
  readonly reach: readonly string[];
  readonly checker: 'engine' | 'tlc' | undefined;
}

export interface Observation {
  readonly exitCode: number | null;
  /** All the output that the user sees. */
  readonly text: string;
}

const spec = 'specs/Dial.tla';
const binding = 'binding.ts';

/** Runs a command line. The argument `SECONDS` stands for the project's timeout. */
const command =
  (...args: string[]) =>
  async (project: Project): Promise<Observation> => {
    const { exec, timeout, steps, reach, checker } = project;
    // `verify` reads its goals from models.json.
    const goalFlags = args[0] === 'verify' ? [] : reach.flatMap((goal) => ['--reach', goal]);
    const code = exec === undefined ? [binding] : [spec, '--exec', exec];
    const expandedArgs = args.flatMap((arg) =>
      arg === binding ? code : arg.replace('SECONDS', `${timeout}`),
    );
    const { exitCode, stdout, stderr } = await runInProcess(project, [
      ...expandedArgs,
      ...goalFlags,
      ...(args[0] === 'replay' && steps !== undefined ? ['--steps', `${steps}`] : []),
      ...(checker ? ['--checker', checker] : []),
    ]);
    return { exitCode, text: stdout + stderr };
  };

/**
 * Converts an exception from the library into the exit code and message that a command would
 * report.
 */
async function catchAsObservation(work: () => Promise<Observation>): Promise<Observation> {
  try {
    return await work();
  } catch (error) {
    const { exit, message } = taskError('parity', error);
    return { exitCode: exitCodes[exit], text: message };
  }
}

function stringsOf(value: unknown): string[] {
  if (typeof value === 'string') return [value];
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(stringsOf) : [];
}

function runLibrary(
  { root, timeout, steps, reach, checker }: Project,
  form: 'path' | 'value',
): Promise<Observation> {
  return catchAsObservation(async () => {
    const warnings: string[] = [];
    const source = form === 'path' ? binding : await loadAnyBinding(join(root, binding));
    const { report } = await replayBinding(source, {
      from: root,
      timeoutMs: timeout * 1_000,
      ...(steps !== undefined && { steps }),
      reach,
      checker,
      onWarning: (warning) => warnings.push(warning),
    });
    const codes: Record<string, number> = { ok: 0, violation: 1, unknown: 4 };
    const text = [...warnings, ...stringsOf(report)].join('\n');
    return { exitCode: codes[report.verdict] ?? null, text };
  });
}

/**
 * Does what a user of the explorer's page would: searches for a violation, then repeats the action
 * Raise against the code.
 */
function runExplorer({ root: cwd, exec }: Project): Promise<Observation> {
  return catchAsObservation(async () => {
    const { signal } = new AbortController();
    const targets = await openTargets([exec === undefined ? binding : spec], { cwd, exec });
    const session = await Session.open({ ...targets, cwd, signal, watches: [] });
    try {
      let search = await session.search({ from: 0 });
      while (search.status === 'running') search = await session.search({ from: 0 });
      const problems =
        search.status === 'found' ? [search.note ?? ''] : await raiseUntilProblem(session);
      return { exitCode: problems.length === 0 ? 0 : 1, text: problems.join('\n') };
    } finally {
      await session.close();
    }
  });
}

/** Returns the first mismatch between the code and the model, with the guards that were false. */
async function raiseUntilProblem(session: Session): Promise<string[]> {
  const { sources } = await session.overview({});
  for (let node = 0; ;) {
    const { actions, codeOnly } = await session.view({ node, limit: 1 });
    const action = node === 0 ? actions[0] : actions.find(({ name }) => name === 'Raise');
    const [next] = action?.firstPage?.items ?? codeOnly;
    if (next === undefined) return [];
    const [step] = (await session.follow({ from: node, keys: [next.key] })).steps;
    const guards = (action?.falseGuards ?? []).map(({ span }) =>
      sources[span.module]!.split('\n')[span.line - 1]!.slice(span.column - 1, span.endColumn),
    );
    if (step!.problem !== undefined) return [`${step!.action}: ${step!.problem}`, ...guards];
    node = step!.node;
  }
}

interface VitestReport {
  readonly testResults: readonly {
    readonly name: string;
    readonly status: string;
    readonly message: string;
    readonly assertionResults: readonly { readonly failureMessages: readonly string[] }[];
  }[];
}

/**
 * Runs the suites of all projects in one process, because starting Vitest costs more than they do.
 */
export async function runVitest(
  folder: string,
  projects: readonly Project[],
): Promise<Map<string, Observation>> {
  const output = join(folder, 'vitest.json');
  const options = ['--reporter=json', '--reporter=default', `--outputFile=${output}`];
  const files = projects.map(({ root }) => join(root, 'dial.test.ts'));
  const child = spawn(
    process.execPath,
    [join(repository, 'node_modules/vitest/vitest.mjs'), 'run', ...options, ...files],
    {
      cwd: folder,
      env: { ...process.env, NO_COLOR: '1' },
      timeout: 170_000,
      killSignal: 'SIGKILL',
    },
  );
  await waitForExit(child);
  const { testResults } = JSON.parse(readFileSync(output, 'utf8')) as VitestReport;
  const observed = projects.map(({ root }, index) => {
    const { status, message, assertionResults } = testResults.find(
      ({ name }) => name === files[index],
    )!;
    const failures = assertionResults.flatMap(({ failureMessages }) => failureMessages);
    const printed = readFileSync(join(root, 'stderr.txt'), 'utf8');
    const text = [printed, message, ...failures].join('\n');
    return [root, { exitCode: status === 'passed' ? 0 : 1, text }] as const;
  });
  return new Map(observed);
}

/** The test file that `runVitest` runs. It saves its warnings, which the JSON report omits. */
export const suiteText = ({ timeout, exec, reach, checker }: Project): string => `
import { appendFileSync, writeFileSync } from 'node:fs';
import { it } from 'vitest';
import { conformanceSuite, replayTrace } from '${join(repository, 'dist/conformance/vitest.js')}';
import { dial } from './binding.ts';
const log = new URL('./stderr.txt', import.meta.url);
writeFileSync(log, '');
process.stderr.write = (text) => (appendFileSync(log, text), true);
const exec = ${JSON.stringify(exec)};
const states = [0, 1, 2, 3].map((level) => ({ level, 'mbt::actionTaken': level ? 'Raise' : 'Init' }));
// An adapter has no suite, but it can be given a trace.
if (exec) it('follows', () => replayTrace({ spec: '${spec}', exec }, { vars: ['level'], states }), 120_000);
else conformanceSuite(dial, { timeoutMs: ${timeout * 1_000}, reach: ${JSON.stringify(reach)}, checker: ${JSON.stringify(checker)} });
`;

/** Every entry point except Vitest, which runs once for all projects. */
export const entryPoints = {
  check: command('check', spec),
  simulate: command('simulate', spec, '--num', '20', '--depth', '12'),
  graph: command('graph', spec),
  types: command('types', spec, '--out', 'types.txt'),
  validate: command('validate', spec, 'run.ndjson'),
  explore: runExplorer,
  replay: command('replay', binding, '--timeout', 'SECONDS'),
  mutate: command('mutate', binding, '--code', '--max', '1', '--timeout', 'SECONDS'),
  verify: command('verify'),
  verifyOnly: command('verify', '--only', 'Dial'),
  library: (project: Project) => runLibrary(project, 'path'),
  libraryValue: (project: Project) => runLibrary(project, 'value'),
} as const;

export type EntryPoint = keyof typeof entryPoints | 'vitest';
