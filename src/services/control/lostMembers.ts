/**
 * Finds groups that have a majority of their members but still cannot make progress, because some
 * members are in doubt and are waiting for a member that is gone (see src/protocol/doubt.ts).
 *
 * Invariants:
 * - A group that can elect a leader by itself is left alone.
 * - All surviving members continue together, so that none of their data is lost.
 */
import { mayGiveUp } from '../../protocol/doubt.ts';
import { isQuorum } from '../../protocol/replication/operators.ts';
import type { GroupStatus, NodeStatus } from '../node/status/nodeStatus.ts';
import type { GroupConfig, RegionConfig } from '../region/regionConfig.ts';
import { canBegin, nodeOf } from '../region/replicaNames.ts';
import type { Deed } from './healing.ts';

export interface LostMembers {
  readonly group: number;
  /** The missing members that the group is waiting for. */
  readonly members: readonly string[];
  /** The nodes of the missing members. */
  readonly lost: readonly string[];
  /**
   * The lost nodes that do not respond. The other lost nodes are running, but no longer hold their
   * member's data.
   */
  readonly silent: readonly string[];
  /** The nodes of the surviving members. */
  readonly left: readonly string[];
}

interface Here {
  readonly node: string;
  readonly status: GroupStatus;
  readonly isSure: boolean;
}

export function lostMembers(
  { groups }: RegionConfig,
  seen: readonly (NodeStatus | undefined)[],
): readonly LostMembers[] {
  const answering = seen.filter((each) => each !== undefined);
  return groups.flatMap((group) => lostOf(group, answering) ?? []);
}

function replicasOf(group: number, seen: readonly NodeStatus[]): Here[] {
  return seen.flatMap(({ node, groups, doubtful = [], overdue = [] }): Here[] => {
    const isMeant = (status: GroupStatus): boolean => status.group === group;
    const listed = groups.find(isMeant);
    const status = listed ?? overdue.find(isMeant);
    const isSure = listed !== undefined && !doubtful.includes(group);
    return status === undefined ? [] : [{ node, status, isSure }];
  });
}

function lostOf(group: GroupConfig, seen: readonly NodeStatus[]): LostMembers | undefined {
  const here = replicasOf(group.number, seen);
  const [newest] = here.map(({ status }) => status).sort((a, b) => b.epoch - a.epoch);
  if (newest === undefined || newest.epoch === 0) return undefined;
  const left = here.filter(({ status }) => newest.members.includes(status.replica));
  if (isQuorum(left.filter(({ isSure }) => isSure).length, newest.members.length)) return undefined;
  const absent = newest.members.filter((id) => left.every(({ status }) => status.replica !== id));
  const members = absent.filter(canBegin);
  if (members.length === 0 || !mayGiveUp(newest.members, absent)) return undefined;
  const lost = members.map((member) => nodeOf(group, member));
  const silent = lost.filter((node) => seen.every((each) => each.node !== node));
  return { group: group.number, members, lost, silent, left: left.map(({ node }) => node) };
}

/** The requests that make each surviving member continue without the lost ones. */
export function deedsOf({ group, members, silent, left }: LostMembers): readonly Deed[] {
  return left.map((node) => ({ node, group, op: { kind: 'without', members, lost: silent } }));
}
