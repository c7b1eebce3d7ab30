/** Determines the work that `triad recover` has to do. The function is pure. */
import { withRuntimeGroups } from '../../node/status/nodeStatus.ts';
import type { NodeStatus } from '../../node/status/nodeStatus.ts';
import type { RegionConfig } from '../../region/regionConfig.ts';
import { findLostMembers } from './lostMembers.ts';
import type { LostMembers } from './lostMembers.ts';
import { planRecoveries } from './forcedRecoveryPlan.ts';
import type { RecoveryPlan, UnrecoverableGroup } from './forcedRecoveryPlan.ts';

/** Each group that cannot make progress by itself is in exactly one of these lists. */
export interface GroupsToRecover {
  /** Groups that have lost their majority and can be forced to continue. */
  readonly plans: readonly RecoveryPlan[];
  /**
   * Groups whose members may have lost the end of their logs, and cannot vote until they hear from
   * a member that is gone.
   */
  readonly waiting: readonly LostMembers[];
  /** Groups that cannot be recovered now. */
  readonly stuck: readonly UnrecoverableGroup[];
}

const deferredReason =
  'groups with a truncated log must be recovered first: run triad recover again afterwards';

/**
 * Plans no forced recovery while any group is `waiting`. If such a group has just split, some
 * members of its child may not be created until the parent serves again. Until then the child
 * appears to have lost its majority, although all its data is intact.
 */
export function findGroupsToRecover(
  config: RegionConfig,
  statuses: readonly (NodeStatus | undefined)[],
): GroupsToRecover {
  const region = withRuntimeGroups(config, statuses);
  const waiting = findLostMembers(region, statuses);
  const { possible: plans, stuck } = planRecoveries(region, statuses);
  if (waiting.length === 0) return { plans, waiting, stuck };
  const waitingGroups = new Set(waiting.map(({ group }) => group));
  const deferred = [...plans, ...stuck].filter(({ group }) => !waitingGroups.has(group));
  return {
    plans: [],
    waiting,
    stuck: deferred.map(({ group }) => ({ group, why: deferredReason })),
  };
}
