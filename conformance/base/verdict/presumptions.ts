/**
 * What a check presumes where the user has declared nothing, and releases have presumed differently.
 * The project's version of strictness chooses the release, and without one the latest stands.
 *
 * A result that was plainly wrong is corrected for every version, and has no field here.
 */
import { strictVersionOf, type GapPolicy } from './gapPolicy.ts';

export interface Presumptions {
  /** Code must serve again after a fault. */
  readonly mustRecover: boolean;
  /** A call that gives up on a part of its work, and leaves no sign of that, has lost it. */
  readonly isSilenceLoss: boolean;
  /** The order of a history's lines proves a violation, even if its times contradict that order. */
  readonly trustsLineOrder: boolean;
  /** A filter of Vitest that only excludes tests was written for their titles of 0.4.0. */
  readonly excludesByFormerTitles: boolean;
}

export function presumptionsOf(policy: GapPolicy = {}): Presumptions {
  switch (strictVersionOf(policy)) {
    case '0.3':
      return {
        mustRecover: false,
        isSilenceLoss: false,
        trustsLineOrder: true,
        excludesByFormerTitles: true,
      };
    case '0.4':
      return {
        mustRecover: true,
        isSilenceLoss: false,
        trustsLineOrder: true,
        excludesByFormerTitles: true,
      };
    default:
      return {
        mustRecover: false,
        isSilenceLoss: true,
        trustsLineOrder: false,
        excludesByFormerTitles: false,
      };
  }
}
