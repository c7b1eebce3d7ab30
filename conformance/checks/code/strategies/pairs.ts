// Explores pairs of a node of the graph and a state of pure code, because one code state per node
// would miss bugs that depend on the path.
//
// Invariant: a code state is expanded once at each node that it can be at. States are identified by
// a key, which by default is a hash of their serialization. Serialization omits private fields, so
// for states that have them, several states with the same key are expanded, and a warning is given
// if some were skipped.
import { BindingCallError } from '../drivers/actionInvoker.ts';
import type { PathEdge } from '../../targets/takenSteps.ts';
import { Expansion } from '../drivers/pure/expansion.ts';
import { KeyAudit } from './keyAudit.ts';
import type { LazyLocation, PureReplayContext } from '../drivers/pure/pureReplayContext.ts';
import { StateGrowth } from './stateGrowth.ts';
import type { Pausable } from './withinLimits.ts';
import { stateKey, hasPrivateFields } from '../drivers/pure/stateKey.ts';
import type { Shard } from '../../../base/collections/shard.ts';
import type { StepRecording } from './histories/stepRecording.ts';
import type { DistinctFailures } from '../triage/distinct/distinctFailures.ts';
import type { OnProgress } from './strategy.ts';
import type { Unfinished } from './part.ts';

/** Faulty code may have endless states, so a failed replay ends this many pairs past the graph's size. */
const failedExtraPairsMax = 1_000;

/** A replay that looks for further failures goes this many times as far. */
const continuedPairsFactor = 10;

export const progressEvery = 4096;
export const ignoredStepReason = 'the binding ignores an action';

/**
 * Limits on extra expansions of states with private fields and equal keys: per key, and in total.
 */
const extraPerKeyMax = 7;

const extraTotalMax = 10_000;

const privateFieldsWarning =
  'code states have #private fields, which replay cannot compare, so some states may have been skipped without a `key`';

export interface ExploreOptions {
  /** The exploration is unfinished after this many pairs. */
  readonly pairsMax: number;
  /** Accepts a graph without edges, and checks that the code takes no step either. */
  readonly mayStandStill?: boolean;
  /** Expands only some of the nodes. It needs `decode`. */
  readonly shard?: Shard;
  /** Receives each step that the code takes, with what clients see. */
  readonly recording?: StepRecording | undefined;
  /** Present if the exploration continues after a failure. */
  readonly distinct?: DistinctFailures | undefined;
  readonly onProgress?: OnProgress | undefined;
}

/** How an exploration ended. Its failures are in the log of its context. */
export interface Exploration {
  readonly pairs: number;
  readonly unfinished?: Unfinished | undefined;
  /** Why some states may have been skipped. */
  readonly warning?: string | undefined;
}

export class PairReplay<S> {
  #warning: string | undefined;
  readonly #expansion: Expansion<S>;
  /** The first pair with each key. */
  readonly #pairByKey = new Map<string, number>();
  /** For each key of a state with private fields, the number of extra states that were expanded. */
  readonly #extraByKey = new Map<string, number>();
  #extraTotal = 0;
  readonly #keyAudit = new KeyAudit();
  /**
   * Parallel arrays, indexed by pair: the node, the code state (until it is expanded), and the
   * parent and step by which the pair was reached.
   */
  readonly #nodes: number[] = [];
  readonly #states: (S | undefined)[] = [];
  readonly #parents: number[] = [];
  readonly #steps: (PathEdge | undefined)[] = [];
  readonly #pairCountByNode: Uint32Array;
  readonly #growth = new StateGrowth();
  #currentPair = -1;
  readonly #context: PureReplayContext<S>;
  readonly #options: ExploreOptions;

  constructor(context: PureReplayContext<S>, options: ExploreOptions) {
    this.#context = context;
    this.#options = options;
    this.#pairCountByNode = new Uint32Array(context.graph.nodeCount);
    this.#expansion = new Expansion(context, (step, result) => {
      const pair = this.#enqueue(context.graph.edgeTarget[step.edge]!, result, step);
      if (pair !== undefined) options.recording?.addStep(this.#currentPair, pair, step);
    });
  }

  *run(): Pausable<Exploration> {
    const context = this.#context;
    const growth = this.#growth;
    const { onProgress, pairsMax, recording, distinct } = this.#options;
    for (const { state, node } of context.compareInitial()) {
      const pair = this.#enqueue(node, state, undefined);
      if (pair !== undefined) recording?.addInitial(pair, node);
    }
    const row = new Int32Array(context.width).fill(-1);
    const { reportsAll } = context.log;
    const failedPairsMax =
      (context.graph.nodeCount + failedExtraPairsMax) * (reportsAll ? continuedPairsFactor : 1);
    let pairIndex = 0;
    let reason: string | undefined;
    for (; pairIndex < this.#nodes.length && !context.shouldStop; pairIndex += 1) {
      if (pairIndex > failedPairsMax && (distinct?.hasFailed ?? context.log.total > 0)) {
        if (reportsAll) reason = `the code has more than ${failedPairsMax} states`;
        break;
      }
      reason =
        pairIndex < pairsMax
          ? yield
          : `limit reached after exploring ${pairsMax} pairs of a model state and a code state`;
      if (reason !== undefined) break;
      this.#currentPair = pairIndex;
      const node = this.#nodes[pairIndex]!;
      const state = this.#states[pairIndex] as S;
      this.#states[pairIndex] = undefined;
      if (pairIndex % progressEvery === 0) onProgress?.(pairIndex, this.#nodes.length, growth.note);
      if (context.isLeaf(node)) continue;
      if (context.readRow(state, row, this.#location, node))
        this.#expansion.expand(state, node, this.#location);
    }
    onProgress?.(pairIndex, this.#nodes.length);
    const warning = this.#warning ?? this.#keyAudit.warning;
    if (this.#expansion.hasMetIgnoredStep) recording?.markInexact(ignoredStepReason);
    if (warning !== undefined) recording?.markInexact(warning);
    const unfinished = reason === undefined ? undefined : { reason, next: growth.advice };
    return { pairs: pairIndex, unfinished, warning };
  }

  readonly #location: LazyLocation = () =>
    this.#currentPair < 0
      ? {}
      : this.#context.locator.describeNode(
          this.#nodes[this.#currentPair]!,
          this.#pathTo(this.#currentPair),
        );

  #pathTo(pair: number): PathEdge[] {
    const path: PathEdge[] = [];
    for (let at = pair; at >= 0; at = this.#parents[at]!) {
      const step = this.#steps[at];
      if (step !== undefined) path.push(step);
    }
    return path.reverse();
  }

  /** Returns the number of the pair, unless it is beyond the limit or has no key. */
  #enqueue(node: number, state: S, step: PathEdge | undefined): number | undefined {
    if (this.#nodes.length > this.#options.pairsMax) return undefined;
    let key: string;
    try {
      key = `${node} ${stateKey(this.#context.binding, state)}`;
    } catch (error) {
      this.#context.reportException(new BindingCallError('key', error), undefined, this.#location);
      return undefined;
    }
    if (this.#context.binding.key !== undefined) this.#keyAudit.add(key, state);
    if (!this.#isNew(key, state)) return this.#pairByKey.get(key);
    const count = (this.#pairCountByNode[node]! += 1);
    this.#growth.add(node, count, state);
    this.#nodes.push(node);
    this.#states.push(state);
    this.#parents.push(step === undefined ? -1 : this.#currentPair);
    return this.#steps.push(step) - 1;
  }

  #isNew(key: string, state: S): boolean {
    if (!this.#pairByKey.has(key)) {
      this.#pairByKey.set(key, this.#nodes.length);
      if (this.#context.binding.key === undefined && hasPrivateFields(state))
        this.#extraByKey.set(key, 0);
      return true;
    }
    const extra = this.#extraByKey.get(key);
    if (extra === undefined) return false;
    if (extra >= extraPerKeyMax || this.#extraTotal >= extraTotalMax) {
      this.#warning = privateFieldsWarning;
      return false;
    }
    this.#extraByKey.set(key, extra + 1);
    this.#extraTotal += 1;
    return true;
  }
}
