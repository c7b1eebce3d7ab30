// The options and results of the engine's search.

import type { MemoPolicy, MemoStatistics } from '../memo/searchMemo.ts';
import type { NextAction, State } from '../program.ts';
import type { LabelledGraph } from '../temporal/labelledGraph.ts';
import type { TemporalVerdict } from '../temporal/temporalCheck.ts';
import type { Value } from '../value/value.ts';
import type { FoundStates } from '../variableProfile.ts';
import type { FlatStep } from '../flat/flatStep.ts';

export interface ActionCounts extends NextAction {
  readonly generated: number;
  /** The number of states that this action was the first to reach. */
  readonly distinct: number;
}

export interface SearchCounts {
  readonly distinct: number;
  readonly generated: number;
  readonly depth: number;
  /** The number of distinct initial states. */
  readonly initial: number;
  readonly initialGenerated: number;
  /** The number of states whose expansion has not begun. */
  readonly queue: number;
  /** Includes the actions that were never taken. */
  readonly actions: readonly ActionCounts[];
}

export interface WorkerUsage {
  /** The number of threads that expanded states. */
  readonly count: number;
  /** The number of states that the other threads expanded. */
  readonly delegated: number;
  /** Why the search could not use the requested threads. A short search simply needs none. */
  readonly note?: string;
}

export interface EngineSearchResult extends SearchCounts {
  readonly verdict: 'ok' | 'deadlock' | 'violated';
  /** The violated property. */
  readonly property?: string;
  /**
   * Set if a different violation exists at the same depth, so that it is unknown which one TLC
   * finds first.
   */
  readonly isOneOfSeveral?: boolean;
  /**
   * Set if temporal properties were checked, which happens only if the model is safe. With a
   * violation, the verdict is `violated`, and `trace` has the states of the lasso.
   */
  readonly temporal?: TemporalVerdict;
  readonly workers: WorkerUsage;
  /**
   * The counterexample: the states from an initial state to the violation. Empty if there is none.
   */
  readonly trace: readonly (readonly Value[])[];
}

export interface ReachedStates {
  readonly size: number;
  /** States are numbered in the order in which they were found. */
  read(index: number, target: Value[]): void;
  /**
   * Returns a test of whether a state is the first that it is given with its values of these
   * variables, a bit mask. The test may also pass a later one. It is much faster than `read`.
   */
  createProjectionFilter?(variables: number): (index: number) => boolean;
}

export interface StoredStep {
  readonly action: number;
  /** The index of the stored state that stands for the successor, or -1. */
  readonly target: number;
}

/** What a search has stored so far. It may be read whenever the search yields, and after its end. */
export interface StoredSearch extends Required<ReachedStates> {
  readonly variables: readonly string[];
  /** The successors of this many states have been stored. */
  readonly expanded: number;
  read(index: number, target?: Value[]): State;
  counts(): SearchCounts;
  /** The states that were first reached from `parent` begin here, and end where those of the next begin. */
  firstChildOf(parent: number): number;
  /** By action: the first state in which the search took it, and some later ones. */
  actionSources(): readonly (readonly number[])[];
  /** The steps that the plain program takes, whatever the search took. */
  stepsFrom(index: number): StoredStep[];
  /** The steps with the values of the temporal atoms. Undefined without temporal properties. */
  labelledGraph(): LabelledGraph | undefined;
  /** The fraction of its memory limit that the search uses. */
  memoryShare(): number;
}

export interface ExploreOptions {
  readonly checkDeadlock: boolean;
  /** Also checks the temporal properties. The program must have been loaded `withTemporal`. */
  readonly checksTemporal?: boolean;
  /** The most threads to use, including this one. The default is 1. */
  readonly workers?: number | 'auto';
  /**
   * For tests: starts the workers at once, and waits for them to finish batches of this many states,
   * so that they take part in the smallest search.
   */
  readonly fixedBatchSize?: number;
  /** For tests: replaces the rules for the use of the memo. */
  readonly memoPolicy?: MemoPolicy;
  /** Called once with the statistics of this thread's memo, which the search keeps up to date. */
  readonly onMemo?: (statistics: Readonly<MemoStatistics>) => void;
  /** The limit on the memory that the search adds to the process, in all threads. */
  readonly memoryMb?: number;
  /** After a violation, continues through the current level to look for a different one. */
  readonly finishesLevel?: boolean;
  /** Called once with the states found, which the search keeps up to date. */
  readonly onStart?: (states: StoredSearch) => void;
  /** Called with all states once they are known to be safe, before temporal properties are decided. */
  readonly onComplete?: (states: ReachedStates) => void;
  /** Called with the states found so far, if `exploreYielding` reaches a limit or is aborted. */
  readonly onStop?: (states: FoundStates) => void;
  /**
   * Called often with the number of distinct states found, and the depth up
   * to which all states have been found. If it throws, the search ends with that error.
   */
  readonly onProgress?: (distinct: number, depth: number, counts: () => SearchCounts) => void;
  /**
   * Called for each initial state and each step within the constraints, with the number of states
   * on the path so far. The arrays are reused. If it throws, the search ends with that error.
   */
  readonly onStep?: (previous: State | undefined, state: State, depth: number) => void;
  /** Unlike `onStep`, this keeps the memo. The search uses one thread. */
  readonly edges?: EdgeListener | undefined;
}

/** Receives each step within the constraints, with the indexes of its states. */
export interface EdgeListener {
  /** Called before each pass. A search may start again, and then repeats its steps. */
  start(): void;
  /** Returns false to end the search, with a trace to this step. */
  add(from: number, to: number, step: FlatStep): boolean | void;
}
