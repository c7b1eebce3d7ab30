/**
 * What one poll of the nodes says about the region's links, disks and members. The links between
 * nodes are separate from those to the control plane: a node may answer a poll and reach no peer, or
 * the reverse.
 */
import type { GroupStatus, NodeStatus } from '../../node/status/nodeStatus.ts';
import type { GroupConfig } from '../../region/regionConfig.ts';
import { nodeOf } from '../../region/replicaNames.ts';

export interface PolledNode {
  /** Undefined if the node does not respond. */
  readonly status: NodeStatus | undefined;
  /** How long ago the node last responded. */
  readonly downMs: number;
  /** Replaces the usual failure timeout, for a node that keeps falling silent and returning. */
  readonly patienceMs?: number | undefined;
}

export interface HostedReplica {
  readonly node: string;
  readonly status: GroupStatus;
}

/**
 * A `stalled` member makes no progress under this leader, but might under another. A `lost` one
 * would make none under any leader.
 */
export type Condition = 'working' | 'stalled' | 'lost';

export type StatusOf = (node: string) => NodeStatus | undefined;

/** Whether either node reports that it cannot reach the other. */
export function isCut(statusOf: StatusOf, a: string, b: string): boolean {
  const reports = (from: string, to: string): boolean =>
    statusOf(from)?.unreachable?.includes(to) === true;
  return reports(a, b) || reports(b, a);
}

/** The links that are cut although both of their nodes respond. */
export function cutLinks(nodes: readonly string[], statusOf: StatusOf): [string, string][] {
  const responding = nodes.filter((node) => statusOf(node) !== undefined);
  return responding.flatMap((a, i) =>
    responding
      .slice(i + 1)
      .filter((b) => isCut(statusOf, a, b))
      .map((b): [string, string] => [a, b]),
  );
}

export class PolledRegion {
  readonly #polled: ReadonlyMap<string, PolledNode>;
  readonly #failureTimeoutMs: number;
  readonly #replicas = new Map<number, HostedReplica[]>();

  constructor(polled: ReadonlyMap<string, PolledNode>, failureTimeoutMs: number) {
    this.#polled = polled;
    this.#failureTimeoutMs = failureTimeoutMs;
    for (const [node, { status }] of polled) {
      for (const each of status?.groups ?? []) {
        const hosted = { node, status: each };
        const others = this.#replicas.get(each.group);
        if (others === undefined) this.#replicas.set(each.group, [hosted]);
        else others.push(hosted);
      }
    }
  }

  readonly statusOf: StatusOf = (node) => this.#polled.get(node)?.status;

  downMs(node: string): number {
    return this.#polled.get(node)?.downMs ?? Infinity;
  }

  /** Whether the node does not respond, but has not timed out yet. */
  mayStillAnswer(node: string): boolean {
    const timeoutMs = this.#polled.get(node)?.patienceMs ?? this.#failureTimeoutMs;
    return this.statusOf(node) === undefined && this.downMs(node) < timeoutMs;
  }

  replicasOf(group: number): readonly HostedReplica[] {
    return this.#replicas.get(group) ?? [];
  }

  replicaOn(group: number, node: string): HostedReplica | undefined {
    return this.replicasOf(group).find((each) => each.node === node);
  }

  /** The serving leader of the newest epoch that has one. */
  leaderOf(group: number): HostedReplica | undefined {
    return this.replicasOf(group)
      .filter(({ status }) => status.serving)
      .sort((a, b) => b.status.epoch - a.status.epoch)[0];
  }

  areLinked(a: string, b: string): boolean {
    return !isCut(this.statusOf, a, b);
  }

  /**
   * Whether the node can persist new promises. A quarantined log, which is damaged in some groups,
   * still accepts records for all groups.
   */
  isWritable(node: string): boolean {
    const status = this.statusOf(node);
    if (status?.diskSpeed === 'hung') return false;
    return status?.mode === 'up' || status?.mode === 'quarantined';
  }

  /**
   * Whether only the reserve is left on the node's disk, in which case the node refuses to start a
   * copy.
   */
  isLowOnSpace(node: string): boolean {
    return this.statusOf(node)?.terms?.isLow === true;
  }

  isListed(list: 'doubtful' | 'damaged' | 'rebuilding', group: number, node: string): boolean {
    return this.statusOf(node)?.[list]?.includes(group) === true;
  }

  /**
   * Whether all of `peers` have `node` in their config, according to the settings that they report
   * (`terms`). A node that has not been restarted since `node` was added cannot communicate with
   * it.
   */
  isKnownTo(node: string, peers: readonly string[]): boolean {
    return peers.every((other) => this.statusOf(other)?.terms?.nodes.includes(node) !== false);
  }

  conditionOf(group: GroupConfig, leader: HostedReplica, member: string): Condition {
    const node = nodeOf(group, member);
    const polled = this.#polled.get(node);
    if (polled === undefined) return 'lost';
    const isStalled = leader.status.stalled?.includes(member) === true;
    if (polled.status === undefined) {
      if (isStalled) return 'stalled';
      const isHeardByLeader = leader.status.silent?.includes(member) !== true;
      return this.mayStillAnswer(node) || isHeardByLeader ? 'working' : 'lost';
    }
    // The disk is full or hangs. Unlike a restart, this gets no further grace period.
    if (!this.isWritable(node)) return 'lost';
    // The node is up, but may have lost the replica with its disk or through damage.
    const replica = this.replicaOn(group.number, node)?.status;
    if (replica?.replica !== member) return 'lost';
    if (!isStalled) return 'working';
    // The other members decide whether a damaged replica may be discarded, which would repair it.
    const isDamaged =
      this.isListed('damaged', group.number, node) &&
      !this.isListed('rebuilding', group.number, node);
    // A replica in doubt has its own timeout, and a snapshot that stops arriving is abandoned.
    const hasOwnRepair =
      isDamaged || this.isListed('doubtful', group.number, node) || (replica.pieces ?? 0) > 0;
    return hasOwnRepair && this.areLinked(leader.node, node) ? 'working' : 'stalled';
  }
}
