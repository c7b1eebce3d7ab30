/**
 * What is to be done so that every group has its members again, from what the nodes say: a failed
 * replica is replaced by a log replica, and that one by a storage replica once a node has room for
 * it. Pure: nothing is remembered from one look to the next. What must hold: one member is replaced
 * at a time, by one that has the log, and for the epoch that was looked at; so two healers that do
 * not know of each other do no harm. A copy that was found damaged is given up here alone, and only
 * while most others are whole: see src/protocol/repair.ts. No replacement gives one zone a quorum:
 * where every free node would, the group continues without the member.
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

/** A change to ask a node for. */
export interface Deed {
  readonly node: string;
  readonly group: number;
  readonly op: Change;
}

export interface SeenNode {
  /** Undefined: it does not answer. */
  readonly status: NodeStatus | undefined;
  /** For how long it has not answered. */
  readonly downMs: number;
}

/** A new member copies the log before it is proposed: up to so many slots, which it gets later. */
export const lagMax = 8_192;

/**
 * A short log says nothing of how much a group holds. One that copies items has nothing until it has them all, and
 * one that lacks what the leader has dropped has yet to copy them.
 */
function isNear({ copied }: GroupStatus, { base, commit }: GroupStatus): boolean {
  return copied >= Math.max(1, base, commit / 2, commit - lagMax);
}

/** Whether it can promise more: a log with damage in some groups takes the records of all. */
const writes = (status: NodeStatus | undefined): status is NodeStatus =>
  status?.mode === 'up' || status?.mode === 'quarantined';

/** Only the reserve is left on its disk, so it refuses to start a copy. */
const isLow = (status: NodeStatus | undefined): boolean => status?.terms?.isLow === true;

interface Here {
  readonly node: string;
  readonly status: GroupStatus;
}

/** A replica that may have to end; what remains of one has no name, and is in no epoch. */
interface Retiring {
  readonly node: string;
  readonly status: Pick<GroupStatus, 'replica' | 'epoch'>;
}

/** A member, and the node for the replica that takes its place. */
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
  /** What is damaged or in doubt on a node, and counts for nothing in its group. */
  readonly #remains = new Map<number, Retiring[]>();
  #whole = true;

  /** Whether all groups have a leader that serves and the members they should, as far as was seen. */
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
      // Its doubt may last, and then it is to be replaced: no process begins or ends by which that would be seen.
      this.#whole &&= (status?.doubtful?.length ?? 0) === 0;
      const nameless = status?.remains?.map((group) => ({ group, replica: '', epoch: 0 })) ?? [];
      for (const each of [...nameless, ...(status?.overdue ?? [])]) {
        const others = this.#remains.get(each.group) ?? [];
        this.#remains.set(each.group, [...others, { node, status: each }]);
      }
    }
  }

  /** `written`: units a second, by the numbers of the groups. */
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

  /** Where the members of a group are, as far as anybody tells. */
  #nodesOf(group: GroupConfig): readonly string[] {
    const all = this.#replicas.get(group.number) ?? [];
    const [newest] = all.map(({ status }) => status).sort((a, b) => b.epoch - a.epoch);
    if (newest === undefined || newest.epoch === 0) return group.members.map(({ node }) => node);
    return newest.members.map((member) => nodeOf(group, member));
  }

  /** Nodes that were not started since another one was added speak to it no more than it to them. */
  #isKnown(node: string, to: readonly string[]): boolean {
    return to.every((other) => {
      return this.#seen.get(other)?.status?.terms?.nodes?.includes(node) !== false;
    });
  }

  /** Without a leader that serves nothing can be changed. */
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
    // A member's may be all that is left of what it has promised.
    const remains = (this.#remains.get(group.number) ?? []).filter(({ node }) => {
      return !members.some((member) => nodeOf(group, member) === node);
    });
    const waiting = all.find(({ node }) => node === replacement?.target.id);
    const isResumed = waiting !== undefined && this.#mayResume(group, leader.status, waiting);
    const retired = [...all, ...remains].filter(({ node, status }) => {
      if (members.includes(status.replica) || (isResumed && status === waiting.status))
        return false;
      if (status.epoch > 0) return status.epoch <= epoch;
      // What has copied items goes on while another member fails and comes back: it is needed then.
      return node !== replacement?.target.id && (isWhole || this.#roleOf(node) !== 'storage');
    });
    // What cannot write keeps it until it can, and is then asked to end it.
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

  /** Failed members go first. A node that one of them cannot use, for its zone, may suit another member. */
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
   * While a log replica stands in, writes are as durable as ever. So a full copy does not start while a
   * node that may have the items, and could take the log replica's place, may only be restarting.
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

  /** Whether a node is copying the group already, or can resume from a replica that was left out. */
  #hasHeadStart(group: GroupConfig, leader: GroupStatus, node: string): boolean {
    const here = this.#replicas.get(group.number)?.find((each) => each.node === node);
    return here !== undefined && (here.status.epoch === 0 || this.#mayResume(group, leader, here));
  }

  /** Members that are silent but have not failed count for now: `#resume` waits for their answer. */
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

  /** The copy that is to be built again, of those that were found damaged: one at a time. */
  #givenUp(group: GroupConfig, { members, storage }: GroupStatus, all: readonly Here[]): Here[] {
    const answering = all.filter(({ node, status }) => {
      const seen = this.#seen.get(node)?.status;
      // One in doubt needs all the others, the damaged one too, to be whole again.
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
   * A damaged copy is replaced like one that failed, by a change of the epoch that was looked at, and ends after
   * that. Another healer may replace a member meanwhile, and two would be gone if this one had ended at once. Only
   * where no other node has room for its group it ends first.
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
    // Its disk is full: it can keep no promise, and needs no time to come back from that.
    if (!writes(seen.status)) return true;
    // The node is there, and has lost it: its disk, or what it can trust of it.
    // Replicas of several groups may have one name.
    return !seen.status.groups.some((each) => {
      return each.group === group.number && each.replica === member;
    });
  }

  /** Where the replica that takes a member's place is to be: never where one zone would gain a quorum. */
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
    // A log replica is there within seconds; but there is no leader without a storage replica.
    const first = failed && storage.includes(out) ? 'log' : 'storage';
    // What is damaged on a node stays there, and its log with it, until it is built anew there.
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
    // A working log replica gives way to another one only if that takes the quorum away from one zone.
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
    // What is there of an older epoch ends first.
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
