// Paths that the explorer reads from elsewhere, such as saved traces and counterexamples.

import type { ScheduleReport } from '../../../results/schemas/schedule.ts';
import type { GivenStep } from '../../../tla/value/stepText.ts';
import type { ExplorerPath } from '../api.ts';

export type { GivenStep };

export interface ImportedPath extends Omit<ExplorerPath, 'steps'> {
  /** The steps, of which the first gives the initial state. A step may be only partly known. */
  readonly steps: readonly GivenStep[];
  /** The interleaving of calls that led to the failure at the last step. */
  readonly schedule?: ScheduleReport | undefined;
  /** Set for the saved trace of a failure of code, which holds more than its steps. */
  readonly isOfCode?: boolean;
}

/** An imported path that the user can open from the page's menu. */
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
