/**
 * `--watch` for a command that runs the user's code. The watcher starts the same command again for each
 * run, ahead of the edit. That process prepares itself, waits for its order, and then does what the
 * command does without `--watch`.
 *
 * Invariant: no process loads the user's code for more than one run, or before the order for it.
 */
import { once } from 'node:events';
import { extname, resolve } from 'node:path';
import { cachedBlocks } from '../../../base/codeCoverage/probes.ts';
import { findUnder } from '../../../base/io/projectFiles.ts';
import { readText } from '../../../base/io/utf8.ts';
import { sourceName } from '../../../base/io/fileStamp.ts';
import { WatchedFiles } from '../../../base/io/watchedFiles.ts';
import { environmentFiles, preloadedModules } from '../../../base/userCode/nodeOptions.ts';
import { isTypeScript } from '../../../base/userCode/projectBuild.ts';
import { timerMsMax, withWatchdog } from '../../../base/userCode/watchdog.ts';
import { warmUpCompiler, warmUpLoader } from '../../../project/binding/warmUpLoader.ts';
import { packageFilesOf } from '../../../project/config/packageFiles.ts';
import { projectRoot } from '../../../project/config/specFiles.ts';
import { errorOutcome } from '../../../report/outcomes/errorOutcome.ts';
import type { Outcome } from '../../../report/outcomes/outcome.ts';
import { keepParser } from '../../../tla/tlc/resident/residentParser.ts';
import type { CommandEnvironment } from '../command.ts';
import { exitProcess } from '../processEnd.ts';
import { RunProcess } from './runProcess.ts';
import { UsedFiles } from './usedFiles.ts';
import { resultOf, watchCommand } from './watchCommand.ts';
import type { RunResult, WatchContext, WatchedCommand, WatchedRun } from './watchCommand.ts';
import { watcherLink } from './watcherLink.ts';

export interface CodeCommand extends Pick<WatchedCommand, 'name' | 'subject' | 'flags'> {
  /** Any path in the project. */
  readonly place: string;
  /** Does what it can for `run` without reading a file of the project. */
  readonly prepare?: () => void;
  readonly run: (context: CommandEnvironment) => Promise<Outcome>;
}

export function watchCode(command: CodeCommand, context: WatchContext): Promise<Outcome> {
  return watcherLink === undefined ? watchRuns(command, context) : runWhenOrdered(command, context);
}

async function watchRuns(command: CodeCommand, context: WatchContext): Promise<Outcome> {
  // Node reads these as soon as a process starts, which must then be after the edit.
  const canStartEarly = preloadedModules().length === 0 && environmentFiles().length === 0;
  const watched = new WatchedFiles();
  const used = new UsedFiles(watched);
  const start = (): RunProcess => new RunProcess((use) => used.note(use));
  let next: RunProcess | undefined;
  const root = projectRoot(resolve(context.cwd, command.place));
  const run = async (each: WatchedRun): Promise<RunResult> => {
    const current = next?.isAlive ? next : start();
    next = undefined;
    const ended = current.run({ edits: each.edits }, each.signal);
    // The reads of a child process or an add-on are not observed, so any source may be one.
    const { files, folders } = findUnder(root, sourceName);
    const variables = environmentFiles().map((path) => resolve(context.cwd, path));
    watched.add([...files, ...folders, ...packageFilesOf(root), ...variables], 'data');
    const { exitCode, output } = await ended;
    // The result is printed first.
    setImmediate(() => {
      if (canStartEarly && !context.signal.aborted) next ??= start();
    });
    if (exitCode === null || output === '') return resultOf(crashOf(command), command, each);
    const end = (): never => {
      context.progress.write(output);
      return exitProcess(exitCode);
    };
    return { text: output, end };
  };
  try {
    return await watchCommand({ ...command, run, watched }, context);
  } finally {
    await next?.stop();
  }
}

const crashOf = ({ name }: CodeCommand): Outcome =>
  errorOutcome({
    what: name,
    exit: 'environment',
    message: 'the process of the run ended without a result',
    next: 'Run the command without --watch to see why.',
  });

async function runWhenOrdered(command: CodeCommand, context: WatchContext): Promise<Outcome> {
  const link = watcherLink!;
  const { signal } = context;
  const releaseParser = keepParser();
  try {
    command.prepare?.();
    await warmUpLoader();
    await warmUpCompiler();
    await withWatchdog(async () => {}, { timeoutMs: timerMsMax, activities: [] });
    if (!signal.aborted) await Promise.race([link.order, once(signal, 'abort')]);
    signal.throwIfAborted();
    const order = await link.order;
    // The run itself reports a file that cannot be read.
    void Promise.allSettled(order.edits.filter(isTypeScript).map(prepareCoverage));
    return await command.run({ ...context, isWatched: true });
  } finally {
    await releaseParser();
  }
}

/** This thread has the parser already. With the blocks in the cache, no worker needs to load it. */
async function prepareCoverage(path: string): Promise<void> {
  await cachedBlocks(readText(path), extname(path));
}
