/**
 * The framework that all subcommands share: --json, --reporter and --debug, signals, exit codes and
 * output.
 *
 * Invariants:
 * - Results go to stdout and progress to stderr.
 * - With --json, stdout gets exactly one object, even if nothing could be run.
 * - Ctrl-C stops whatever a subcommand started before the process exits.
 */
import { buildCommand, type Command, type CommandContext as Cli } from '@stricli/core';
import type { Outcome } from '../report/outcome.ts';
import { exitCodes } from '../report/exitCodes.ts';
import type { ProgressSink } from '../report/progress.ts';
import type { Reporter, Sinks } from '../report/reporters.ts';
import { checkReporters, parseReporter, printOutcome } from '../report/reporters.ts';
import { parsed, repeatable, toggle, type argument, type argumentList } from './options.ts';
import type { FlagsOf } from './options.ts';
import { onEndSignal } from '../sources/signals.ts';

/** The parts of the process that a subcommand's implementation uses. */
export interface CommandEnvironment {
  /** Aborted by SIGINT, SIGTERM or SIGHUP. */
  readonly signal: AbortSignal;
  readonly cwd: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Where progress goes: see report/progress.ts. */
  readonly progress: ProgressSink;
}

export interface CommandContext extends CommandEnvironment {
  readonly progress: NodeJS.WriteStream;
}

export interface CommandOutcome extends Outcome {
  /** A server reports its address first, and then runs until it is interrupted. */
  readonly keepRunning?: () => Promise<void>;
}

const commandFlags = {
  json: toggle('Print the result as one JSON object (see bisim schema)', false),
  reporter: repeatable(
    parsed(
      parseReporter,
      'Output format: text (default), json, junit, github or html. FORMAT=FILE writes it to' +
        ' a file. Repeatable',
    ),
  ),
  debug: toggle('Print stack traces with errors', false),
} as const;

/** The flags that every subcommand has. */
export type CommandFlags = FlagsOf<typeof commandFlags>;

/** Catches the signals that arrive while the toolkit is loaded, until a subcommand takes over. */
export interface Startup {
  readonly signal: AbortSignal;
  release(): void;
}

export interface CliContext extends Cli {
  readonly startup?: Startup | undefined;
}

export type Subcommand = Command<CliContext>;

interface CommandDefinition<Table> {
  readonly name: string;
  readonly brief: string;
  readonly fullDescription: string;
  readonly positional?: ReturnType<typeof argument | typeof argumentList>;
  readonly flags: Table;
  /**
   * Imports the implementation only when the command runs, which keeps help and completion fast.
   */
  readonly load: () => Promise<
    (
      flags: FlagsOf<Table> & CommandFlags,
      context: CommandContext,
      ...positional: [string, ...string[]]
    ) => Promise<CommandOutcome>
  >;
}

export function defineCommand<Table>(definition: CommandDefinition<Table>): Subcommand {
  const { name, brief, fullDescription, positional, flags, load } = definition;
  const loader = async () => {
    const body = await load();
    type Given = FlagsOf<Table> & CommandFlags;
    return function (this: CliContext, given: Given, ...rest: [string, ...string[]]) {
      return runCommand(name, given, this.startup, (context) => body(given, context, ...rest));
    };
  };
  const parameters = { positional, flags: { ...commandFlags, ...flags } };
  // The cast is needed because Stricli derives the table's type from the parsed flags, the reverse
  // of `FlagsOf`.
  return buildCommand({ docs: { brief, fullDescription }, parameters, loader } as never);
}

/** Runs one subcommand and sets the exit code. Never throws. */
async function runCommand(
  verb: string,
  { json, debug, reporter = [], jarSha256 }: CommandFlags & { readonly jarSha256?: string },
  startup: Startup | undefined,
  body: (context: CommandContext) => Promise<CommandOutcome>,
): Promise<void> {
  const ending = new AbortController();
  const { signal } = ending;
  const release = onEndSignal(() => ending.abort());
  startup?.release();
  if (startup?.signal.aborted === true) ending.abort();
  const reporters: readonly Reporter[] = json ? [...reporter, { kind: 'json' }] : reporter;
  try {
    checkReporters(reporters);
    signal.throwIfAborted();
    // An environment variable reaches every TLC run, in any thread.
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

/**
 * Keeps the output of the code under test out of the report. This also applies to worker threads.
 */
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
  // Loaded late, so that a quick subcommand costs little more than starting Node.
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
  // The text went to stderr. Every other reporter must still write its document.
  const outcome = { exitCode, report, text: '', cases };
  await printOutcome(outcome, spoken, sinks()).catch(() => {});
  return exitCode;
}
