/**
 * Runs a command again whenever one of its inputs changes. This is `--watch` for `check`, `replay`
 * and `verify`.
 *
 * Invariants:
 * - A result for outdated files is never printed.
 * - After each edit, the last result on the screen is marked as outdated.
 */
import { relative } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { UsageError } from '../../../base/errors/usageError.ts';
import { WatchedFiles } from '../../../base/io/watchedFiles.ts';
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
  /** Takes the files and folders that the run reads. */
  readonly watch: (paths: readonly string[]) => void;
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
  /** Precedes each result. */
  readonly heading?: string;
  /** Prepares for the first edit. */
  readonly warmUp?: () => Promise<void>;
}

const pollMsMin = 40;
/** Polling takes at most this part of the time, however many files there are. */
const pollShare = 0.02;
/** Editors save a file in several steps, so a run begins only after this long without a change. */
const quietMs = 20;

/** Runs until the context's signal is aborted. */
export async function watchCommand(
  command: WatchedCommand,
  context: WatchContext,
): Promise<Outcome> {
  const { json, reporter = [] } = command.flags;
  if (json || reporter.some(({ kind }) => kind !== 'text'))
    throw new UsageError('flags', '--watch prints text only', 'Remove --json and --reporter.');
  const watched = new WatchedFiles();
  for (let isFirst = true; ; isFirst = false) {
    const edits = [...watched.changed];
    watched.beginReading();
    const edited = new AbortController();
    const stop = (): void => edited.abort();
    context.signal.addEventListener('abort', stop);
    if (context.signal.aborted) stop();
    const changed = untilChanged(watched, edited.signal).then(stop);
    const print = (text: string): void => {
      if (!edited.signal.aborted) context.print(text);
    };
    const watch = (paths: readonly string[]): void => watched.add(paths);
    const result = await command.run({ ...context, signal: edited.signal, print, edits, watch });
    watched.endReading();
    if (watched.changed.size > 0 || watched.paths.length === 0) stop();
    // Nothing that the user could edit would correct the command line.
    if (watched.paths.length === 0 && !context.signal.aborted) return result.end();
    print(`${command.heading ?? ''}${result.text}watching for changes; press Ctrl-C to stop\n\n`);
    if (isFirst && !edited.signal.aborted) await command.warmUp?.();
    await changed;
    context.signal.removeEventListener('abort', stop);
    if (context.signal.aborted) return stoppedWatching(command);
    do await sleep(quietMs);
    while (watched.scan());
    context.print(terminalText(changeLine(watched, context.cwd)));
  }
}

async function untilChanged(watched: WatchedFiles, signal: AbortSignal): Promise<void> {
  for (let scanMs = 0; watched.changed.size === 0 && !signal.aborted;) {
    await sleep(Math.max(pollMsMin, scanMs / pollShare), undefined, { signal }).catch(() => {});
    const startMs = performance.now();
    watched.scan();
    // A pause of the whole process must not delay the next poll fiftyfold.
    scanMs = Math.min(performance.now() - startMs, 2 * scanMs + 1);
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

function changeLine({ changed }: WatchedFiles, cwd: string): string {
  const [first = cwd, ...others] = changed;
  const more = others.length === 0 ? '' : ` and ${others.length} more`;
  return `${relative(cwd, first) || '.'}${more} changed; running again\n`;
}

function stoppedWatching({ name, subject }: WatchedCommand): Outcome {
  const summary = `stopped watching ${subject}`;
  const outcome = errorOutcome({ what: name, exit: 'interrupted', message: summary });
  return { ...outcome, text: '', cases: [], ending: { summary } };
}
