/**
 * Runs a command again whenever one of its inputs changes. This is `--watch` for `check`, `replay`
 * and `verify`.
 *
 * Invariants:
 * - A result for outdated files is never printed.
 * - After each edit, the last result on the screen is marked as outdated.
 */
import { relative } from 'node:path';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { UsageError } from '../../../base/errors/usageError.ts';
import type { WatchedFiles } from '../../../base/io/watchedFiles.ts';
import { terminalText } from '../../../report/text/terminalText.ts';
import { errorOutcome } from '../../../report/outcomes/errorOutcome.ts';
import type { Outcome } from '../../../report/outcomes/outcome.ts';
import { printOutcome } from '../../reporters/reporters.ts';
import type { CommandEnvironment, CommandFlags } from '../command.ts';

export interface WatchContext extends CommandEnvironment {
  /** Writes to stdout. */
  readonly print: (text: string) => void;
  readonly isTTY?: boolean;
}

/** Its signal is aborted by an edit too, after which `print` prints nothing. */
export interface WatchedRun extends WatchContext {
  /** What has changed since the previous run began. */
  readonly edits: readonly string[];
}

export interface RunResult {
  readonly text: string;
  /** Makes it the result of the whole command. */
  readonly end: () => Outcome;
}

export interface WatchedCommand {
  readonly name: string;
  /** What the last line says is no longer watched. */
  readonly subject: string;
  readonly flags: Partial<CommandFlags>;
  readonly run: (context: WatchedRun) => Promise<RunResult>;
  /** The runs add their files to it. */
  readonly watched: WatchedFiles;
  /** Precedes each result. */
  readonly heading?: string;
  /** Prepares for the first edit. */
  readonly warmUp?: () => Promise<void>;
}

const idleLine = 'watching for changes; press Ctrl-C to stop\n\n';
/** Whoever changes a file in this pause after a run is not the run. */
const recurringPauseMs = 1_000;
const pollMsMin = 10;
/** Polling takes at most this part of the time, however many files there are. */
const pollShare = 0.02;
/** Editors save a file in several steps, so a run begins only after this long without a change. */
const quietMs = 10;

/** Runs until the context's signal is aborted. */
export async function watchCommand(
  command: WatchedCommand,
  context: WatchContext,
): Promise<Outcome> {
  const { json, reporter = [] } = command.flags;
  if (json || reporter.some(({ kind }) => kind !== 'text'))
    throw new UsageError('flags', '--watch prints text only', 'Remove --json and --reporter.');
  const { watched } = command;
  let edits: string[] = [];
  for (let isFirst = true; ; isFirst = false) {
    watched.beginRun();
    const edited = new AbortController();
    const stop = (): void => edited.abort();
    context.signal.addEventListener('abort', stop);
    if (context.signal.aborted) stop();
    const changed = untilChanged(watched, edited.signal).then(stop);
    const print = (text: string): void => {
      if (!edited.signal.aborted) context.print(text);
    };
    const result = await command.run({ ...context, signal: edited.signal, print, edits });
    const unsettled = watched.endRun();
    if (watched.changed.length > 0) stop();
    // Nothing that the user could edit would correct the command line.
    if (!watched.hasSources && !edited.signal.aborted) {
      stop();
      return result.end();
    }
    const doubt = unsettled.length > 0 ? unsettledLine(unsettled, context.cwd) : '';
    print(`${command.heading ?? ''}${result.text}${doubt}${idleLine}`);
    if (isFirst && !edited.signal.aborted) await command.warmUp?.();
    await changed;
    context.signal.removeEventListener('abort', stop);
    if (context.signal.aborted) return stoppedWatching(command);
    if (watched.isRecurring) await sleep(recurringPauseMs);
    do await sleep(quietMs);
    while (watched.scanSome());
    watched.scan();
    edits = watched.changed;
    context.print(terminalText(`${pathsText(edits, context.cwd)} changed; running again\n`));
  }
}

async function untilChanged(watched: WatchedFiles, signal: AbortSignal): Promise<void> {
  for (let scanMs = 0; !signal.aborted;) {
    await sleep(Math.max(pollMsMin, scanMs / pollShare), undefined, { signal }).catch(() => {});
    const startMs = performance.now();
    watched.scanSome();
    // A pause of the whole process must not delay the next poll fiftyfold.
    scanMs = Math.min(performance.now() - startMs, 2 * scanMs + 1);
    // A run announces its own write before it makes it.
    await nextTurn();
    if (watched.changed.length > 0) return;
  }
}

export async function resultOf(
  outcome: Outcome,
  { flags }: Pick<WatchedCommand, 'flags'>,
  { isTTY, environment }: WatchContext,
): Promise<RunResult> {
  let text = '';
  const sink = { write: (part: string) => void (text += part), isTTY };
  const sinks = { stdout: sink, stderr: sink, environment };
  await printOutcome(outcome, flags.reporter ?? [], sinks, { ...flags, isWatching: true });
  return { text, end: () => outcome };
}

function pathsText(paths: readonly string[], cwd: string): string {
  const [first = cwd, ...others] = paths;
  return `${relative(cwd, first) || '.'}${others.length === 0 ? '' : ` and ${others.length} more`}`;
}

const unsettledLine = (paths: readonly string[], cwd: string): string =>
  terminalText(
    `note: ${pathsText(paths, cwd)} changed after this run had read it; if that was your edit, save it again\n`,
  );

function stoppedWatching({ name, subject }: WatchedCommand): Outcome {
  const summary = `stopped watching ${subject}`;
  const outcome = errorOutcome({ what: name, exit: 'interrupted', message: summary });
  return { ...outcome, text: '', cases: [], ending: { summary } };
}
