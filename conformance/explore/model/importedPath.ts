import type { GivenStep } from '../../value/stepText.ts';
import type { Path } from '../api.ts';

export type { GivenStep };

export interface ImportedPath extends Omit<Path, 'steps'> {
  /** Begins with the first state. */
  readonly steps: readonly GivenStep[];
}

export interface Scenario extends ImportedPath {
  readonly title: string;
  readonly description: string;
}

/** The result of checking a path against a spec. */
export interface PathVerdict {
  /** The number of leading states that the spec allows. */
  readonly allowed: number;
  /**
   * The invariants and action properties that fail in those states, and any deadlock or error after
   * the last one.
   */
  readonly violations: readonly string[];
}
