/** What `triad recover` finds to do. Pure. */
import { withPlaced } from '../node/status/nodeStatus.ts';
import type { NodeStatus } from '../node/status/nodeStatus.ts';
import type { RegionConfig } from '../region/regionConfig.ts';
import { lostMembers } from './lostMembers.ts';
import type { LostMembers } from './lostMembers.ts';
import { recoveries } from './recovery.ts';
import type { Recovery, Stuck } from './recovery.ts';

/** Of each group that cannot go on by itself, one of the three. */
export interface ToRecover {
  readonly plans: readonly Recovery[];
  readonly waiting: readonly LostMembers[];
  readonly stuck: readonly Stuck[];
}

const notYet =
  'groups with a truncated log must be recovered first: run triad recover again afterwards';

/**
 * Nothing is forced while any group waits in doubt: a member of what has split from it may begin only once
 * that one serves, and until then it looks lost with all that it has.
 */
export function toRecover(
  config: RegionConfig,
  seen: readonly (NodeStatus | undefined)[],
): ToRecover {
  const region = withPlaced(config, seen);
  const waiting = lostMembers(region, seen);
  const { possible, stuck } = recoveries(region, seen);
  if (waiting.length === 0) return { plans: possible, waiting, stuck };
  const first = new Set(waiting.map(({ group }) => group));
  const later = [...possible, ...stuck].filter(({ group }) => !first.has(group));
  return { plans: [], waiting, stuck: later.map(({ group }) => ({ group, why: notYet })) };
}
