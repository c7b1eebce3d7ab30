// The interface that every check needs from a model: its initial states, and the successors of a
// state. `GraphSystem` answers from a stored state graph and needs no Java. `EngineSystem` evaluates
// the spec, is not limited by the bounds of a model, and can explain why a step is not allowed.

import type { ArgumentFilter, PartialState, State } from '../engine/entry/programs.ts';
import { EvaluationError, type Value } from '../engine/entry/values.ts';
import type { Conjunct } from '../value/conjunct.ts';

export type { Conjunct, PartialState, State };

/** An action, with filters for the arguments that are known. */
export interface Call {
  readonly action: string;
  /** Keyed by parameter. An omitted parameter takes any value, and an unknown name is ignored. */
  readonly args: ReadonlyMap<string, ArgumentFilter>;
}

export interface Transition {
  readonly action: string;
  /** In the order of the parameters. An argument that has no value is omitted. */
  readonly args: ReadonlyMap<string, Value>;
  readonly state: State;
}

export interface FalseConjunct extends Conjunct {
  /** The innermost false conjunct, if this one is a call or a universal quantifier. */
  readonly cause?: Conjunct;
}

/** The reason why a call has no step. */
export interface Explanation {
  /** The state in which the action comes closest to being enabled. */
  readonly state: State;
  /**
   * The conjuncts that fail after the evaluation has got furthest. There are several if they tie.
   */
  readonly conjuncts: readonly FalseConjunct[];
  /**
   * Set if an argument is at fault. `domain` is the set from which the action chooses it, if any.
   */
  readonly argument?: { readonly param: string; readonly domain: Value | undefined };
}

export interface TransitionSystem {
  readonly variables: readonly string[];
  /** The initial states that have the `knownValues` values. */
  initial(knownValues?: PartialState): readonly State[];
  /** The successors under a call or, without one, under all of Next. A state may repeat. */
  successors(state: State, call?: Call): readonly State[];
  /** The steps of a state, with their actions and arguments. */
  transitions(state: State): readonly Transition[];
}

/** An action cannot be evaluated in a state. This is an error in the spec, never a false guard. */
export class ActionError extends EvaluationError {}

/**
 * A failed `Assert` of the spec. Unlike other evaluation errors, it means that the run being
 * checked is rejected.
 */
export class FailedAssertion extends ActionError {
  constructor(
    message: string,
    readonly guard: Conjunct & { readonly action: string },
    readonly state: State,
  ) {
    super(message);
  }
}
