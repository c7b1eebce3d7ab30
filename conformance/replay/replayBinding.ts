/**
 * Runs `replay` for a binding file, on behalf of the command and the library. It obtains the graph
 * or the traces, caches a passing result, and builds the report.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { Cache } from '../sources/cache.ts';
import { type BoundModel, isUnchanged } from '../model/bindingFiles.ts';
import { projectRoot } from '../model/specFiles.ts';
import type { ReplayReport } from '../report/schemas/replayReport.ts';
import { hashParts } from '../sources/contentHash.ts';
import { UsageError } from '../sources/usageError.ts';
import { cacheFolder } from '../sources/cacheFolder.ts';
import { hasLockfile, environmentHash } from '../model/environmentHash.ts';
import { mergeResults, replay, type ReplayTarget } from './replay.ts';
import { relativeTo, replayReport } from './replayReport.ts';
import { capabilitiesOf, refuseSimulationIfRefining } from './driver.ts';
import { type GraphSettings, type ModelGraph, modelGraph } from '../check/modelGraph.ts';
import { fileTraces, simulatedTraces } from './modelTraces.ts';
import { loadGuidedModel } from './guided/guidedModel.ts';
import { walkLimits } from './guided/walkLimits.ts';
import type { ReplayMode, Shard, ShardResult, ReplaySettings } from './shards/shard.ts';
import { replaySettings, singleShard } from './shards/shard.ts';

/** Options for {@link replayBinding}. Most correspond to flags of `bisim replay`. */
export interface ReplayBindingOptions {
  /** Default: `edges` for a pure binding; tours, walks and overlaps for a running one. */
  readonly mode?: ReplayMode | 'simulate';
  readonly coverage?: ReplaySettings['coverage'];
  readonly inRow?: number;
  /** Trace files to replay instead of the state graph. */
  readonly traces?: readonly string[];
  /** Number of behaviours to simulate. Default: 1000. */
  readonly num?: number;
  /** Maximum steps per simulated behaviour (default: 100) or walk (default: 200). */
  readonly depth?: number;
  /** Total steps across all walks. Default: 10,000; unlimited in guided mode. */
  readonly steps?: number;
  /** The time budget of guided mode. Default: 10,000, unless `steps` is given. */
  readonly budgetMs?: number;
  readonly seed?: number;
  readonly shard?: Shard;
  readonly parallel?: number;
  /** Checks that running code refuses the actions that the model disables. */
  readonly offers?: boolean;
  readonly maxFailures?: number;
  /** The directory in which to save failing traces. */
  readonly save?: string;
  readonly timeoutMs?: number;
  readonly memoryMb?: number;
  readonly jar?: string;
  /** Set to false to neither read nor write cached results. */
  readonly cache?: boolean;
  /** Runs in the current thread instead of a worker, for code that is already loaded. */
  readonly here?: boolean;
  readonly signal?: AbortSignal;
  /** The base directory for relative paths. */
  readonly from?: string;
  readonly onDetail?: (text: string) => void;
  readonly onWarning?: (text: string) => void;
}

/** The result of {@link replayBinding}. */
export interface ReplayOutcome {
  readonly report: ReplayReport;
  /** Indexed by edge of `graph`: 1 if the code took it. */
  readonly taken?: Uint8Array;
  readonly graph?: ModelGraph;
}

const timeoutMsDefault = 600_000;
const memoryMbDefault = 2_048;
const numDefault = 1_000;
const simulationDepth = 100;
const cacheFormat = 'replay-2';

/** Runs model-based tests of a pure or running binding, like `bisim replay`. */
export async function replayBinding(
  bound: BoundModel,
  options: ReplayBindingOptions = {},
): Promise<ReplayOutcome> {
  const temporary =
    options.cache === false ? mkdtempSync(join(tmpdir(), 'bisim-replay-')) : undefined;
  try {
    return await replayWithCache(bound, options, temporary ?? cacheFolder('results'));
  } finally {
    if (temporary !== undefined) rmSync(temporary, { recursive: true, force: true, maxRetries: 3 });
  }
}

async function replayWithCache(
  bound: BoundModel,
  options: ReplayBindingOptions,
  folder: string,
): Promise<ReplayOutcome> {
  const startedMs = performance.now();
  const { binding, files } = bound;
  const { shard = singleShard, jar, onDetail, onWarning, from = process.cwd() } = options;
  const { signal = new AbortController().signal, timeoutMs = timeoutMsDefault } = options;
  const settings = settingsOf(bound, options);
  const { target, key, model } = await loadTarget(files, settings.mode, options, {
    jar,
    timeoutMs,
    signal,
    seed: settings.seed,
    cache: folder,
    memoryMb: options.memoryMb ?? memoryMbDefault,
    ...(onDetail && { onDetail }),
    ...(onWarning && { onWarning }),
  });
  const cache = new Cache({ folder, warn: onWarning });
  const codeIdentity = [
    bound.hash,
    basename(bound.path),
    binding.name,
    environmentHash(files.root),
  ];
  const cacheKey =
    key !== undefined && bound.closure.opaque === undefined && hasLockfile(files.root)
      ? hashParts([
          cacheFormat,
          key,
          ...codeIdentity,
          JSON.stringify([settings, shard, target.facts]),
        ])
      : undefined;
  const cachedShards =
    cacheKey === undefined ? undefined : deserializeResults(await cache.get(cacheKey));
  const run = cachedShards
    ? mergeResults(cachedShards, target, { settings, shard, binding })
    : await replay(target, {
        binding,
        settings,
        shard,
        signal,
        onDetail,
        ...planThreads(binding, settings, options),
        path: options.here === true ? undefined : bound.path,
        timeoutMs,
        spentMs: performance.now() - startedMs,
        spec: { files, cache: folder, ...(jar !== undefined && { jar }) },
      });
  const isNewPass = cacheKey !== undefined && cachedShards === undefined && run.verdict === 'ok';
  if (isNewPass && isUnchanged(projectRoot(dirname(bound.path)), bound))
    await cache.put(cacheKey, serializeResults(run.shards));
  const report = replayReport(run, {
    bound,
    settings,
    shard,
    source: model?.source ?? null,
    cached: cachedShards !== undefined,
    traceFlags: traceFlags(settings.mode, options),
    save: options.save === undefined ? undefined : resolve(from, options.save),
    seconds: (performance.now() - startedMs) / 1000,
  });
  const { graph, facts } = run.target;
  if (model === undefined) return { report };
  return { report, taken: run.coverage!.taken, graph: { ...model, graph: graph!, facts } };
}

function settingsOf(bound: BoundModel, options: ReplayBindingOptions): ReplaySettings {
  const { coverage, inRow, seed, steps, depth, offers, maxFailures, budgetMs } = options;
  const mode = modeOf(bound, options);
  const seconds = budgetMs === undefined ? undefined : budgetMs / 1000;
  const limits = mode === 'guided' ? walkLimits({ steps, seconds, depth }) : { steps, depth };
  return replaySettings({ mode, coverage, inRow, seed, offers, maxFailures, ...limits });
}

/** `key` identifies the target in the cache. Guided walks have none, since they depend on the clock. */
async function loadTarget(
  files: BoundModel['files'],
  mode: ReplayMode,
  options: ReplayBindingOptions,
  common: GraphSettings,
): Promise<{ target: ReplayTarget; key?: string; model?: ModelGraph }> {
  if (mode === 'guided') {
    const guided = await loadGuidedModel(files, common);
    return { target: { facts: guided.facts, guided } };
  }
  if (mode === 'trace' || mode === 'simulation') {
    const { num = numDefault, depth = simulationDepth, from = process.cwd() } = options;
    const traces = await (mode === 'trace'
      ? fileTraces(files, options.traces ?? [], { ...common, from })
      : simulatedTraces(files, { ...common, num, depth }));
    return { target: { facts: traces.facts, traces }, key: traces.key };
  }
  const model = await modelGraph(files, common);
  return { target: { facts: model.facts, graph: model.graph }, key: model.key, model };
}

function planThreads(
  binding: BoundModel['binding'],
  { mode }: ReplaySettings,
  options: ReplayBindingOptions,
): { parallel: number; subjects?: number } {
  const wanted = Math.max(1, options.parallel ?? 1);
  const { decodes, instancesMax: subjects } = capabilitiesOf(binding);
  // Without `decode`, states are explored from the initial ones, and that search cannot be split.
  if (subjects === undefined) return { parallel: mode === 'edges' && !decodes ? 1 : wanted };
  // The threads share the instances that a running binding allows at once.
  const parallel = Math.min(wanted, subjects);
  if (parallel < wanted) {
    options.onWarning?.(
      `--parallel ${wanted} is reduced to ${parallel}: raise \`subjects\` in binding ${binding.name} if its instances are independent`,
    );
  }
  return { parallel, subjects: Math.floor(subjects / parallel) };
}

/** Undefined selects all default strategies of a running binding. */
function modeOf(
  { binding }: BoundModel,
  { mode: requestedMode, traces, budgetMs }: ReplayBindingOptions,
): ReplayMode | undefined {
  // Reports keep the older name.
  const mode = requestedMode === 'simulate' ? 'simulation' : requestedMode;
  if (budgetMs !== undefined && mode !== 'guided')
    throw new UsageError(
      'budget-mode',
      '--budget applies only to guided walks',
      'Add --mode guided.',
    );
  if (mode === 'overlap' && !capabilitiesOf(binding).overlaps) {
    throw new UsageError(
      'overlap-mode',
      `the calls of ${binding.name} cannot overlap`,
      '--mode overlap needs a running binding without `overlap: false`, and does not work with --exec.',
    );
  }
  if (mode === 'simulation') refuseSimulationIfRefining(binding);
  if (mode === 'trace' && (traces ?? []).length === 0) {
    throw new UsageError('no-trace', '--mode trace requires a trace file', 'Add --trace FILE.');
  }
  if (traces !== undefined && traces.length > 0) {
    if (mode === undefined || mode === 'trace') return 'trace';
    throw new UsageError(
      'trace-mode',
      `--trace cannot be combined with --mode ${requestedMode}`,
      'Remove one of the two flags.',
    );
  }
  return mode ?? (capabilitiesOf(binding).hasImmutableStates ? 'edges' : undefined);
}

function traceFlags(
  mode: ReplayMode,
  { traces = [], num, depth, from = process.cwd() }: ReplayBindingOptions,
): string[] {
  if (mode !== 'simulation')
    return traces.flatMap((file) => ['--trace', relativeTo(resolve(from, file))]);
  return Object.entries({ num, depth }).flatMap(([name, value]) =>
    value === undefined ? [] : [`--${name}`, String(value)],
  );
}

/** Serializes results as JSON, with their coverage in base64. */
function serializeResults(results: readonly ShardResult[]): Buffer {
  const plain = results.map(({ taken, ...rest }) => ({
    ...rest,
    ...(taken && { taken: Buffer.from(taken).toString('base64') }),
  }));
  return Buffer.from(JSON.stringify(plain));
}

function deserializeResults(bytes: Buffer | undefined): ShardResult[] | undefined {
  if (bytes === undefined) return undefined;
  try {
    const plain = JSON.parse(bytes.toString('utf8')) as (Omit<ShardResult, 'taken'> & {
      taken?: string;
    })[];
    return plain.map(({ taken, ...rest }) => ({
      ...rest,
      ...(taken !== undefined && { taken: new Uint8Array(Buffer.from(taken, 'base64')) }),
    }));
  } catch {
    return undefined;
  }
}
