/**
 * The framework that all subcommands share: --json, --reporter and --debug, signals, exit codes and
 * output.
 *
 * Invariants:
 * - Results go to stdout and progress to stderr.
 * - With --json, stdout gets exactly one object, even if nothing could be run.
 * - An error that nothing catches ends the command with a report, and never with a pass.
 * - Ctrl-C stops whatever a subcommand started before the process exits.
 */
import { showAllOutput } from '../../base/userCode/heldOutput.ts';
import { buildCommand, type Command, type CommandContext as Cli } from '@stricli/core';
import type { Outcome } from '../../report/outcomes/outcome.ts';
import { exitCodes } from '../../base/verdict/exitCodes.ts';
import type { ProgressSink } from '../../report/text/progress.ts';
import type { Reporter, Sinks } from '../reporters/reporters.ts';
import { checkReporters, parseReporter, printOutcome } from '../reporters/reporters.ts';
import { parsed, repeatable, toggle, type argument, type argumentList } from './options.ts';
import type { FlagsOf } from './options.ts';
import { onTerminationSignal } from '../../base/io/signals.ts';
import { explorable } from './explorable.ts';
import type { FlagModelRequest } from '../../project/config/flagModel/modelFlags.ts';
import { nextTurn } from '../../base/runtime/realTimers.ts';
import { StrayErrors } from '../../base/userCode/strayErrors.ts';
import { endProcess, pendingTimers, refuseExits } from './processEnd.ts';
import { watcherLink } from './watch/watcherLink.ts';
import { flagModelRequest, reportingFlagModels, type ModelFlagValues } from './flagModels.ts';

/** The parts of the process that a subcommand's implementation uses. */
export interface CommandEnvironment {
  /** Aborted by SIGINT, SIGTERM or SIGHUP. */
  readonly signal: AbortSignal;
  readonly cwd: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The stream that receives progress output (see report/text/progress.ts). */
  readonly progress: ProgressSink;
  /** Present if the command takes a cfg. It must reach `specFiles`. */
  readonly modelFlags?: FlagModelRequest | undefined;
  /** Whether this is one run of a watcher. */
  readonly isWatched?: boolean;
}

export interface CommandContext extends CommandEnvironment {
  readonly progress: NodeJS.WriteStream;
  /** Writes to stdout, even while the output of the code under test goes to stderr. */
  readonly print: (text: string) => void;
  readonly isTTY: boolean;
}

export interface CommandOutcome extends Outcome {
  /**
   * Set by a command that serves. It is called after the outcome, with the server's address, is
   * printed, and runs until the command is interrupted.
   */
  readonly keepRunning?: () => Promise<void>;
}

const commandFlags = {
  json: toggle('Print the result as one JSON object (see bisim schema)', false),
  reporter: repeatable(
    parsed(
      'FORMAT',
      parseReporter,
      'Output format: text (default), json, junit, github, html, editor or lcov. FORMAT=FILE writes a file',
    ),
  ),
  verbose: toggle(
    "Also print statistics, all that was established, accepted gaps, and your code's output",
    false,
  ),
  debug: toggle('Print stack traces with errors', false),
} as const;

/** These have no claims or gaps, and so no --verbose. */
const utilities = new Set([
  'doctor',
  'eval',
  'explore',
  'fetch',
  'init',
  'schema',
  'types',
  'worker',
]);

/** The flags that every subcommand has. */
export type CommandFlags = FlagsOf<typeof commandFlags>;

/** Catches the signals that arrive while the toolkit is loaded, until a subcommand takes over. */
export interface Startup {
  readonly signal: AbortSignal;
  release(): void;
}

export interface CliContext extends Cli {
  readonly startup?: Startup | undefined;
  /** The command line, from the subcommand on. */
  readonly args?: readonly string[];
}

export type Subcommand = Command<CliContext>;

interface ArgumentTuple {
  readonly kind: 'tuple';
  readonly parameters: readonly ReturnType<typeof argument>['parameters'][0][];
}

interface CommandDefinition<FlagTable> {
  readonly name: string;
  readonly brief: string;
  readonly fullDescription: string;
  readonly positional?: ArgumentTuple | ReturnType<typeof argumentList>;
  readonly flags: FlagTable;
  /**
   * Imports the implementation only when the command runs, which keeps help and completion fast.
   */
  readonly load: () => Promise<
    (
      flags: FlagsOf<FlagTable> & CommandFlags,
      context: CommandContext,
      ...positional: [string, ...string[]]
    ) => Promise<CommandOutcome>
  >;
}

export function defineCommand<FlagTable>(definition: CommandDefinition<FlagTable>): Subcommand {
  const { name, brief, fullDescription, positional, flags, load } = definition;
  const loader = async () => {
    const body = await load();
    // Node loads modules without a turn of its event loop, in which alone it delivers a signal.
    await nextTurn();
    type ParsedFlags = FlagsOf<FlagTable> & CommandFlags;
    return function (this: CliContext, flagValues: ParsedFlags, ...rest: [string, ...string[]]) {
      if (flagValues.verbose) showAllOutput();
      return runCommand(name, flagValues, this, (context) => {
        const { cwd } = context;
        const request = flagModelRequest(
          { command: name, cwd },
          flags as object,
          flagValues as ModelFlagValues,
        );
        return reportingFlagModels(cwd, request, (modelFlags) =>
          body(flagValues, { ...context, modelFlags }, ...rest),
        );
      });
    };
  };
  const { verbose: _, ...utilityFlags } = commandFlags;
  const shared = utilities.has(name) ? utilityFlags : commandFlags;
  const parameters = { positional, flags: { ...shared, ...flags } };
  // The cast is needed because Stricli derives the table's type from the parsed flags, the reverse
  // of `FlagsOf`.
  return buildCommand({ docs: { brief, fullDescription }, parameters, loader } as never);
}

/** Runs one subcommand and sets the exit code. Never throws. */
async function runCommand(
  commandName: string,
  flags: CommandFlags & { readonly jarSha256?: string },
  { startup, args = [commandName] }: CliContext,
  body: (context: CommandContext) => Promise<CommandOutcome>,
): Promise<void> {
  const { json, debug, reporter = [], jarSha256 } = flags;
  const abortController = new AbortController();
  const { signal } = abortController;
  const removeSignalHandlers = onTerminationSignal(() => abortController.abort());
  startup?.release();
  if (startup?.signal.aborted === true) abortController.abort();
  let strayError: Error | undefined;
  const strayErrors = new StrayErrors((error) => {
    if (!signal.aborted) strayError = error;
    abortController.abort();
  });
  const ownsProcess = startup !== undefined;
  if (ownsProcess) refuseExits();
  const reporters: readonly Reporter[] = json ? [...reporter, { kind: 'json' }] : reporter;
  try {
    checkReporters(reporters);
    signal.throwIfAborted();
    // An environment variable reaches every TLC run, in any thread.
    if (jarSha256 !== undefined) {
      const { jarHashVariable } = await import('../../tla/tlc/jarHash.ts');
      process.env[jarHashVariable] = jarSha256;
    }
    const { env: environment, stderr: progress, stdout } = process;
    const print = stdout.write.bind(stdout);
    const run = (): Promise<CommandOutcome> =>
      body({ signal, cwd: process.cwd(), environment, progress, print, isTTY: stdout.isTTY });
    const outcome = await (commandsThatRunUserCode.has(commandName)
      ? withStdoutToStderr(run)
      : run());
    const isFinalPass = outcome.exitCode === exitCodes.ok && outcome.keepRunning === undefined;
    if (ownsProcess && isFinalPass) await pendingTimers(signal);
    const uncaught = await strayErrors.take();
    if (uncaught !== undefined && outcome.exitCode !== exitCodes.violation) throw uncaught;
    const shown = await explorable(outcome, flags, { cwd: process.cwd(), environment, signal });
    process.exitCode = await printOutcome(shown, reporters, sinks(), { ...flags, isWatching });
    if (outcome.keepRunning === undefined) return;
    await outcome.keepRunning();
    if (strayError !== undefined) throw strayError;
    process.exitCode = exitCodes.interrupted;
  } catch (error) {
    const isInterrupted = signal.aborted && strayError === undefined;
    const options = { debug, reporters, isInterrupted, args };
    process.exitCode = await reportFailure(commandName, strayError ?? error, options);
  } finally {
    removeSignalHandlers();
    strayErrors.stop();
    if (ownsProcess) endProcess(strayError, watcherLink?.output ?? process.stderr);
  }
}

const commandsThatRunUserCode = new Set([
  'replay',
  'fuzz',
  'verify',
  'mutate',
  'coverage',
  'validate',
  'explore',
]);

/**
 * Keeps the output of the code under test out of the report. This also applies to worker threads.
 */
async function withStdoutToStderr<T>(work: () => Promise<T>): Promise<T> {
  const { stdout, stderr } = process;
  const write = stdout.write.bind(stdout);
  stdout.write = (...args: unknown[]): boolean => {
    stderr.write(...(args as Parameters<typeof stderr.write>));
    // A worker's pipe would otherwise wait for a drain event of stdout, which never comes.
    return true;
  };
  try {
    return await work();
  } finally {
    stdout.write = write;
  }
}

const isWatching = watcherLink !== undefined;

function sinks(): Sinks {
  const { stdout, stderr, env: environment } = process;
  const output = watcherLink?.output;
  return { stdout: output ?? stdout, stderr: output ?? stderr, environment };
}

const interruption = { exit: 'interrupted', message: 'interrupted', next: 'Run again.' } as const;

async function reportFailure(
  commandName: string,
  error: unknown,
  options: {
    debug: boolean;
    reporters: readonly Reporter[];
    isInterrupted: boolean;
    args: readonly string[];
  },
): Promise<number> {
  // Loaded late, so that a quick subcommand costs little more than starting Node.
  const { taskError } = await import('../../project/tasks/taskError.ts');
  const { errorOutcome } = await import('../../report/outcomes/errorOutcome.ts');
  const { withChoiceTable } = await import('./modelChoice.ts');
  const shown = withChoiceTable(error, options.args, process.cwd());
  const failure = options.isInterrupted ? interruption : taskError(commandName, shown);
  const outcome = errorOutcome({ ...failure, what: commandName }, options.debug);
  // The reporters themselves may be what is wrong.
  return printOutcome(outcome, options.reporters, sinks(), { isWatching }).catch(() =>
    printOutcome(outcome, [], sinks()),
  );
}
