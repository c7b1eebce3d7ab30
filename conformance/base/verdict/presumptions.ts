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
  /** A saved failure that does not say whether it is a stop may have been repaired by one. */
  readonly mayRepairByStopping: boolean;
  /** A call that gives up on a part of its work, and leaves no sign of that, has lost it. */
  readonly isSilenceLoss: boolean;
  /** The order of a history's lines proves a violation, even if its times contradict that order. */
  readonly trustsLineOrder: boolean;
  /** A filter of Vitest that only excludes tests was written for their titles of 0.4.0. */
  readonly excludesByFormerTitles: boolean;
}

function acceptsSomeStop({ accept = {}, baseline }: GapPolicy): boolean {
  const acceptedIds = Object.keys(accept).map((key) => key.split(':', 1)[0]);
  const carriedIds = baseline?.gaps.map(({ id }) => id) ?? [];
  return [...acceptedIds, ...carriedIds].includes('undeclared-fault');
}

export function presumptionsOf(policy: GapPolicy = {}): Presumptions {
  const version = strictVersionOf(policy);
  switch (version) {
    case '0.3':
      return {
        mustRecover: false,
        mayRepairByStopping: false,
        isSilenceLoss: false,
        trustsLineOrder: true,
        excludesByFormerTitles: true,
      };
    case '0.4':
      return {
        mustRecover: true,
        mayRepairByStopping: false,
        isSilenceLoss: false,
        trustsLineOrder: true,
        excludesByFormerTitles: true,
      };
    default:
      return {
        mustRecover: false,
        // This keeps the passes of 0.5.0. Strictness fails a stop that is not among the accepted ones.
        mayRepairByStopping: version === '0.5' && acceptsSomeStop(policy),
        isSilenceLoss: true,
        trustsLineOrder: false,
        excludesByFormerTitles: false,
      };
  }
}
