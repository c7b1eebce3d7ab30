/**
 * The replay of one binding from its path to its report: the graph or the traces, the shares that run
 * them, what they add up to, kept for the next time where nothing changed. What must hold: a run of
 * nothing fails, and only what passed is taken from the cache.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { Cache } from '../sources/cache.ts';
import { encodeGraph } from '../graph/saved/savedGraph.ts';
import { type BoundModel, isUnchanged } from '../model/bindingFiles.ts';
import { projectRoot } from '../model/specFiles.ts';
import { isRunning } from '../binding/loadBinding.ts';
import type { ReplayReport } from '../report/schemas/replayReport.ts';
import { hashParts } from '../sources/contentHash.ts';
import { UsageError } from '../sources/usageError.ts';
import { cacheFolder } from '../sources/cacheFolder.ts';
import { hasLockfile, surroundings } from '../model/surroundings.ts';
import { mergeResults, relativeTo } from './mergeResults.ts';
import { withFalseGuards } from './falseGuards.ts';
import { type GraphSettings, type ModelGraph, modelGraph } from '../check/modelGraph.ts';
import { fileTraces, simulatedTraces } from './modelTraces.ts';
import { type GuidedModel, guidedModel } from './guided/guidedModel.ts';
import { timeoutBeyond, walkLimits } from './guided/walkLimits.ts';
import { saveFailures } from './saveFailures.ts';
import { refuseSimulationIfRefining } from './running/refining.ts';
import { remoteOf, type Replayable } from './running/remote.ts';
import { runShards, ShardsEnded, unfinished } from './shards/shardPool.ts';
import type { ReplayMode, Shard, ShardResult, ShardJob, ReplaySettings } from './shards/shard.ts';
import { runningDefaults } from './shards/shard.ts';

/** Options for {@link replayBinding}. Most correspond to flags of `bisim replay`. */
export interface ReplayBindingOptions {
  /** Default: `edges` for a pure binding; tours, walks and overlaps for a running one. */
  readonly mode?: ReplayMode;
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
const form = 'replay-1';

/** Runs model-based tests of a pure or running binding, like `bisim replay`. */
export async function replayBinding(
  bound: BoundModel,
  options: ReplayBindingOptions = {},
): Promise<ReplayOutcome> {
  const temporary =
    options.cache === false ? mkdtempSync(join(tmpdir(), 'bisim-replay-')) : undefined;
  try {
    return await new Replay(bound, options, temporary ?? cacheFolder('results')).run();
  } finally {
    if (temporary !== undefined) rmSync(temporary, { recursive: true, force: true, maxRetries: 3 });
  }
}

/** What is replayed: a graph, traces, or a model that is evaluated during the walks. */
interface Given extends Replayable {
  readonly guided?: GuidedModel;
}

class Replay {
  private readonly begun = performance.now();
  private readonly signal: AbortSignal;
  private readonly mode: ReplayMode;
  private readonly settings: ReplaySettings;
  private readonly shard: Shard;
  private readonly timeoutMs: number;

  constructor(
    private readonly bound: BoundModel,
    private readonly options: ReplayBindingOptions,
    private readonly cache: string,
  ) {
    this.signal = options.signal ?? new AbortController().signal;
    this.mode = modeOf(bound, options);
    this.shard = options.shard ?? { index: 0, count: 1 };
    const { steps, budgetMs, depth } = options;
    const seconds = budgetMs === undefined ? undefined : budgetMs / 1000;
    const limits = this.mode === 'guided' ? walkLimits({ steps, seconds, depth }) : {};
    this.timeoutMs = timeoutBeyond(limits, options.timeoutMs ?? timeoutMsDefault);
    const allPhases = options.mode === undefined && this.mode === 'tours';
    this.settings = {
      mode: this.mode,
      coverage: options.coverage ?? 'edge',
      inRow: options.inRow ?? 2,
      seed: options.seed ?? 1,
      steps: options.steps ?? runningDefaults.steps,
      depth: options.depth ?? runningDefaults.depth,
      offers: options.offers ?? true,
      maxFailures: options.maxFailures ?? runningDefaults.maxFailures,
      ...(allPhases && { allPhases }),
      ...(allPhases && options.steps === undefined && { budgetMs: runningDefaults.budgetMs }),
      ...limits,
    };
  }

  async run(): Promise<ReplayOutcome> {
    const { bound } = this;
    const read = await this.given();
    const given: Given = (await remoteOf(bound.binding)?.prepare(read, this.signal)) ?? read;
    const cache = new Cache({ folder: this.cache, ...this.warning() });
    const cachable = bound.closure.opaque === undefined && hasLockfile(bound.files.root);
    // How far guided walks get can depend on the clock.
    const key = cachable && this.mode !== 'guided' ? this.key(given) : undefined;
    const known = key === undefined ? undefined : await this.known(cache, key);
    const answers = known ?? (await this.answers(given));
    const { report, taken } = mergeResults(answers, {
      bound,
      settings: this.settings,
      shard: this.shard,
      facts: given.facts,
      ...(given.model && { model: given.model }),
      kept: given.traces?.probes !== undefined,
      traceFlags: traceFlags(this.mode, this.options),
      cached: known !== undefined,
      seconds: (performance.now() - this.begun) / 1000,
    });
    const isNews = known === undefined && report.verdict === 'ok';
    if (key !== undefined && isNews && isUnchanged(projectRoot(dirname(bound.path)), bound))
      await cache.put(key, packed(answers));
    const { model } = given;
    const { jar } = this.options;
    const why = { cache: this.cache, signal: this.signal, ...(jar !== undefined && { jar }) };
    const told = await withFalseGuards(report, bound.files, why);
    return {
      report: saveFailures(told, answers, { ...this.options, bound }),
      ...(taken && { taken }),
      ...(model && { graph: model }),
    };
  }

  private warning(): { warn?: (text: string) => void } {
    const { onWarning } = this.options;
    return onWarning === undefined ? {} : { warn: onWarning };
  }

  private async given(): Promise<Given> {
    const { bound, mode, options } = this;
    const { files } = bound;
    const common: GraphSettings = {
      jar: options.jar,
      timeoutMs: this.timeoutMs,
      memoryMb: options.memoryMb ?? memoryMbDefault,
      seed: this.settings.seed,
      cache: this.cache,
      signal: this.signal,
      ...(options.onDetail && { onDetail: options.onDetail }),
      ...(options.onWarning && { onWarning: options.onWarning }),
    };
    if (mode === 'trace') {
      const from = options.from ?? process.cwd();
      const traces = await fileTraces(files, options.traces ?? [], { ...common, from });
      return { facts: traces.facts, key: traces.key, traces };
    }
    if (mode === 'simulation') {
      const { num = numDefault, depth = simulationDepth } = options;
      const traces = await simulatedTraces(files, { ...common, num, depth });
      return { facts: traces.facts, key: traces.key, traces };
    }
    if (mode === 'guided') {
      const guided = await guidedModel(files, common);
      return { facts: guided.facts, key: '', guided };
    }
    const model = await modelGraph(files, common);
    return { facts: model.facts, key: model.key, model };
  }

  /** Of all that can change what comes of it. */
  private key({ key, facts }: Given): string {
    const { bound, settings, shard } = this;
    return hashParts([
      form,
      key,
      bound.hash,
      basename(bound.path),
      bound.binding.name,
      surroundings(bound.files.root),
      JSON.stringify(settings),
      JSON.stringify(shard),
      JSON.stringify(facts),
    ]);
  }

  private async known(cache: Cache, key: string): Promise<ShardResult[] | undefined> {
    const bytes = await cache.get(key);
    return bytes === undefined ? undefined : unpacked(bytes);
  }

  /** Without decode, states are explored from the start: nobody can take every second one. */
  private get isOnePiece(): boolean {
    const { binding } = this.bound;
    return this.mode === 'edges' && !isRunning(binding) && binding.decode === undefined;
  }

  /** Threads share the subjects that a running binding allows at once. */
  private threads(): { parallel: number; subjects?: number } {
    const { binding } = this.bound;
    const wanted = this.isOnePiece ? 1 : Math.max(1, this.options.parallel ?? 1);
    if (!isRunning(binding)) return { parallel: wanted };
    const { name, subjects = 1 } = binding;
    const parallel = Math.min(wanted, subjects);
    if (parallel < wanted) {
      this.options.onWarning?.(
        `--parallel ${wanted} is reduced to ${parallel}: raise \`subjects\` in binding ${name} if its instances are independent`,
      );
    }
    return { parallel, subjects: Math.floor(subjects / parallel) };
  }

  private async answers({ facts, model, traces, guided }: Given): Promise<ShardResult[]> {
    const { bound, settings, shard, options } = this;
    const { parallel, subjects } = this.threads();
    const graph = model === undefined ? undefined : encodeGraph(model.graph, { effort: 'fast' });
    const jobs = Array.from({ length: parallel }, (_, i): ShardJob => ({
      path: bound.path,
      transpiled: cacheFolder('transpiled'),
      settings,
      // Share i of this shard: together the shares take each `count`th, as one alone would.
      shard: { index: shard.index + i * shard.count, count: shard.count * parallel },
      ...(subjects !== undefined && { subjects }),
      facts,
      ...(graph && { graph }),
      ...(guided && { guided }),
      ...(traces && { traces: traces.traces }),
      ...(traces?.probes && { probes: traces.probes }),
    }));
    const { signal, timeoutMs } = this;
    const left = Math.max(1, timeoutMs - (performance.now() - this.begun));
    const done = jobs.map(() => 0);
    const onProgress = (share: number, now: number, total: number | undefined): void => {
      done[share] = now;
      const all = done.reduce((a, b) => a + b, 0);
      options.onDetail?.(
        total === undefined ? `${all} ${guided ? 'steps' : 'paths'}` : `${all} of ${total}`,
      );
    };
    try {
      const pool = { signal, timeoutMs: left, onProgress, binding: bound.binding };
      return await runShards(jobs, { ...pool, ...(options.here && { here: true }) });
    } catch (error) {
      if (!(error instanceof ShardsEnded)) throw error;
      const reason = signal.aborted
        ? 'interrupted'
        : `the time limit of ${timeoutMs / 1000} s was exceeded, and ${error.message}`;
      return [unfinished(reason)];
    }
  }
}

function modeOf(
  { binding }: BoundModel,
  { mode, traces, budgetMs }: ReplayBindingOptions,
): ReplayMode {
  if (budgetMs !== undefined && mode !== 'guided')
    throw new UsageError(
      'budget-mode',
      '--budget applies only to guided walks',
      'Add --mode guided.',
    );
  if (mode === 'overlap' && (!isRunning(binding) || binding.overlap === false)) {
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
      `--trace cannot be combined with --mode ${mode}`,
      'Remove one of the two flags.',
    );
  }
  return mode ?? (isRunning(binding) ? 'tours' : 'edges');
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

/** Answers that passed, with their coverage as base64. */
function packed(answers: readonly ShardResult[]): Buffer {
  const plain = answers.map(({ taken, ...rest }) => ({
    ...rest,
    ...(taken && { taken: Buffer.from(taken).toString('base64') }),
  }));
  return Buffer.from(JSON.stringify(plain));
}

function unpacked(bytes: Buffer): ShardResult[] | undefined {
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
