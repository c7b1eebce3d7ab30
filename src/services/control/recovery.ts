/**
 * What becomes of groups that have lost most of their members for good: which copy a group goes on from,
 * and where it gets another one. Pure. What must hold: a group that most members of answer is left alone;
 * one of the lost members is replaced, and the healer replaces the others once there is a leader.
 */
import { compareBallots } from '../../protocol/replication/ballot.ts';
import type { GroupStatus, NodeStatus } from '../node/status/nodeStatus.ts';
import type { GroupConfig, NodeEntry, RegionConfig } from '../region/regionConfig.ts';
import { nodeOf } from '../region/replicaNames.ts';

export interface Recovery {
  readonly group: number;
  /** The node whose copy the group goes on from. */
  readonly from: string;
  readonly replica: string;
  /** What is there: nothing later is, unless the archive has it. */
  readonly slot: number;
  /** Of that, what it knows to be chosen. */
  readonly commit: number;
  /** The member whose place another replica takes. */
  readonly out: string;
  readonly to: NodeEntry;
  /** An outdated or damaged replica on that node, which is retired to make way for the copy. */
  readonly outdated?: Pick<GroupStatus, 'replica' | 'epoch'>;
  readonly epoch: number;
  readonly members: readonly string[];
  readonly storage: readonly string[];
  /** The nodes of the lost members. */
  readonly lost: readonly string[];
  /** Those of them that do not answer: the others have other data already. */
  readonly silent: readonly string[];
  /** Those of them that still hold the member's damaged log, other than `to`. */
  readonly damaged: readonly string[];
}

/** Nothing can be done of a group, and why. */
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

/** What is to be done of each group that has lost its majority. */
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

/** No storage member is in the newest epoch. One that is behind will learn it from the log replica. */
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
 * As in an election, the log of the latest leader, and the longest of those: a deposed leader's may be
 * long with what nobody has chosen. Where any does not tell its ballot, the one that knows most to be chosen.
 */
function bestOf(copies: readonly Here[]): Here | undefined {
  const allTell = copies.every(({ status }) => status.logBallot !== undefined);
  const lead = (a: GroupStatus, b: GroupStatus): number =>
    allTell ? compareBallots(a.logBallot!, b.logBallot!) : a.commit - b.commit;
  return copies.toSorted(({ status: a }, { status: b }) => lead(b, a) || b.log - a.log)[0];
}

/**
 * A writable node that holds no surviving member. Preferred, in this order: another zone than the survivors', a
 * storage node, and a node on which nothing has to be retired first.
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
