/**
 * Implements `bisim check --watch`. The engine reports at once whether the model is safe, TLC
 * confirms that, and both restart whenever a file of the model changes. A result for outdated files
 * is never printed.
 */
import { readFileSync, watch, type FSWatcher } from 'node:fs';
import { basename, dirname } from 'node:path';
import type { TlcAsked } from '../../check/divergence.ts';
import { safetyOf, type Safety, differenceOf } from '../../check/safety.ts';
import { withExploreCommands } from '../../explore/results/exploreCommands.ts';
import type { SpecFiles } from '../../model/specFiles.ts';
import { taskError } from '../../model/taskError.ts';
import { behaviourText } from '../../report/behaviourText.ts';
import { grouped, seconds } from '../../report/columns.ts';
import type { Outcome } from '../../report/outcome.ts';
import type { CheckReport } from '../../report/schemas/checkReport.ts';
import { showError } from '../../report/showError.ts';
import { shownBehaviour } from '../../report/shownBehaviour.ts';
import { hashParts } from '../../sources/contentHash.ts';
import { specClosure } from '../../sources/specClosure.ts';
import { UsageError } from '../../sources/usageError.ts';
import { formatCfg, readCfg } from '../../spec/cfg.ts';
import type { CheckFlags } from '../check.ts';
import type { CommandEnvironment } from '../command.ts';
import { delayOptimization } from '../v8Tuning.ts';
import { runCheck } from './runCheck.ts';
import { filesOf } from './oneModel.ts';

delayOptimization();

interface WatchSurroundings extends CommandEnvironment {
  readonly print: (text: string) => void;
}

/** The engine's time limit. After that long, a quick preliminary result is pointless. */
const engineMs = 60_000;
const engineMb = 1_024;

/** Runs until the context's signal is aborted. */
export async function runWatch(
  spec: string,
  flags: CheckFlags,
  around: WatchSurroundings,
): Promise<Outcome> {
  refuseTogether(flags);
  const find = (): Promise<readonly SpecFiles[]> => allFiles(spec, flags, around.cwd);
  for (let change: FileChange | undefined; ;) {
    change = await fileChange(find, around.signal, change);
    const signal = AbortSignal.any([around.signal, change.signal]);
    try {
      await answer(spec, flags, { ...around, signal });
    } catch (error) {
      if (!signal.aborted) around.print(showError(taskError('check', error), false));
    }
    if (!signal.aborted) around.print('watching for changes; press Ctrl-C to stop\n\n');
    await change.seen;
    around.signal.throwIfAborted();
  }
}

function refuseTogether({ simulate, dfid, distributed, recover, translate }: CheckFlags): void {
  if ((simulate ?? dfid ?? distributed ?? recover ?? translate) === undefined) return;
  throw new UsageError(
    'flags',
    '--watch supports only a plain local breadth-first search',
    'Leave out --simulate, --dfid, --distributed, --recover and --translate.',
  );
}

const allFiles = (spec: string, flags: CheckFlags, from: string): Promise<readonly SpecFiles[]> =>
  Promise.all((flags.config ?? [undefined]).map((cfg) => filesOf(spec, cfg, flags, from)));

async function answer(spec: string, flags: CheckFlags, around: WatchSurroundings): Promise<void> {
  const { signal, print } = around;
  const said = new Map<string, { files: SpecFiles; safety: Safety }>();
  for (const files of await allFiles(spec, flags, around.cwd)) {
    const begun = performance.now();
    const safety = await byEngine(files, flags, signal);
    signal.throwIfAborted();
    said.set(basename(files.cfg), { files, safety });
    print(engineText(basename(files.cfg), safety, (performance.now() - begun) / 1_000));
  }
  const { report, text } = withExploreCommands(await runCheck(spec, flags, around), around);
  signal.throwIfAborted();
  const { runs, ...only } = report as CheckReport;
  // If the engine decided instead of TLC, the text says so itself.
  const isByTlc = (runs ?? [only]).every(({ decidedBy }) => decidedBy !== 'engine');
  print(`\n${isByTlc ? 'TLC' : 'Result'}:\n${text}`);
  for (const run of runs ?? [only]) {
    const own = said.get(basename(run.cfg));
    if (own?.safety.found === undefined) continue;
    const other = await differenceOf(own.safety, run, askedOf(own.files, flags, signal));
    signal.throwIfAborted();
    if (other !== undefined) print(`${other}\n`);
  }
}

/**
 * The TLC request that locates a disagreement. It only needs the graph, because TLC's verdict on
 * properties and deadlock is already known.
 */
function askedOf(files: SpecFiles, { jar }: CheckFlags, signal: AbortSignal): TlcAsked {
  const { module, libraryPaths } = files;
  const cfg = formatCfg({ ...readCfg(files.cfg), properties: [] });
  const limits = { timeoutMs: engineMs, memoryMb: engineMb, signal };
  return { module, libraryPaths, cfg, deadlock: false, ...limits, ...(jar && { jar: { jar } }) };
}

/** Runs the engine's safety check with the same settings that TLC will get. */
async function byEngine(files: SpecFiles, flags: CheckFlags, signal: AbortSignal): Promise<Safety> {
  const { deadlock, jar, liveness, allowOverrides } = flags;
  if (allowOverrides) return { left: 'the engine runs no Java code', temporal: [] };
  return safetyOf({
    files,
    deadlock,
    jar: jar ? { jar } : undefined,
    isWithoutProperties: liveness === 'off',
    timeoutMs: engineMs,
    memoryMb: engineMb,
    signal,
  });
}

function engineText(cfg: string, { found, left, temporal }: Safety, took: number): string {
  if (found === undefined) return `${cfg}: left to TLC: ${left}\n`;
  const { verdict, distinct, generated, depth } = found;
  const what = verdict === 'ok' ? 'safe' : 'violation';
  const counts = `${grouped(distinct)} distinct states, ${grouped(generated)} generated, depth ${grouped(depth)}`;
  const lines = [`${cfg}: ${what}, according to the engine (${counts}, ${seconds(took)} s); TLC follows`];
  if (temporal.length > 0) lines.push(`  not checked by the engine: ${temporal.join(', ')}`);
  if (verdict !== 'ok') lines.push('', behaviourText(shownBehaviour(found)));
  return `${lines.join('\n')}\n`;
}

/**
 * A pending change to the content of a model's files, including a change that happens while they
 * are read.
 */
export interface FileChange {
  /** Aborted when a file changes. */
  readonly signal: AbortSignal;
  /** Resolves when a file changes, or when the caller's signal is aborted. */
  readonly seen: Promise<void>;
  readonly folders: ReadonlySet<string>;
}

/** Editors save in several steps, so the files are read only after this long without events. */
const restMs = 50;

function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

const pathsOf = (all: readonly SpecFiles[]): readonly string[] =>
  all.flatMap(({ module, libraryPaths, cfg }) => [...specClosure(module, libraryPaths).files, cfg]);

/**
 * Hashes the watched files. Returns undefined while one is missing, because some editors save by
 * deleting and recreating the file.
 */
async function contentOf(find: () => Promise<readonly SpecFiles[]>): Promise<string | undefined> {
  try {
    return hashParts(pathsOf(await find()).flatMap((path) => [path, textOf(path)]));
  } catch {
    return undefined;
  }
}

const foldersOf = (all: readonly SpecFiles[]): ReadonlySet<string> =>
  new Set(
    all.flatMap(({ module, cfg, libraryPaths }) => [
      dirname(module),
      dirname(cfg),
      ...libraryPaths,
    ]),
  );

function watchersOf(folders: ReadonlySet<string>, onEvent: () => void): readonly FSWatcher[] {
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
export async function fileChange(
  find: () => Promise<readonly SpecFiles[]>,
  ending: AbortSignal,
  last?: FileChange,
): Promise<FileChange> {
  const folders = await find().then(foldersOf, (error: unknown) => {
    if (last === undefined) throw error;
    return last.folders;
  });
  const changed = new AbortController();
  let rest: NodeJS.Timeout | undefined;
  const look = async (): Promise<void> => {
    const now = await contentOf(find);
    if (now !== undefined && now !== (await before)) changed.abort();
  };
  const watchers = watchersOf(folders, () => {
    clearTimeout(rest);
    rest = setTimeout(() => void look(), restMs);
  });
  const before = contentOf(find);
  const { signal } = changed;
  const seen = new Promise<void>((settle) => {
    const end = (): void => {
      clearTimeout(rest);
      ending.removeEventListener('abort', end);
      for (const each of watchers) each.close();
      settle();
    };
    signal.addEventListener('abort', end, { once: true });
    ending.addEventListener('abort', end, { once: true });
    if (ending.aborted) end();
  });
  // Take the baseline first, so the caller never reads contents older than it.
  await before;
  return { signal, seen, folders };
}
