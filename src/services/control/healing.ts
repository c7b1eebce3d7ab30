/**
 * Plans the requests that restore every group's membership, given the nodes' statuses. A failed
 * replica is first replaced by a log replica, which is in turn replaced by a storage replica once a
 * node can host one. The planner is pure: it remembers nothing from one pass to the next.
 *
 * Invariants:
 * - One member is replaced at a time, by a replica that has the log, and only in the epoch that was
 *   observed. Two healers that are unaware of each other are therefore safe.
 * - Only this planner discards a replica that was found to be damaged, and only while a majority of
 *   the others are intact; see src/protocol/repair.ts.
 * - No replacement gives one zone a quorum. If every free node would do so, the group continues
 *   without the member.
 */
import { keepsSpread, spread } from '../../protocol/membership/zones.ts';
import { giveUp, init } from '../../protocol/repair.ts';
import type { GroupConfig, NodeEntry, RegionConfig } from '../region/regionConfig.ts';
import type { GroupStatus, NodeStatus } from '../node/status/nodeStatus.ts';
import { zoneOfNode } from '../region/nodeZones.ts';
import { nodeOf } from '../region/replicaNames.ts';
import { returnMs } from '../replica/copying/absence.ts';
import type { Change } from '../requests/requestCodec.ts';
import { moves } from './moves.ts';
import type { Move, Placed } from './moves.ts';
import { confirmedMembers, hasUsableItems, sharesHistory } from './resumption.ts';

/** A change to a group, and the node to send it to. */
export interface Deed {
  readonly node: string;
  readonly group: number;
  readonly op: Change;
}

export interface SeenNode {
  /** Undefined if the node does not respond. */
  readonly status: NodeStatus | undefined;
  /** How long ago the node last responded. */
  readonly downMs: number;
}

/**
 * A new member copies the log before it is proposed. It may lag by at most this many slots, which
 * it receives later.
 */
export const lagMax = 8_192;

/**
 * Whether a pending replica has caught up enough to be proposed. A small lag alone is not enough,
 * because a short log says nothing about how much data the group holds. A replica that is copying
 * items reports no slots until it has all the items, and one that lacks slots that the leader has
 * truncated has yet to copy the items.
 */
function isNear({ copied }: GroupStatus, { base, commit }: GroupStatus): boolean {
  return copied >= Math.max(1, base, commit / 2, commit - lagMax);
}

/**
 * Whether the node can persist new promises. A quarantined log, which is damaged in some groups,
 * still accepts records for all groups.
 */
const writes = (status: NodeStatus | undefined): status is NodeStatus =>
  status?.mode === 'up' || status?.mode === 'quarantined';

/**
 * Whether only the reserve is left on the node's disk, in which case the node refuses to start a
 * copy.
 */
const isLow = (status: NodeStatus | undefined): boolean => status?.terms?.isLow === true;

interface Here {
  readonly node: string;
  readonly status: GroupStatus;
}

/**
 * A replica that may have to be retired. The damaged remains of a replica have an empty name and
 * epoch 0.
 */
interface Retiring {
  readonly node: string;
  readonly status: Pick<GroupStatus, 'replica' | 'epoch'>;
}

/** A member to remove, and the node that will host its replacement. */
interface Replacement {
  readonly out: string;
  readonly target: NodeEntry;
}

export class Healing {
  readonly #region: RegionConfig;
  readonly #seen: ReadonlyMap<string, SeenNode>;
  readonly #afterMs: number;
  readonly #zoneOf: (node: string) => string;
  readonly #replicas = new Map<number, Here[]>();
  /**
   * By group, the damaged remains and the replicas that have been in doubt for too long. They do
   * not count as replicas of the group.
   */
  readonly #remains = new Map<number, Retiring[]>();
  #whole = true;

  /**
   * Whether every group has a serving leader and its full membership. Only meaningful after
   * planning.
   */
  get whole(): boolean {
    return this.#whole;
  }

  constructor(region: RegionConfig, seen: ReadonlyMap<string, SeenNode>, afterMs: number) {
    this.#region = region;
    this.#seen = seen;
    this.#afterMs = afterMs;
    this.#zoneOf = zoneOfNode(region.nodes);
    for (const [node, { status }] of seen) {
      for (const each of status?.groups ?? []) {
        const here = { node, status: each };
        const others = this.#replicas.get(each.group);
        if (others === undefined) this.#replicas.set(each.group, [here]);
        else others.push(here);
      }
      // A replica may stay in doubt and then need replacing. No process start or exit would signal
      // that, so the healer must keep polling.
      this.#whole &&= (status?.doubtful?.length ?? 0) === 0;
      const nameless = status?.remains?.map((group) => ({ group, replica: '', epoch: 0 })) ?? [];
      for (const each of [...nameless, ...(status?.overdue ?? [])]) {
        const others = this.#remains.get(each.group) ?? [];
        this.#remains.set(each.group, [...others, { node, status: each }]);
      }
    }
  }

  /** Returns the requests to send. `written` holds write units per second, by group number. */
  deeds(written?: ReadonlyMap<number, number>): readonly Deed[] {
    const { nodes, groups, nodeWrites } = this.#region;
    const placed = groups.map((group): Placed => {
      const all = this.#replicas.get(group.number) ?? [];
      return {
        number: group.number,
        nodes: this.#nodesOf(group),
        writes: written?.get(group.number),
        copying: all.filter(({ status }) => status.epoch === 0).map(({ node }) => node),
        isStuck: !all.some(({ status }) => this.#leadsWhole(group, status)),
      };
    });
    const takes = ({ id }: NodeEntry, kept: readonly string[]): boolean => {
      const status = this.#seen.get(id)?.status;
      return writes(status) && !isLow(status) && this.#isKnown(id, kept);
    };
    const planned = moves(nodes, placed, takes, nodeWrites);
    return groups.flatMap((group) => this.#deedsOf(group, planned.get(group.number)));
  }

  #leadsWhole(group: GroupConfig, { serving, members, storage }: GroupStatus): boolean {
    if (!serving || storage.length < members.length) return false;
    return !members.some((member) => this.#isFailed(group, member));
  }

  /** The nodes of a group's members, in the newest epoch that any replica reports. */
  #nodesOf(group: GroupConfig): readonly string[] {
    const all = this.#replicas.get(group.number) ?? [];
    const [newest] = all.map(({ status }) => status).sort((a, b) => b.epoch - a.epoch);
    if (newest === undefined || newest.epoch === 0) return group.members.map(({ node }) => node);
    return newest.members.map((member) => nodeOf(group, member));
  }

  /**
   * Whether the nodes in `to` have `node` in their config. A node that has not been restarted since
   * `node` was added cannot communicate with it.
   */
  #isKnown(node: string, to: readonly string[]): boolean {
    return to.every((other) => {
      return this.#seen.get(other)?.status?.terms?.nodes?.includes(node) !== false;
    });
  }

  /** Plans the requests for one group. Without a serving leader, the group cannot be changed. */
  #deedsOf(group: GroupConfig, move: Move | undefined): readonly Deed[] {
    const all = this.#replicas.get(group.number) ?? [];
    const leader = all
      .filter(({ status }) => status.serving)
      .sort((a, b) => b.status.epoch - a.status.epoch)[0];
    this.#whole &&= leader !== undefined;
    if (leader === undefined) return [];
    const { members, storage, epoch } = leader.status;
    const damaged = this.#givenUp(group, leader.status, all);
    const down = members.filter((member) => this.#isFailed(group, member));
    const failed = down.length > 0 ? down : this.#replaceable(group, leader.status, damaged);
    const logs = members.filter((member) => !storage.includes(member) && !failed.includes(member));
    const moved = members.find((member) => nodeOf(group, member) === move?.from);
    const isWhole = failed.length + logs.length === 0 && moved === undefined;
    this.#whole &&= isWhole;
    const replacement =
      failed.length + logs.length > 0
        ? this.#replacement(group, leader.status, failed, logs)
        : move && moved !== undefined
          ? { out: moved, target: move.to }
          : undefined;
    // Spare the remains on a member's node: they may be the only record of that member's promises.
    const remains = (this.#remains.get(group.number) ?? []).filter(({ node }) => {
      return !members.some((member) => nodeOf(group, member) === node);
    });
    const waiting = all.find(({ node }) => node === replacement?.target.id);
    const isResumed = waiting !== undefined && this.#mayResume(group, leader.status, waiting);
    const retired = [...all, ...remains].filter(({ node, status }) => {
      if (members.includes(status.replica) || (isResumed && status === waiting.status))
        return false;
      if (status.epoch > 0) return status.epoch <= epoch;
      // Spare a pending storage replica until the group is healthy. If another member fails and
      // returns meanwhile, the items that it has copied are needed afterwards.
      return node !== replacement?.target.id && (isWhole || this.#roleOf(node) !== 'storage');
    });
    // A node that cannot write keeps its replica, and is asked to retire it once it can write
    // again.
    const ending = retired.filter(({ node }) => writes(this.#seen.get(node)?.status));
    const ended = [...ending, ...(failed.length === 0 ? damaged : [])].map(
      ({ node, status: { replica, epoch: seen } }): Deed => {
        return { node, group: group.number, op: { kind: 'retire', replica, epoch: seen } };
      },
    );
    if (replacement === undefined) return ended;
    const { out, target } = replacement;
    const next = isResumed
      ? this.#resume(leader, waiting)
      : this.#next(group, leader, out, target, waiting?.status);
    return next === undefined ? ended : [...ended, next];
  }

  /**
   * Chooses the member to replace, starting with failed members. A node that is in the wrong zone
   * for one member may suit another.
   */
  #replacement(
    group: GroupConfig,
    leader: GroupStatus,
    failed: readonly string[],
    logs: readonly string[],
  ): Replacement | undefined {
    for (const out of [...failed, ...logs]) {
      const target = this.#target(group, leader, out, failed.includes(out));
      if (target === undefined) continue;
      if (failed.includes(out) || !this.#awaitsReturn(group, leader, out, target))
        return { out, target };
    }
    return undefined;
  }

  /**
   * Whether to postpone a full copy. While a log replica substitutes for a member, writes are as
   * durable as usual. It is therefore worth waiting for a node that may only be restarting, may
   * still have the items, and could replace the log replica.
   */
  #awaitsReturn(group: GroupConfig, leader: GroupStatus, out: string, target: NodeEntry): boolean {
    if (target.role === 'log' || this.#hasHeadStart(group, leader, target.id)) return false;
    const held = leader.members.map((member) => nodeOf(group, member));
    const kept = held.filter((node) => node !== nodeOf(group, out));
    if (!spread(held, this.#zoneOf) && spread([...kept, target.id], this.#zoneOf)) return false;
    return this.#region.nodes.some(({ id, role, leaving }) => {
      const { status, downMs = Infinity } = this.#seen.get(id) ?? {};
      if (status !== undefined || downMs >= returnMs || held.includes(id)) return false;
      return (
        role === 'storage' && leaving !== true && keepsSpread(held, [...kept, id], this.#zoneOf)
      );
    });
  }

  /**
   * Whether a node is already copying the group, or can resume from a replica that was removed from
   * it.
   */
  #hasHeadStart(group: GroupConfig, leader: GroupStatus, node: string): boolean {
    const here = this.#replicas.get(group.number)?.find((each) => each.node === node);
    return here !== undefined && (here.status.epoch === 0 || this.#mayResume(group, leader, here));
  }

  /**
   * Members that are unresponsive but have not yet failed count here. `#resume` waits for their
   * response.
   */
  #mayResume(group: GroupConfig, leader: GroupStatus, { node, status }: Here): boolean {
    const seen = this.#seen.get(node)?.status;
    if (seen === undefined || this.#roleOf(node) !== 'storage') return false;
    if (!hasUsableItems(seen, status, leader)) return false;
    const silent = leader.members.filter((member) => {
      const isSilent = this.#seen.get(nodeOf(group, member))?.status === undefined;
      return isSilent && !this.#isFailed(group, member);
    });
    return sharesHistory(status, [...this.#confirmed(leader), ...silent]);
  }

  #confirmed(leader: GroupStatus): readonly string[] {
    const all = this.#replicas.get(leader.group) ?? [];
    return confirmedMembers(
      leader,
      all.map(({ status }) => status),
    );
  }

  #resume(leader: Here, { node, status }: Here): Deed | undefined {
    if (!sharesHistory(status, this.#confirmed(leader.status))) return undefined;
    const { group, replica, epoch } = status;
    return { node, group, op: { kind: 'resume', replica, epoch, source: leader.node } };
  }

  /** Chooses at most one of the damaged replicas to be rebuilt. */
  #givenUp(group: GroupConfig, { members, storage }: GroupStatus, all: readonly Here[]): Here[] {
    const answering = all.filter(({ node, status }) => {
      const seen = this.#seen.get(node)?.status;
      // A replica that is in doubt needs all the others, including the damaged one, to recover.
      const isDoubtful = seen?.doubtful?.includes(group.number) === true;
      return storage.includes(status.replica) && writes(seen) && !isDoubtful;
    });
    const damaged = answering.filter(({ node }) => {
      return this.#seen.get(node)?.status?.damaged?.includes(group.number) === true;
    });
    this.#whole &&= damaged.length === 0;
    const nameOf = ({ status }: Here): string => status.replica;
    const copies = init(members, { holding: answering.map(nameOf), accused: damaged.map(nameOf) });
    const one = damaged.find((here) => giveUp(copies, { replica: nameOf(here) }) !== undefined);
    return one === undefined ? [] : [one];
  }

  /**
   * Returns the damaged replica if another node can host its replacement. It is then replaced like
   * a failed one, by reconfiguring the observed epoch, and is retired afterwards. Retiring it at
   * once could leave the group two members short, because another healer may be replacing a
   * different member. It is retired first only if no other node can host the group.
   */
  #replaceable(
    group: GroupConfig,
    leader: GroupStatus,
    [damaged]: readonly Here[],
  ): readonly string[] {
    if (damaged === undefined) return [];
    const { replica } = damaged.status;
    const target = this.#target(group, leader, replica, true);
    return target === undefined || target.id === damaged.node ? [] : [replica];
  }

  #roleOf(node: string): NodeEntry['role'] | undefined {
    return this.#region.nodes.find(({ id }) => id === node)?.role;
  }

  #isFailed(group: GroupConfig, member: string): boolean {
    const seen = this.#seen.get(nodeOf(group, member));
    if (seen === undefined) return true;
    if (seen.status === undefined) return seen.downMs >= this.#afterMs;
    // The node's disk is full, so it cannot persist promises. Unlike a restart, this gets no grace
    // period.
    if (!writes(seen.status)) return true;
    // The node is up, but may have lost the replica with its disk or through damage. Replicas of
    // different groups can have the same name.
    return !seen.status.groups.some((each) => {
      return each.group === group.number && each.replica === member;
    });
  }

  /**
   * Chooses the node for a member's replacement. Never chooses one that would give a zone a quorum.
   */
  #target(
    group: GroupConfig,
    leader: GroupStatus,
    out: string,
    failed: boolean,
  ): NodeEntry | undefined {
    const { group: number, members, storage } = leader;
    const kept = members.filter((member) => member !== out).map((each) => nodeOf(group, each));
    const zoneOf = this.#zoneOf;
    const held = members.map((each) => nodeOf(group, each));
    const spreads = (node: string): boolean => spread([...kept, node], zoneOf);
    const zones = new Set(kept.map(zoneOf));
    const free = this.#region.nodes.filter(({ id, leaving }) => {
      if (leaving === true || kept.includes(id)) return false;
      if (!keepsSpread(held, [...kept, id], zoneOf)) return false;
      return writes(this.#seen.get(id)?.status) && this.#isKnown(id, kept);
    });
    // A log replica is ready within seconds, so it is the first substitute for a failed storage
    // replica. Otherwise prefer a storage replica, because a leader must be one.
    const first = failed && storage.includes(out) ? 'log' : 'storage';
    // Prefer a node that has a damaged replica: the damage stays in its log until the replica is
    // rebuilt there.
    const isDamaged = (node: string): boolean =>
      this.#seen.get(node)?.status?.damaged?.includes(number) === true;
    const lacksSpace = (node: string): boolean =>
      isLow(this.#seen.get(node)?.status) && !this.#hasHeadStart(group, leader, node);
    const rank = ({ id, role, zone }: NodeEntry): number =>
      (lacksSpace(id) ? 16 : 0) +
      (spreads(id) ? 0 : 8) +
      (role === first ? 0 : 4) +
      (zones.has(zone) ? 2 : 0) +
      (isDamaged(id) ? 0 : 1);
    // A working log replica is replaced by another log replica only if that takes a quorum away
    // from one zone.
    const isGain = ({ id, role }: NodeEntry): boolean =>
      role === 'storage' || (spreads(id) && !spread(held, zoneOf));
    const usable = failed ? free : free.filter(isGain);
    const ahead = ({ id }: NodeEntry): number => Number(this.#hasHeadStart(group, leader, id));
    return [...usable].sort((a, b) => rank(a) - rank(b) || ahead(b) - ahead(a))[0];
  }

  #next(
    { number }: GroupConfig,
    leader: Here,
    out: string,
    target: NodeEntry,
    waiting: GroupStatus | undefined,
  ): Deed | undefined {
    const { epoch, members, storage } = leader.status;
    // A replica of an older epoch on the target node must be retired first.
    if (waiting !== undefined && waiting.epoch > 0) return undefined;
    if (waiting === undefined || !isNear(waiting, leader.status)) {
      const op = { kind: 'build', source: leader.node } as const;
      return { node: target.id, group: number, op };
    }
    const { replica } = waiting;
    const applying = storage.filter((member) => member !== out);
    const op = {
      kind: 'reconfigure',
      epoch,
      members: members.map((member) => (member === out ? replica : member)),
      storage: target.role === 'storage' ? [...applying, replica] : applying,
    } as const;
    return { node: leader.node, group: number, op };
  }
}
