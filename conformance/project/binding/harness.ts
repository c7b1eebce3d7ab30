/**
 * Defines a harness, which runs a whole system, such as a simulated cluster, for `bisim verify`.
 * Unlike a binding, it is not compared with the model after every step. It only takes its schedule
 * from the model and has its own checks, so it suits systems that batch, retry or take steps on
 * their own.
 */
import type { Operation } from './operation.ts';
import type { TlaValue } from '../../tla/value/value.ts';

/** One step of a {@link ModelBehaviour}. */
export interface ModelStep<Value = TlaValue> {
  readonly action: string;
  readonly args: readonly Value[];
  /** The model's variables after the step. */
  readonly state: Readonly<Record<string, Value>>;
}

/**
 * A path through a model: a tour (one of the paths that together cover the state graph), or the
 * counterexample of a spec mutant. In the cache and between threads, each value is TLA+ text.
 */
export interface ModelBehaviour<Value = TlaValue> {
  readonly constants: Readonly<Record<string, Value>>;
  readonly initial: Readonly<Record<string, Value>>;
  readonly steps: readonly ModelStep<Value>[];
}

/** A step of a behaviour that the system did not take. */
export interface Deviation {
  /** Counted from 1. Step 0 is the initial state. */
  readonly step: number;
  readonly reason: string;
}

/** The outcome of one run of a {@link Harness}. */
export interface HarnessRun {
  /** Describes the check that failed. Absent if every check passed. */
  readonly failure?: string | undefined;
  /** The first step that the system did not take. Absent if it followed the whole behaviour. */
  readonly deviation?: Deviation | undefined;
  /** What the run covered, such as `{ restarts: 3 }`. Reports show the sums. */
  readonly counts: Readonly<Record<string, number>>;
  /** What the run left unchecked, such as `{ 'steps of a removed node': 2 }`. Each is a gap. */
  readonly skipped?: Readonly<Record<string, number>> | undefined;
  /**
   * The clients' operations on a key-value store that was empty at first. The run fails unless they
   * are linearizable, and the HTML report draws them.
   */
  readonly history?: readonly Operation[] | undefined;
  /** The unit of the times in `history`, such as `milliseconds`, for the axis of its timeline. */
  readonly timeUnit?: string | undefined;
  /**
   * The spec directory, relative to the config, under whose protocol reports count this run and its
   * history. A failure fails both protocols. Default: the directory of the harness.
   */
  readonly countsUnder?: string | undefined;
}

/**
 * How many runs one tier of `bisim verify` (fast or long) makes, besides one for each spec mutant.
 */
export interface HarnessBudget {
  /** The number of tours to follow for each replayed model. */
  readonly tours: number;
  /**
   * The number of runs, each with its own seed, in which the system follows its own schedule
   * instead of a model's behaviour.
   */
  readonly seeds: number;
}

/** Runs a whole system. The same arguments must give the same run. */
export interface Harness {
  /** Starts the system, steers it through the behaviour and checks it. */
  readonly follow?: (behaviour: ModelBehaviour, seed: number) => Promise<HarnessRun>;
  /** Starts the system and checks it under its own schedule. Seeds are consecutive. */
  readonly run?: (seed: number) => Promise<HarnessRun>;
  /**
   * Negative controls: runs with a deliberate fault, keyed by description. Each must report a
   * failure.
   */
  readonly controls: Readonly<Record<string, () => Promise<HarnessRun>>>;
  /**
   * Lets `bisim verify` divide the runs among threads, each of which loads the harness. Set it only
   * if runs share nothing, such as a port, a file or a database. Default: false.
   */
  readonly concurrent?: boolean;
  /**
   * The goals: keys of `counts` whose sum over all runs must be positive. If the runs miss one, the
   * result is inconclusive.
   */
  readonly required?: readonly string[];
  /**
   * The fraction of tours that the system must follow to their end, or the result is inconclusive.
   * Default: 1.
   */
  readonly followedMin?: number;
  /**
   * The part of `fast` that `bisim verify --tier first` runs if the spec directory has a model in
   * that tier: the first tours of those models, and the first seeds. `required` replaces the
   * harness's own list, which the remaining runs must meet. Both parts run the controls, and both
   * must meet `followedMin`. Default: one tour and one seed.
   */
  readonly first?: HarnessBudget & { readonly required?: readonly string[] };
  /** The budget of `bisim verify` in the default tier. */
  readonly fast: HarnessBudget;
  /** The budget of `bisim verify --tier long`. */
  readonly long: HarnessBudget;
}

/** Type-checks a harness, which its file exports as `harness` or by default. Returns its argument unchanged. */
export function defineHarness(harness: Harness): Harness {
  return harness;
}
