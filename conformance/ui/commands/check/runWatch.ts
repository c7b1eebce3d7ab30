/**
 * Implements `bisim check --watch`. The engine reports at once whether the model is safe, TLC
 * confirms that, and both restart whenever a file of the model changes. A result for outdated files
 * is never printed.
 */
import { readFileSync, watch, type FSWatcher } from 'node:fs';
import { dirname } from 'node:path';
import { withExploreCommands } from '../../explore/results/exploreCommands.ts';
import { findSpec, type FoundSpec } from '../../../project/config/specFiles.ts';
import { taskError } from '../../../project/tasks/taskError.ts';
import type { Outcome } from '../../../report/outcomes/outcome.ts';
import { errorOutcome } from '../../../report/outcomes/errorOutcome.ts';
import { printOutcome } from '../../reporters/reporters.ts';
import { terminalText } from '../../../report/text/terminalText.ts';
import { hashParts } from '../../../base/cache/contentHash.ts';
import { specClosure } from '../../../tla/modules/specClosure.ts';
import { exportXml } from '../../../tla/spec/loadSpec.ts';
import { keepParser } from '../../../tla/tlc/resident/residentParser.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import type { CheckFlags } from '../check.ts';
import type { CommandEnvironment } from '../command.ts';
import { budgetOfFlags } from './budgetFlags.ts';
import { runCheck } from './runCheck.ts';
import { specRequest } from './oneModel.ts';
import { reportingFlagModels } from '../flagModels.ts';

interface WatchContext extends CommandEnvironment {
  readonly print: (text: string) => void;
  readonly isTTY?: boolean;
}

/** Runs until the context's signal is aborted. */
export async function runWatch(
  spec: string,
  flags: CheckFlags,
  context: WatchContext,
): Promise<Outcome> {
  budgetOfFlags(flags);
  rejectConflictingFlags(flags);
  const releaseParser = keepParser();
  try {
    return await checkOnEachChange(spec, flags, context);
  } finally {
    await releaseParser();
  }
}

async function checkOnEachChange(
  spec: string,
  flags: CheckFlags,
  context: WatchContext,
): Promise<Outcome> {
  const findFiles = (): Promise<readonly FoundSpec[]> => resolveAllFiles(spec, flags, context);
  for (let change: FileChange | undefined; ;) {
    const isFirstCheck = change === undefined;
    change = await watchForChange(findFiles, context.signal, change);
    const signal = AbortSignal.any([context.signal, change.signal]);
    await checkOnce(spec, flags, { ...context, signal });
    context.signal.throwIfAborted();
    if (!signal.aborted) context.print('watching for changes; press Ctrl-C to stop\n\n');
    if (isFirstCheck && !signal.aborted) await startParser(findFiles, flags, context.signal);
    await change.settled;
    if (context.signal.aborted) return stoppedWatching(spec);
  }
}

/** Ctrl-C between two checks interrupts neither of them. */
function stoppedWatching(spec: string): Outcome {
  const summary = `stopped watching ${spec}`;
  const outcome = errorOutcome({ what: 'check', exit: 'interrupted', message: summary });
  return { ...outcome, text: '', cases: [], ending: { summary } };
}

/** The first check may have come from the cache, and the first edit should not wait for a JVM. */
async function startParser(
  findFiles: () => Promise<readonly FoundSpec[]>,
  { jar }: CheckFlags,
  signal: AbortSignal,
): Promise<void> {
  try {
    const { module, libraryPaths } = (await findFiles())[0]!;
    await exportXml({ module, libraryPaths, signal, ...(jar && { jar: { jar } }) });
  } catch {
    // The checks report what is wrong with the spec.
  }
}

function rejectConflictingFlags({
  simulate,
  dfid,
  distributed,
  recover,
  translate,
  saveConfig,
}: CheckFlags): void {
  if (saveConfig !== undefined)
    throw new UsageError(
      'flags',
      '--save-config saves one model, but --watch checks many',
      'Use only one of them.',
    );
  if ((simulate ?? dfid ?? distributed ?? recover ?? translate) === undefined) return;
  throw new UsageError(
    'flags',
    '--watch supports only a plain local breadth-first search, or one within a budget',
    'Leave out --simulate, --dfid, --distributed, --recover and --translate.',
  );
}

const resolveAllFiles = (
  spec: string,
  flags: CheckFlags,
  context: CommandEnvironment,
): Promise<readonly FoundSpec[]> =>
  Promise.all(
    (flags.config ?? [undefined]).map((cfg) => findSpec(specRequest(spec, cfg, flags, context))),
  );

async function checkOnce(spec: string, flags: CheckFlags, context: WatchContext): Promise<void> {
  const { signal, environment, isTTY } = context;
  const write = (text: string): void => {
    if (!signal.aborted) context.print(text);
  };
  const print = (text: string): void => write(terminalText(text));
  const outcome = await reportingFlagModels(context.cwd, context.modelFlags, (modelFlags) =>
    runCheck(spec, flags, { ...context, modelFlags }, { isWhole: true, isShared: true, print }),
  )
    .then((checked) => withExploreCommands(checked, context))
    .catch((error: unknown) => errorOutcome(taskError('check', error), flags.debug));
  if (signal.aborted) return;
  write('\nResult:\n');
  const sinks = { stdout: { write, isTTY }, stderr: { write, isTTY }, environment };
  await printOutcome(outcome, flags.reporter ?? [], sinks, { ...flags, isWatching: true });
}

/**
 * A handle for awaiting the next change to the content of a model's files, including a change that
 * happens while they are read.
 */
export interface FileChange {
  /** Aborted when a file changes. */
  readonly signal: AbortSignal;
  /** Resolves when a file changes, or when the caller's signal is aborted. */
  readonly settled: Promise<void>;
  readonly folders: ReadonlySet<string>;
}

/** Editors save in several steps, so the files are read only after this long without events. */
const debounceMs = 50;

function readTextOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

const pathsOf = (models: readonly FoundSpec[]): readonly string[] =>
  models.flatMap(({ module, libraryPaths, cfg = module }) => [
    ...specClosure(module, libraryPaths).files,
    cfg,
  ]);

/**
 * Hashes the watched files. Returns undefined while one is missing, because some editors save by
 * deleting and recreating the file.
 */
async function hashWatchedFiles(
  findFiles: () => Promise<readonly FoundSpec[]>,
): Promise<string | undefined> {
  try {
    return hashParts(pathsOf(await findFiles()).flatMap((path) => [path, readTextOrEmpty(path)]));
  } catch {
    return undefined;
  }
}

const foldersOf = (models: readonly FoundSpec[]): ReadonlySet<string> =>
  new Set(
    models.flatMap(({ module, cfg = module, libraryPaths }) => [
      dirname(module),
      dirname(cfg),
      ...libraryPaths,
    ]),
  );

function watchFolders(folders: ReadonlySet<string>, onEvent: () => void): readonly FSWatcher[] {
  const watchers: FSWatcher[] = [];
  try {
    for (const folder of folders) watchers.push(watch(folder, onEvent));
    return watchers;
  } catch (error) {
    // An open watcher would keep the process alive.
    for (const each of watchers) each.close();
    throw error;
  }
}

/**
 * Starts watching for the next change. Throws if the files cannot be watched, or cannot be found on
 * the first call. On later calls they may be missing briefly, while an editor saves them.
 */
export async function watchForChange(
  findFiles: () => Promise<readonly FoundSpec[]>,
  stopSignal: AbortSignal,
  previous?: FileChange,
): Promise<FileChange> {
  const folders = await findFiles().then(foldersOf, (error: unknown) => {
    if (previous === undefined) throw error;
    return previous.folders;
  });
  const changeController = new AbortController();
  let debounceTimer: NodeJS.Timeout | undefined;
  const compareWithBaseline = async (): Promise<void> => {
    const currentHash = await hashWatchedFiles(findFiles);
    if (currentHash !== undefined && currentHash !== (await baselineHash)) changeController.abort();
  };
  const watchers = watchFolders(folders, () => {
    clearTimeout(debounceTimer);
    debounceTimer = setTimeout(() => void compareWithBaseline(), debounceMs);
  });
  const baselineHash = hashWatchedFiles(findFiles);
  const { signal } = changeController;
  const settled = new Promise<void>((settle) => {
    const stopWatching = (): void => {
      clearTimeout(debounceTimer);
      stopSignal.removeEventListener('abort', stopWatching);
      for (const each of watchers) each.close();
      settle();
    };
    signal.addEventListener('abort', stopWatching, { once: true });
    stopSignal.addEventListener('abort', stopWatching, { once: true });
    if (stopSignal.aborted) stopWatching();
  });
  // Wait for the baseline hash, so that the caller cannot read the files before it is taken and
  // miss a change.
  await baselineHash;
  return { signal, settled, folders };
}
