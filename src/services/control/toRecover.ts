/** Determines the work that `triad recover` has to do. The function is pure. */
import { withPlaced } from '../node/status/nodeStatus.ts';
import type { NodeStatus } from '../node/status/nodeStatus.ts';
import type { RegionConfig } from '../region/regionConfig.ts';
import { lostMembers } from './lostMembers.ts';
import type { LostMembers } from './lostMembers.ts';
import { recoveries } from './recovery.ts';
import type { Recovery, Stuck } from './recovery.ts';

/** Each group that cannot make progress by itself is in exactly one of these lists. */
export interface ToRecover {
  /** Groups that have lost their majority and can be forced to continue. */
  readonly plans: readonly Recovery[];
  /** Groups whose members are in doubt and are waiting for a lost member. */
  readonly waiting: readonly LostMembers[];
  /** Groups that cannot be recovered now. */
  readonly stuck: readonly Stuck[];
}

const notYet =
  'groups with a truncated log must be recovered first: run triad recover again afterwards';

/**
 * Plans no forced recovery while any group is waiting in doubt. A member of a child that split from
 * such a group may only be created once the parent serves, and until then the child looks lost,
 * with all its data.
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
