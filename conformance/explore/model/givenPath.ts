import type { GivenStep } from '../../value/stepText.ts';
import type { Path } from '../api.ts';

export type { GivenStep };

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
