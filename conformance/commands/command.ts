/**
 * What all verbs share: the flags --json, --reporter and --debug, the signals, the exit codes, and
 * where output goes. What must hold: data on stdout and progress on stderr; with --json there is
 * always one object on stdout, also where nothing could be run; Ctrl-C ends what a verb started
 * before it ends the process.
 */
import type { Outcome } from '../report/outcome.ts';
import { exitCodes } from '../report/exitCodes.ts';
import type { Reporter, Sinks } from '../report/reporters.ts';
import { checkReporters, parseReporter, printOutcome } from '../report/reporters.ts';

export interface CommandFlags {
  readonly json: boolean;
  readonly debug: boolean;
  readonly reporter?: readonly Reporter[];
}

export interface JarHashFlag {
  /** Of verbs that run TLC: what the jar that they are given must have. */
  readonly jarSha256?: string;
}

/** What the body of a verb gets of the world. */
export interface CommandContext {
  /** Aborted by the first of the signals that end a program. */
  readonly signal: AbortSignal;
  readonly cwd: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Where progress goes: see report/progress.ts. */
  readonly progress: NodeJS.WriteStream;
}

export interface CommandOutcome extends Outcome {
  /** A server reports its address first, and then runs until it is interrupted. */
  readonly keepRunning?: () => Promise<void>;
}

/** The flags that every verb has. */
export const commandFlags = {
  json: {
    kind: 'boolean',
    brief: 'Print the result as one JSON object (see bisim schema)',
    default: false,
  },
  reporter: {
    kind: 'parsed',
    parse: parseReporter,
    brief:
      'Output format: text (default), json, junit, github or html. FORMAT=FILE writes it to' +
      ' a file. Repeatable',
    variadic: true,
    optional: true,
  },
  debug: { kind: 'boolean', brief: 'Print stack traces with errors', default: false },
} as const;

const endSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

function untilSignal(): { signal: AbortSignal; release: () => void } {
  const ending = new AbortController();
  const end = (): void => ending.abort();
  for (const name of endSignals) process.on(name, end);
  const release = (): void => {
    for (const name of endSignals) process.off(name, end);
  };
  return { signal: ending.signal, release };
}

/** Runs one verb and sets the exit code; never throws. */
export async function runCommand(
  verb: string,
  { json, debug, reporter = [], jarSha256 }: CommandFlags & JarHashFlag,
  body: (context: CommandContext) => Promise<CommandOutcome>,
): Promise<void> {
  const { signal, release } = untilSignal();
  const reporters: readonly Reporter[] = json ? [...reporter, { kind: 'json' }] : reporter;
  try {
    checkReporters(reporters);
    // Once for all runs of TLC, in whichever thread.
    if (jarSha256 !== undefined) {
      const { jarHashVariable } = await import('../tlc/jarHash.ts');
      process.env[jarHashVariable] = jarSha256;
    }
    const { env: environment, stderr: progress } = process;
    const run = (): Promise<CommandOutcome> =>
      body({ signal, cwd: process.cwd(), environment, progress });
    const outcome = await (runningUserCode.has(verb) ? withStdoutToStderr(run) : run());
    process.exitCode = await printOutcome(await explorable(outcome), reporters, sinks());
    if (outcome.keepRunning === undefined) return;
    await outcome.keepRunning();
    process.exitCode = exitCodes.interrupted;
  } catch (error) {
    process.exitCode = await failed(verb, error, { debug, reporters, signal });
  } finally {
    release();
  }
}

async function explorable(outcome: Outcome): Promise<Outcome> {
  if (!outcome.page?.counterexamples?.length) return outcome;
  const { withExploreCommands } = await import('../explore/results/exploreCommands.ts');
  return withExploreCommands(outcome, { cwd: process.cwd(), environment: process.env });
}

const runningUserCode = new Set(['replay', 'verify', 'mutate', 'coverage', 'validate', 'explore']);

/** Keeps what the code under test prints out of the report. Worker threads write through this too. */
async function withStdoutToStderr<T>(work: () => Promise<T>): Promise<T> {
  const { stdout, stderr } = process;
  const write = stdout.write.bind(stdout);
  stdout.write = (...given: unknown[]): boolean => {
    stderr.write(...(given as Parameters<typeof stderr.write>));
    // A worker's pipe would otherwise wait for a drain event of stdout, which never comes.
    return true;
  };
  try {
    return await work();
  } finally {
    stdout.write = write;
  }
}

function sinks(): Sinks {
  const { stdout, stderr, env: environment } = process;
  return { stdout, stderr, environment };
}

async function failed(
  verb: string,
  error: unknown,
  o: { debug: boolean; reporters: readonly Reporter[]; signal: AbortSignal },
): Promise<number> {
  // Only what failed needs them: a quick verb costs little more than the start of node.
  const { taskError } = await import('../model/taskError.ts');
  const { showError } = await import('../report/showError.ts');
  const shown = taskError(verb, error);
  const { aborted } = o.signal;
  const exitCode = aborted ? exitCodes.interrupted : exitCodes[shown.exit];
  const message = aborted ? 'interrupted' : shown.message;
  const text = aborted ? 'interrupted\n' : showError(shown, o.debug);
  process.stderr.write(text);
  const { next } = shown;
  const verdict = aborted ? 'interrupted' : 'error';
  const report = { schema: 'bisim.error.1', verb, verdict, exitCode, message, next } as const;
  const cases = [{ group: verb, name: verb, verdict: 'error', message, details: text }] as const;
  const spoken = o.reporters.filter(({ kind }) => kind !== 'text');
  // Text was said on stderr; the other reporters still owe their readers a document.
  const outcome = { exitCode, report, text: '', cases };
  await printOutcome(outcome, spoken, sinks()).catch(() => {});
  return exitCode;
}
