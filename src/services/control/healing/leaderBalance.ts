/**
 * Chooses leaders to move, so that every node leads a similar number of groups. Each move goes to a
 * node that leads at least two groups fewer, so balancing terminates. A move is the leader's
 * ordinary hand-over: a wrong choice costs an election, never data.
 *
 * A hand-over normally goes to the first other member, so restarts concentrate leaders. To spread
 * them, the control plane names a successor to every member before the leader steps down. That only
 * changes which member campaigns first, so the protocol is unaffected. A node that loses a leader
 * soon after receiving it waits twice as long before it receives another, up to an hour.
 */
import type { GroupStatus, NodeStatus } from '../../node/status/nodeStatus.ts';
import type { NodeEntry } from '../../region/regionConfig.ts';
import type { HandOver } from '../../requests/requestCodec.ts';

export interface ObservedNode {
  readonly entry: NodeEntry;
  /** Undefined if the node does not respond. */
  readonly status: NodeStatus | undefined;
  /** The ID of the node's process, which changes on every restart. */
  readonly run: unknown;
}

export interface LeaderMove {
  readonly group: number;
  readonly op: HandOver;
  /** The nodes to send `op` to, in order. The leader is last, so that the others know its successor. */
  readonly nodes: readonly string[];
}

/** A node receives leaders only after it has been healthy for this long. */
export const settleMs = 30_000;
/**
 * The required healthy period doubles, up to this limit, whenever a node fails or loses a leader
 * while it is on probation.
 */
const settleMsMax = 3_600_000;
/** A node is on probation for this long after it received a leader. */
const probationMs = 600_000;
/**
 * Balancing starts when two nodes differ by this many groups led, or by this fraction of them,
 * whichever is larger.
 */
const startGap = 3;
const startFraction = 0.1;

/** The state that is retained for a node between observations. */
interface NodeHistory {
  run: unknown;
  /** The groups that the node is expected to lead. */
  ledGroups: Set<number>;
  stableSinceMs: number;
  /** How long the node must be stable before it receives a leader. */
  waitMs: number;
  /** When the node last received a leader, if it has been stable since. */
  receivedMs: number | undefined;
}

interface Member {
  readonly node: NodeStatus;
  readonly replica: GroupStatus;
}

const groupsLedBy = (status: NodeStatus | undefined): Set<number> =>
  new Set(status?.groups.filter(({ serving }) => serving).map(({ group }) => group));

/**
 * A node's health reasons include a slow, full or damaged disk, and replicas that are catching up.
 */
const isHealthy = ({ entry, status }: ObservedNode): boolean =>
  entry.leaving !== true && status?.mode === 'up' && status.reasons?.length === 0;

/** The storage replicas on responding nodes, by group. */
function membersByGroup(nodes: readonly ObservedNode[]): ReadonlyMap<number, Member[]> {
  const groups = new Map<number, Member[]>();
  for (const { status: node } of nodes) {
    for (const replica of node?.groups ?? []) {
      if (!replica.storage.includes(replica.replica)) continue;
      groups.set(replica.group, [...(groups.get(replica.group) ?? []), { node: node!, replica }]);
    }
  }
  return groups;
}

/** Whether all members follow the leader, and are connected to each other. */
function canHandOver(leader: GroupStatus, members: readonly Member[]): boolean {
  if (members.length !== leader.members.length) return false;
  return members.every(({ node, replica }) => {
    const follows = replica.epoch === leader.epoch && replica.leader === leader.replica;
    const isConnected = members.every((other) => {
      if (node.unreachable?.includes(other.node.node) === true) return false;
      return other.node === node || node.peers.includes(other.node.node);
    });
    return follows && isConnected;
  });
}

export class LeaderBalancer {
  readonly #history = new Map<string, NodeHistory>();
  #nodes: readonly ObservedNode[] = [];
  #isBalancing = false;
  /** Groups take turns, so that one whose follower lags does not block the others. */
  #lastGroup = 0;

  /** Must be called with every poll of the nodes, even while the region is being healed. */
  observe(nodes: readonly ObservedNode[], nowMs: number): void {
    this.#nodes = nodes;
    for (const node of nodes) {
      const { entry, status, run } = node;
      const ledGroups = groupsLedBy(status);
      const history = this.#history.get(entry.id);
      if (history === undefined) {
        const initialHistory = {
          run,
          ledGroups,
          stableSinceMs: nowMs,
          waitMs: settleMs,
          receivedMs: undefined,
        };
        this.#history.set(entry.id, initialHistory);
        continue;
      }
      // Count only groups that the node still hosts, so that deleting a table does not look like a
      // loss of leadership.
      const hasLostLeadership = status?.groups.some(
        ({ group }) => history.ledGroups.has(group) && !ledGroups.has(group),
      );
      if (!isHealthy(node) || run !== history.run || hasLostLeadership === true)
        restartSettling(history, nowMs);
      history.run = run;
      history.ledGroups = ledGroups;
    }
  }

  /**
   * Returns the next move, given the last observation. Call it only when the region has nothing to
   * heal.
   */
  next(nowMs: number): LeaderMove | undefined {
    const leaderCount = ({ node }: Member): number => this.#history.get(node.node)!.ledGroups.size;
    const isSettled = ({ node }: Member): boolean => {
      const { stableSinceMs, waitMs } = this.#history.get(node.node)!;
      return nowMs - stableSinceMs >= waitMs;
    };
    const choices = [...membersByGroup(this.#nodes)].flatMap(([group, members]) => {
      const from = members.find(({ replica }) => replica.serving);
      if (from === undefined) return [];
      const gapMin = this.#isBalancing ? 2 : Math.max(startGap, startFraction * leaderCount(from));
      return members
        .map((to) => ({ group, members, from, to, gap: leaderCount(from) - leaderCount(to) }))
        .filter(({ to, gap }) => gap >= gapMin && isSettled(to))
        .filter(() => canHandOver(from.replica, members));
    });
    const comesAfterLastGroup = (group: number): number => Number(group > this.#lastGroup);
    const [best] = choices.sort((a, b) => {
      return (
        b.gap - a.gap ||
        comesAfterLastGroup(b.group) - comesAfterLastGroup(a.group) ||
        a.group - b.group
      );
    });
    this.#isBalancing = best !== undefined;
    if (best === undefined) return undefined;
    const { group, members, from, to } = best;
    this.#lastGroup = group;
    const order = [...members.filter((member) => member !== from), from];
    return {
      group,
      op: { kind: 'handOver', from: from.replica.replica, to: to.replica.replica },
      nodes: order.map(({ node }) => node.node),
    };
  }

  /**
   * Records that the leader has accepted the move. If the successor does not take over, the next
   * observation treats it as having lost the leadership.
   */
  recordMove({ group, op }: LeaderMove, nowMs: number): void {
    for (const { node, replica } of membersByGroup(this.#nodes).get(group) ?? []) {
      const history = this.#history.get(node.node)!;
      history.ledGroups.delete(group);
      if (replica.replica !== op.to) continue;
      history.ledGroups.add(group);
      history.receivedMs = nowMs;
    }
  }
}

function restartSettling(history: NodeHistory, nowMs: number): void {
  const { receivedMs, stableSinceMs, waitMs } = history;
  if (receivedMs !== undefined && nowMs - receivedMs < probationMs)
    history.waitMs = Math.min(2 * waitMs, settleMsMax);
  else if (nowMs - stableSinceMs >= waitMs + probationMs) history.waitMs = settleMs;
  history.stableSinceMs = nowMs;
  history.receivedMs = undefined;
}
