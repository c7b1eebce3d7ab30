import type { Path, StateText } from '../api.ts';

/** A step of a counterexample, recording or scenario. Whatever it omits, the spec chooses. */
export interface GivenStep {
  readonly action?: string | undefined;
  /** Matched by name. */
  readonly args?: readonly { readonly name: string; readonly value: string }[] | undefined;
  readonly state?: StateText | undefined;
  /** Describes a first state that need not be an initial state. */
  readonly label?: string | undefined;
  /** Shown at this step, in addition to what the explorer finds. */
  readonly problem?: string | undefined;
}

export interface GivenPath extends Omit<Path, 'steps'> {
  /** Begins with the first state. */
  readonly steps: readonly GivenStep[];
}

export interface Scenario extends GivenPath {
  readonly title: string;
  readonly description: string;
}

/** What a spec says about a path. */
export interface PathVerdict {
  /** How many of its states, from the first, the spec allows. */
  readonly allowed: number;
  /** The invariants and action properties that fail in them, and a deadlock or error at their end. */
  readonly violations: readonly string[];
}
