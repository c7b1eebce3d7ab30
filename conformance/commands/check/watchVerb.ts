/**
 * `bisim check --watch`: the engine says at once whether the model is safe, TLC confirms it, and both begin
 * again whenever a file of the model changes. What must hold: nothing is told of files as they were before;
 * where the two differ, that is said, with the expression.
 */
import { basename } from 'node:path';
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
import { UsageError } from '../../sources/usageError.ts';
import { formatCfg, readCfg } from '../../spec/cfg.ts';
import { delayOptimization } from '../v8Tuning.ts';
import { checkVerb, type CommandEnvironment } from './checkVerb.ts';
import type { CheckFlags } from '../check.ts';
import { fileChange, type FileChange } from './fileChange.ts';
import { filesOf } from './oneModel.ts';

delayOptimization();

interface WatchSurroundings extends CommandEnvironment {
  readonly print: (text: string) => void;
}

/** Beyond, TLC's word is not worth waiting for any longer. */
const engineMs = 60_000;
const engineMb = 1_024;

/** Ends only by the signal. */
export async function watchVerb(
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
    if (!signal.aborted) around.print('watching for changes; Ctrl-C ends it\n\n');
    await change.seen;
    around.signal.throwIfAborted();
  }
}

function refuseTogether({ simulate, dfid, distributed, recover, translate }: CheckFlags): void {
  if ((simulate ?? dfid ?? distributed ?? recover ?? translate) === undefined) return;
  throw new UsageError(
    'flags',
    '--watch searches breadth first in this process and in one of TLC',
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
  const { report, text } = withExploreCommands(await checkVerb(spec, flags, around), around);
  signal.throwIfAborted();
  const { runs, ...only } = report as CheckReport;
  // The text itself says where the engine decided in TLC's place.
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

/** For its graph alone: what TLC says of properties and deadlock is known by then. */
function askedOf(files: SpecFiles, { jar }: CheckFlags, signal: AbortSignal): TlcAsked {
  const { module, libraryPaths } = files;
  const cfg = formatCfg({ ...readCfg(files.cfg), properties: [] });
  const limits = { timeoutMs: engineMs, memoryMb: engineMb, signal };
  return { module, libraryPaths, cfg, deadlock: false, ...limits, ...(jar && { jar: { jar } }) };
}

/** Asked what TLC will be asked. */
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
  const lines = [`${cfg}: ${what}, says the engine (${counts}, ${seconds(took)} s); TLC follows`];
  if (temporal.length > 0) lines.push(`  not judged by it: ${temporal.join(', ')}`);
  if (verdict !== 'ok') lines.push('', behaviourText(shownBehaviour(found)));
  return `${lines.join('\n')}\n`;
}
