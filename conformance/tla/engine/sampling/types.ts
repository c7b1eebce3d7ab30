// The inputs and results of the sampling search, and the data that its parts share.

import type { CompiledCode, CompiledSpec, ExceptUpdate, PropertyKind, State } from '../program.ts';
import type { OrderRules } from '../value/tlcOrder.ts';
import type { Value } from '../value/value.ts';

/** Plain data, which can be sent to a worker thread. */
export interface SamplingModel {
  readonly variables: readonly string[];
  /** The properties with a temporal part, which the search does not check. */
  readonly temporal: readonly string[];
  /** The serialized `CompiledModel`. */
  readonly code: Uint8Array;
}

export interface SamplingOptions {
  readonly seed: number;
  /** Searches with one seed and different streams are independent. The default is 0. */
  readonly stream?: number;
  readonly checkDeadlock: boolean;
  /** Receives each step within the constraints. An initial state has no predecessor. */
  readonly onStep?: (previous: State | undefined, state: State) => void;
  /** The limit on the estimated size of the paths that one attempt stores. The default is 64. */
  readonly archiveMb?: number;
}

export interface SampledStep {
  readonly state: State;
  /** The action that led to the state, as `Program.judge` names it. An initial state has none. */
  readonly label: { readonly action: string; readonly args: readonly Value[] } | undefined;
}

export type Failure =
  | { readonly kind: 'invariant' | 'initialProperty' | 'actionProperty'; readonly property: string }
  | { readonly kind: 'deadlock'; readonly property?: undefined }
  /** With `property`, that has no value on the last step. Otherwise, finding a further state fails. */
  | { readonly kind: 'error'; readonly error: Error; readonly property?: string };

export type SampledViolation = Failure & {
  /** Starts with an initial state. Empty if the initial predicate has no value. */
  readonly trace: readonly SampledStep[];
  /** The number of states in the trace before it was shrunk. */
  readonly originalLength: number;
};

export interface SamplingStatistics {
  /** Includes repeated steps, and one for the start of each walk. */
  readonly steps: number;
  /** The number of states in the longest path. It is 0 if no initial state was found. */
  readonly depth: number;
  readonly cells: number;
  /** Includes the actions that were never taken. An action that only stutters counts as taken. */
  readonly actions: readonly { readonly name: string; readonly steps: number }[];
  /** The number of steps on which a property, or the conjuncts that they affect, was evaluated. */
  readonly properties: readonly { readonly name: string; readonly evaluations: number }[];
  readonly skipped: number;
  readonly exceptUpdates: readonly ExceptUpdate[];
}

/** A conjunct of a property or a constraint. `reads` has a bit for each variable that it may read. */
export interface Conjunct {
  readonly id: string;
  readonly kind: Exclude<PropertyKind, 'assumptions' | 'postconditions'>;
  readonly name: string;
  readonly reads: number;
  /** The variables of its core: a formula that implies it, and is compiled to report reasons. */
  readonly inputs: number;
}

/** Each `id` is the name of a generated function. */
export interface CompiledModel extends CompiledCode, Pick<CompiledSpec, 'exceptSpans'> {
  readonly moves: readonly { readonly id: string; readonly name: string }[];
  readonly conjuncts: readonly Conjunct[];
  /** The names of the actions that the step check reports, by number. */
  readonly labels: readonly string[];
  readonly rules: OrderRules;
}

/** A state, with the path that led to it. */
export interface Step {
  readonly state: State;
  readonly parent: Step | undefined;
  /** The number of states in the path. */
  readonly depth: number;
  /** The index of the move, or -1 in an initial state. */
  readonly move: number;
  /** The value that each `\E`, `x' \in S` and disjunction of the move chose, outermost first. */
  readonly choices: readonly Value[];
  /** 1,024 for each step, plus a little for each large number chosen: a low ballot leaves more for later. */
  readonly cost: number;
  /** A bit for each variable that changed. */
  readonly changed: number;
  /** The process that took the step, if one did. */
  readonly actor: Value | undefined;
}

/** What is needed to repeat a step from another state. */
export type Label = Pick<Step, 'move' | 'choices' | 'actor'>;
