// Lets a search find successors and evaluate properties through the memo. The memo only ever reports
// that an evaluation has succeeded: the search repeats one that fails with the plain program, which
// decides the outcome.
//
// Invariants:
// - The successors, their order and the values of properties are the plain program's.
// - The memo is discarded and started again when it outgrows its limit.

import type { Int32List } from '../../../base/collections/int32List.ts';
import { LimitReached } from '../errors.ts';
import type { FlatStep } from '../flat/flatStep.ts';
import { Misfit } from '../flat/shape.ts';
import type { CompiledCode, CompiledFunctions } from '../program.ts';
import { missingRecord } from '../search/recordTable.ts';
import type { Value } from '../value/value.ts';
import type { TreePolicy } from './decisionTrees.ts';
import { Memo } from './memo.ts';

export interface MemoizedCode extends CompiledCode {
  readonly siteCount: number;
}

export interface MemoizedFunctions {
  readonly functions: CompiledFunctions;
  readonly siteCount: number;
}

/** These rules affect only the speed, never a result. */
export interface MemoPolicy {
  /**
   * The plain program finds this many states, so that a short search pays nothing for the memo.
   * They are then the samples for the shapes of the variables.
   */
  readonly warmUpStates: number;
  /** A slot with this many values is wide. So is a set with this many samples. */
  readonly wideMin: number;
  /** Each thread's memo starts again when its estimated size exceeds this. */
  readonly bytesMax: number;
  /** The memo is given up after this many failed evaluations. */
  readonly failuresMax: number;
  readonly trees: TreePolicy;
}

export const defaultMemoPolicy: MemoPolicy = {
  warmUpStates: 1_000,
  wideMin: 32,
  bytesMax: 96 * 2 ** 20,
  failuresMax: 100,
  trees: {
    missesPerReview: 1_000,
    visitsToKeepWhole: 20,
    visitsToKeepTree: 2,
    firstPause: 20_000,
  },
};

export interface MemoStatistics {
  /** The states whose successors the memo has found. */
  states: number;
  /** How often the spec's code has run for want of a path in a tree. */
  misses: number;
  failures: number;
  /** How often the memo has been discarded for its size, or because slots have become wide. */
  restarts: number;
  /** How often the search has started again, because a variable did not fit its shape. */
  misfits: number;
}

export const createMemoStatistics = (): MemoStatistics => ({
  states: 0,
  misses: 0,
  failures: 0,
  restarts: 0,
  misfits: 0,
});

/** The kinds of properties that a search evaluates on successors. */
export const memoizedKinds = ['invariants', 'steps', 'constraints', 'stepConstraints'] as const;

/** The result of `test` if the plain program must decide. */
export const undecided = -1;

type Atoms = readonly { readonly holds: () => boolean }[];

const statesPerReview = 64;
/** The trees keep only 32 bits of the step's clock, which must not repeat. */
const ticksMax = 2 ** 31;
/** Trees are rebuilt for newly wide slots only after this many misses, which double each time. */
const firstMissesToRebuild = 2_000;

export class SearchMemo {
  readonly #step: FlatStep;
  readonly #functions: CompiledFunctions;
  readonly #siteCount: number;
  readonly #policy: MemoPolicy;
  readonly #statistics: MemoStatistics;
  readonly #predicates: (() => unknown)[] = [];
  #atoms: Atoms | undefined;
  #roots: number[] = [];
  #nextRoot = 0;
  /** Undefined until it is needed. A failure may be a stack overflow, so it discards the memo too. */
  #memo: Memo | undefined;
  #stateCount = 0;
  #startedAt = 0;
  #wideCount = 0;
  #missesToRebuild = firstMissesToRebuild;
  #countedMisses = 0;

  constructor(
    step: FlatStep,
    { functions, siteCount }: MemoizedFunctions,
    policy: MemoPolicy,
    statistics: MemoStatistics,
  ) {
    this.#step = step;
    this.#functions = functions;
    this.#siteCount = siteCount;
    this.#policy = policy;
    this.#statistics = statistics;
  }

  /** Returns the number by which `test` evaluates a property. Call this before `findSuccessors`. */
  addProperty(kind: (typeof memoizedKinds)[number], index: number): number {
    return this.#predicates.push(this.#functions[`${kind}${index}`]!) - 1;
  }

  /** Like `addProperty`, for an atom of the temporal formulas. */
  addAtom(index: number): number {
    const holds = (): boolean => {
      this.#atoms ??= (this.#functions['temporal']!() as { atoms: Atoms }).atoms;
      return this.#atoms[index]!.holds();
    };
    return this.#predicates.push(holds) - 1;
  }

  /** Returns `Successors.found` for the current state, or undefined if the plain program must expand it. */
  findSuccessors(): Int32List | undefined {
    const statistics = this.#statistics;
    const memo = this.#memoForState();
    if (memo === undefined) return undefined;
    const { misses } = memo.projections.trees;
    try {
      memo.successors.find(this.#nextRoot);
    } catch (error) {
      memo.hasNextState = false;
      this.#countFailure(error);
      return undefined;
    }
    // Actions and their probes reset the compiled code's next state.
    if (!memo.hasNextState || memo.projections.trees.misses !== misses)
      this.#functions['useNextState']!();
    statistics.states++;
    return memo.successors.found;
  }

  /** Takes the place of `findSuccessors` if the steps are known. Returns whether the memo is in use. */
  beginState(): boolean {
    const memo = this.#memoForState();
    if (memo?.hasNextState === false) this.#functions['useNextState']!();
    return memo !== undefined;
  }

  /** After `findSuccessors`, evaluates a predicate on the present step: 0, 1 or `undecided`. */
  test(predicate: number): number {
    if (this.#memo === undefined) return undecided;
    try {
      return this.#memo.projections.trees.resultOf(this.#roots[predicate]!);
    } catch (error) {
      this.#countFailure(error);
      return undecided;
    }
  }

  /** After `findSuccessors`, evaluates the VIEW of the next state, unless the plain program must. */
  view(): Value | undefined {
    try {
      return this.#memo && (this.#functions['view']!() as Value);
    } catch (error) {
      this.#countFailure(error);
      return undefined;
    }
  }

  #memoForState(): Memo | undefined {
    if (this.#statistics.failures > this.#policy.failuresMax) return undefined;
    if (this.#stateCount++ % statesPerReview === 0) this.#review();
    return (this.#memo ??= this.#start());
  }

  #wideLeaves(): boolean[] {
    const { layout } = this.#step;
    return Array.from(
      { length: layout.leafCount },
      (_, slot) => layout.codeCount(slot) >= this.#policy.wideMin,
    );
  }

  #review(): void {
    const memo = this.#memo;
    if (memo === undefined) return;
    const { misses } = memo.projections.trees;
    this.#statistics.misses += misses - this.#countedMisses;
    const hasMissed = misses > this.#countedMisses;
    this.#countedMisses = misses;
    const hasNewWideLeaves =
      hasMissed &&
      misses > this.#missesToRebuild &&
      this.#wideLeaves().filter(Boolean).length > this.#wideCount;
    const isOld = this.#step.clock - this.#startedAt > ticksMax;
    if (!hasNewWideLeaves && !isOld && memo.bytes <= this.#policy.bytesMax) return;
    if (hasNewWideLeaves) this.#missesToRebuild *= 2;
    this.#statistics.restarts++;
    this.#memo = undefined;
  }

  #start(): Memo {
    const functions = this.#functions;
    const isWide = this.#wideLeaves();
    const memo = new Memo(this.#step, {
      siteCount: this.#siteCount,
      trees: this.#policy.trees,
      isWide,
      unassign: functions['unassign']!,
    });
    const { trees } = memo.projections;
    functions['useMemo']!(memo);
    this.#wideCount = isWide.filter(Boolean).length;
    this.#countedMisses = 0;
    this.#startedAt = this.#step.clock;
    this.#nextRoot = trees.addRoot(memo.successors.planner(functions['step']!));
    this.#roots = this.#predicates.map((holds) => trees.addRoot(() => Number(holds())));
    return memo;
  }

  #countFailure(error: unknown): void {
    if (error instanceof LimitReached || error instanceof Misfit) throw error;
    if (error === missingRecord) throw missingRecord;
    this.#memo = undefined;
    this.#statistics.failures++;
  }
}
