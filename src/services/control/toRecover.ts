/** Determines the work that `triad recover` has to do. The function is pure. */
import { withRuntimeGroups } from '../node/status/nodeStatus.ts';
import type { NodeStatus } from '../node/status/nodeStatus.ts';
import type { RegionConfig } from '../region/regionConfig.ts';
import { findLostMembers } from './lostMembers.ts';
import type { LostMembers } from './lostMembers.ts';
import { planRecoveries } from './recovery.ts';
import type { RecoveryPlan, UnrecoverableGroup } from './recovery.ts';

/** Each group that cannot make progress by itself is in exactly one of these lists. */
export interface GroupsToRecover {
  /** Groups that have lost their majority and can be forced to continue. */
  readonly plans: readonly RecoveryPlan[];
  /** Groups whose members are in doubt and are waiting for a lost member. */
  readonly waiting: readonly LostMembers[];
  /** Groups that cannot be recovered now. */
  readonly stuck: readonly UnrecoverableGroup[];
}

const deferredReason =
  'groups with a truncated log must be recovered first: run triad recover again afterwards';

/**
 * Plans no forced recovery while any group is waiting in doubt. A member of a child that split from
 * such a group may only be created once the parent serves, and until then the child looks lost,
 * with all its data.
 */
export function findGroupsToRecover(
  config: RegionConfig,
  statuses: readonly (NodeStatus | undefined)[],
): GroupsToRecover {
  const region = withRuntimeGroups(config, statuses);
  const waiting = findLostMembers(region, statuses);
  const { possible, stuck } = planRecoveries(region, statuses);
  if (waiting.length === 0) return { plans: possible, waiting, stuck };
  const waitingGroups = new Set(waiting.map(({ group }) => group));
  const deferred = [...possible, ...stuck].filter(({ group }) => !waitingGroups.has(group));
  return {
    plans: [],
    waiting,
    stuck: deferred.map(({ group }) => ({ group, why: deferredReason })),
  };
}
