/**
 * Plans the forced recovery of groups that have permanently lost a majority of their members: which
 * replica a group continues from, and which node receives a second one. The functions are pure.
 *
 * Invariants:
 * - A group is left alone if a majority of its members respond.
 * - The recovery replaces only one lost member. The healer replaces the others once the group has a
 *   leader.
 */
import { compareBallots } from '../../protocol/replication/ballot.ts';
import type { GroupStatus, NodeStatus } from '../node/status/nodeStatus.ts';
import type { GroupConfig, NodeEntry, RegionConfig } from '../region/regionConfig.ts';
import { nodeOf } from '../region/replicaNames.ts';

export interface Recovery {
  readonly group: number;
  /** The node whose replica the group continues from. */
  readonly from: string;
  readonly replica: string;
  /** The last slot in that replica's log. Later slots are lost, unless the archive has them. */
  readonly slot: number;
  /** The last slot that the replica knows to be chosen. */
  readonly commit: number;
  /** The lost member that the new replica replaces. */
  readonly out: string;
  readonly to: NodeEntry;
  /** An outdated or damaged replica on that node, which is retired to make way for the copy. */
  readonly outdated?: Pick<GroupStatus, 'replica' | 'epoch'>;
  readonly epoch: number;
  readonly members: readonly string[];
  readonly storage: readonly string[];
  /** The nodes of the lost members. */
  readonly lost: readonly string[];
  /**
   * The lost nodes that do not respond. The other lost nodes are running, but no longer hold their
   * member's data.
   */
  readonly silent: readonly string[];
  /** The lost nodes, other than `to`, that still hold their member's damaged log. */
  readonly damaged: readonly string[];
}

/** A group that cannot be recovered, and the reason. */
export interface Stuck {
  readonly group: number;
  readonly why: string;
}

interface Here {
  readonly node: string;
  readonly status: GroupStatus;
}

type Place = Pick<Recovery, 'to' | 'outdated'>;

export const noCopy = 'no replica is reachable: restore it from the archive';

const isStuck = (plan: Recovery | Stuck): plan is Stuck => 'why' in plan;

/** Plans a recovery for each group that has lost its majority. */
export function recoveries(
  region: RegionConfig,
  seen: readonly (NodeStatus | undefined)[],
): { readonly possible: readonly Recovery[]; readonly stuck: readonly Stuck[] } {
  const plans = region.groups.flatMap((group) => recoveryOf(region, group, seen) ?? []);
  return {
    possible: plans.flatMap((plan) => (isStuck(plan) ? [] : [plan])),
    stuck: plans.filter(isStuck),
  };
}

function recoveryOf(
  region: RegionConfig,
  group: GroupConfig,
  seen: readonly (NodeStatus | undefined)[],
): Recovery | Stuck | undefined {
  const { number } = group;
  const here = seen.flatMap((each): Here[] => {
    const status = each?.groups.find((one) => one.group === number && one.epoch > 0);
    const isDamaged = each?.damaged?.includes(number) === true;
    return each === undefined || status === undefined || isDamaged
      ? []
      : [{ node: each.node, status }];
  });
  const [newest] = here.map(({ status }) => status).sort((a, b) => b.epoch - a.epoch);
  if (newest === undefined) return { group: number, why: noCopy };
  const { epoch, members, storage } = newest;
  const left = here.filter(({ status }) => {
    return status.epoch === epoch && members.includes(status.replica);
  });
  if (2 * left.length > members.length) return undefined;
  const best = bestOf(left.filter(({ status }) => storage.includes(status.replica)));
  if (best === undefined) return { group: number, why: whyNoSource(seen, newest) };
  const names = left.map(({ status }) => status.replica);
  const gone = members.filter((member) => !names.includes(member));
  const lost = gone.map((member) => nodeOf(group, member));
  const place = placeOf(region, seen, left, newest);
  if (place === undefined) {
    const next = `start ${lost.join(' and ')} with an empty folder, or another node`;
    return { group: number, why: `no other node can host a replica: ${next}` };
  }
  const out = gone.find((member) => nodeOf(group, member) === place.to.id) ?? gone[0]!;
  return {
    group: number,
    from: best.node,
    replica: best.status.replica,
    slot: best.status.log,
    commit: best.status.commit,
    out,
    ...place,
    epoch,
    members,
    storage,
    lost,
    silent: lost.filter((node) => !seen.some((each) => each?.node === node)),
    damaged: lost.filter((node) => {
      const status = seen.find((each) => each?.node === node);
      return node !== place.to.id && status?.remains?.includes(number) === true;
    }),
  };
}

/**
 * Explains why no storage member is in the newest epoch. One that is merely behind will learn the
 * epoch from the log replica.
 */
function whyNoSource(
  seen: readonly (NodeStatus | undefined)[],
  { group, storage }: GroupStatus,
): string {
  const behind = seen.find(
    (each) =>
      each?.damaged?.includes(group) !== true &&
      each?.groups.some((one) => one.group === group && storage.includes(one.replica)),
  );
  if (behind === undefined) return 'only a log replica survives: restore it from the archive';
  return (
    `${behind.node} has not yet learned the latest membership change: check that the surviving ` +
    'nodes have free space and reach each other, and try again. If that fails, restore it from the archive'
  );
}

/**
 * Chooses as an election does: the longest log among those of the latest leader, because a deposed
 * leader's log may be long with entries that were never chosen. If any replica does not report its
 * ballot, chooses the one with the highest commit index.
 */
function bestOf(copies: readonly Here[]): Here | undefined {
  const allTell = copies.every(({ status }) => status.logBallot !== undefined);
  const lead = (a: GroupStatus, b: GroupStatus): number =>
    allTell ? compareBallots(a.logBallot!, b.logBallot!) : a.commit - b.commit;
  return copies.toSorted(({ status: a }, { status: b }) => lead(b, a) || b.log - a.log)[0];
}

/**
 * Chooses a writable node that holds no surviving member. It prefers, in this order, a different
 * zone from the survivors', a storage node, and a node on which nothing has to be retired first.
 */
function placeOf(
  { nodes }: RegionConfig,
  seen: readonly (NodeStatus | undefined)[],
  left: readonly Here[],
  { group, epoch }: GroupStatus,
): Place | undefined {
  const survivors = nodes.filter(({ id }) => left.some(({ node }) => node === id));
  const places = nodes.flatMap((to): Place[] => {
    const status = seen.find((each) => each?.node === to.id);
    if (status?.mode !== 'up' || to.leaving === true || survivors.includes(to)) return [];
    const held = status.groups.find((each) => each.group === group && each.epoch > 0);
    if (held === undefined) return [{ to }];
    // A damaged replica of a later epoch may hold writes that the survivors lack.
    if (held.epoch > epoch) return [];
    return [{ to, outdated: { replica: held.replica, epoch: held.epoch } }];
  });
  const rank = ({ to, outdated }: Place): number =>
    (survivors.some(({ zone }) => zone === to.zone) ? 4 : 0) +
    (to.role === 'storage' ? 0 : 2) +
    (outdated === undefined ? 0 : 1);
  return places.toSorted((a, b) => rank(a) - rank(b))[0];
}
