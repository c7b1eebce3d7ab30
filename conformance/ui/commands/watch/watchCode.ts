/**
 * `--watch` for a command that runs the user's code. The watcher starts the same command again for each
 * run, ahead of the edit. That process prepares itself, waits for its order, and then does what the
 * command does without `--watch`.
 *
 * Invariant: no process loads the user's code for more than one run, or before the order for it.
 */
import { once } from 'node:events';
import { statSync } from 'node:fs';
import { extname, resolve } from 'node:path';
import { cachedBlocks } from '../../../base/codeCoverage/probes.ts';
import { isFile } from '../../../base/io/isFile.ts';
import { findUnder } from '../../../base/io/projectFiles.ts';
import { readText } from '../../../base/io/utf8.ts';
import { sourceName } from '../../../base/io/watchedFiles.ts';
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
import type { FileUse } from './fileUse.ts';
import { RunProcess } from './runProcess.ts';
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

const compiledName = /\.(?:class|jar|dll|exe|wasm|beam|pyc)$/;

export function watchCode(command: CodeCommand, context: WatchContext): Promise<Outcome> {
  return watcherLink === undefined ? watchRuns(command, context) : runWhenOrdered(command, context);
}

async function watchRuns(command: CodeCommand, context: WatchContext): Promise<Outcome> {
  // Node reads these as soon as a process starts, which must then be after the edit.
  const canStartEarly = preloadedModules().length === 0 && environmentFiles().length === 0;
  let next: RunProcess | undefined;
  const root = projectRoot(resolve(context.cwd, command.place));
  const run = async (each: WatchedRun): Promise<RunResult> => {
    const onUse = (use: FileUse): void => {
      if (use.kind === 'adapter') each.watch(adapterFiles(use.words, use.cwd));
      else if (use.kind === 'read') each.read.noteRead(use);
      else each.read.noteChange(use.kind, use.path);
    };
    const current = next?.isAlive ? next : new RunProcess(onUse);
    const ended = current.run({ edits: each.edits }, each.signal);
    // The reads of a child process or an add-on are not observed, so any source may be one.
    each.read.add([...findUnder(root, sourceName).files, ...packageFilesOf(root)]);
    each.read.add(environmentFiles().map((path) => resolve(context.cwd, path)));
    const { exitCode, output } = await ended;
    next = canStartEarly && !context.signal.aborted ? new RunProcess(onUse) : undefined;
    if (exitCode === null || output === '') return resultOf(crashOf(command), command, each);
    const end = (): never => {
      context.progress.write(output);
      return exitProcess(exitCode);
    };
    return { text: output, end };
  };
  try {
    return await watchCommand({ ...command, run }, context);
  } finally {
    await next?.stop();
  }
}

/** An adapter may consist of any source of the project, and of the programs that its command names. */
function adapterFiles(words: readonly string[], cwd: string): string[] {
  const root = projectRoot(cwd);
  const named = words.flatMap((word) => word.split(/[\s'"=:]+/)).map((word) => resolve(cwd, word));
  const programs = named.flatMap((path) => {
    if (!isFile(path)) return path.startsWith(root) ? findUnder(path, compiledName).files : [];
    const isExecutable = (statSync(path).mode & 0o111) !== 0;
    return isExecutable || compiledName.test(path) || sourceName.test(path) ? path : [];
  });
  const { files, folders } = findUnder(root, sourceName);
  return [...programs, ...files, ...folders];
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
