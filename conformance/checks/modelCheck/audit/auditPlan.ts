/**
 * Decides TLC's part in a check with `--checker auto`: whether it must search beside the engine, and
 * whether an audit (auditSearch.ts) replaces its search after the engine's pass.
 */
import { machine } from '../../../base/limits/machine.ts';
import { Random } from '../../../base/runtime/random.ts';
import type { Audit } from '../../../results/schemas/secondOpinion.ts';
import type { StoredSearch } from '../../../tla/engine/entry/searches.ts';
import type { CheckContext } from '../checkTypes.ts';
import { modelSource } from '../engineSearch.ts';
import { tlcOptions } from '../tlcSearch.ts';
import { Auditor } from './auditor.ts';
import { auditSearch } from './auditSearch.ts';
import { findObstacleInSpec } from './obstacles.ts';
import { spreadOver } from './sample.ts';

/** TLC searches fewer steps within seconds. Only counts decide, so a busy machine gives the same evidence. */
const auditedStepsMin = 100_000;
/** With fewer states, the sample would cost as much as the whole search. */
const auditedStatesMin = 10_000;
/** TLC evaluates a step once more for each temporal formula, and stores it for each node of a tableau. */
const temporalStepsMin = 5_000;
/** Tables grow by doubling, so the engine is unlikely to come much further than this. */
const memoryShareMax = 0.7;
const trialMs = 450;
const trialStatesCount = 200;
/**
 * The JIT makes a worker of TLC two to four times as fast in a long search as in a trial. This is the
 * lower figure, because TLC must also catch up.
 */
const warmSpeedUp = 2;
/** With temporal properties, TLC spends most of its time on a graph on disk, which a trial omits. */
const temporalSlowdown = 4;
/** The checkers' speeds are compared again whenever the search has run this many times as long. */
const trialIntervalFactor = 4;

/** How many states the engine had expanded at a time. */
interface Position {
  readonly atMs: number;
  readonly expanded: number;
}

const positionOf = ({ expanded }: StoredSearch): Position => ({
  atMs: performance.now(),
  expanded,
});

const statesPerSecond = (from: Position, to: Position): number =>
  (1_000 * (to.expanded - from.expanded)) / (to.atMs - from.atMs);

/** Whether TLC's own search would take much longer than its check of the engine's result. */
export function isWorthAuditing(search: StoredSearch): boolean {
  const { distinct, generated } = search.counts();
  if (search.labelledGraph()) return generated >= temporalStepsMin;
  return distinct >= auditedStatesMin && generated >= auditedStepsMin;
}

export class AuditPlan {
  readonly #context: CheckContext;
  readonly #signal: AbortSignal;
  readonly #startedAt = performance.now();
  #lastTrial: Position = { atMs: this.#startedAt, expanded: 0 };
  #isTlcPreferred = false;
  /** Started when it is first needed. */
  #auditor: Auditor | undefined;

  constructor(context: CheckContext, signal: AbortSignal) {
    this.#context = context;
    this.#signal = signal;
  }

  /** Whether TLC should begin its own search now. Ask periodically while the engine searches. */
  needsTlcBeside(search: StoredSearch): boolean {
    const nextTrialMs = (this.#lastTrial.atMs - this.#startedAt) * trialIntervalFactor;
    if (performance.now() - this.#startedAt >= nextTrialMs) void this.#runTrial(search);
    return this.#isTlcPreferred || search.memoryShare() > memoryShareMax;
  }

  /** Audits a pass of the engine. Returns undefined if the model is too small for that. */
  async audit(search: StoredSearch): Promise<Audit | undefined> {
    const { options, model } = this.#context;
    const { distinct, generated, depth } = search.counts();
    if (!isWorthAuditing(search)) return undefined;
    const reason = await this.#findObstacle(search).catch(() => 'the spec could not be read');
    if (reason !== undefined) return { status: 'unsuitable', states: 0, steps: 0, reason };
    options.onProgress?.({ phase: 'audit', distinct, generated, depth, queue: 0 });
    return auditSearch(search, this.#startAuditor(search), {
      timeoutMs: options.timeoutMs,
      memoryMb: options.memoryMb,
      signal: this.#signal,
      checksDeadlock: model.cfg.checkDeadlock ?? true,
    });
  }

  async close(): Promise<void> {
    await this.#auditor?.close();
  }

  async #findObstacle(search: StoredSearch): Promise<string | undefined> {
    if (search.labelledGraph() && this.#context.model.cfg.view !== undefined)
      return 'under a VIEW, a cycle of stored states may not be a behaviour';
    return findObstacleInSpec(modelSource(this.#context));
  }

  #startAuditor({ variables }: StoredSearch): Auditor {
    this.#auditor ??= new Auditor(
      { ...tlcOptions(this.#context), signal: this.#signal },
      variables,
    );
    return this.#auditor;
  }

  async #runTrial(search: StoredSearch): Promise<void> {
    const previous = this.#lastTrial;
    this.#lastTrial = positionOf(search);
    try {
      const obstacle = await this.#findObstacle(search);
      if (obstacle !== undefined || (await this.#isTlcFaster(search, previous)))
        this.#isTlcPreferred = true;
    } catch {
      // The audit would fail in the same way.
      this.#isTlcPreferred = true;
    }
  }

  /** Times TLC on states that the engine has recently expanded. This also warms up the auditor. */
  async #isTlcFaster(search: StoredSearch, previous: Position): Promise<boolean> {
    this.#signal.throwIfAborted();
    // The engine has not even found an initial state.
    if (search.size === 0) return true;
    const start = positionOf(search);
    const random = new Random(1);
    const end = Math.max(1, start.expanded);
    const indexes = spreadOver(Math.floor(end / 2), end, trialStatesCount, random);
    const states = indexes.map((index) => search.read(index));
    const trialSpeed = await this.#startAuditor(search).measure(states, trialMs);
    // Either period may include a restart of the search, or the enumeration of its initial states.
    const engineSpeed = Math.max(
      statesPerSecond(previous, start),
      statesPerSecond(start, positionOf(search)),
    );
    const { workers = 1 } = this.#context.options;
    const threads = Math.min(machine().cores, workers === 'auto' ? Infinity : workers);
    const slowdown = search.labelledGraph() ? temporalSlowdown : 1;
    return (trialSpeed * warmSpeedUp * threads) / slowdown > engineSpeed;
  }
}
