/**
 * Determines whether a node has rejoined its groups after a restart or a replacement of its
 * replicas. It has rejoined once it holds an up-to-date replica of every group that lists it as a
 * member, and is no longer copying any.
 *
 * Invariants:
 * - An empty node is never mistaken for one that should hold no replicas.
 * - A node that was cut off is never assumed to be up to date.
 * - A node that has rejoined sends no requests while it stays healthy.
 */
import type { Clock, Timer } from '../../../platform/clock.ts';
import type { Wire } from '../../../platform/wire.ts';
import type { GroupConfig, RegionConfig } from '../../region/regionConfig.ts';
import { nodeOf } from '../../region/replicaNames.ts';
import type { Replica } from '../../replica/replica.ts';
import { startupLeaseEndMs } from '../../replica/startupLease.ts';
import { NodeLink } from '../../requests/nodeLink.ts';
import type { Replicas } from '../hosting/replicas.ts';
import type { ReplicaPosition } from '../serving/scrubRequests.ts';
import { UnreachableLeaders } from './unreachableLeaders.ts';

/** The reasons why a node has not rejoined a group, as shown to operators. */
export const rejoinBlockerMessages = {
  unknown: 'membership is not yet known for',
  lost: 'it is waiting for a new replica of',
  copying: 'it is copying',
  short: 'it may have to rebuild a missing replica of',
  leaderless: 'there is no leader yet for',
  unheard: 'it cannot reach the leader of',
  behind: 'it is not up to date with',
  granted: 'a lease granted before its restart may still be valid for',
} as const;
export type RejoinBlocker = keyof typeof rejoinBlockerMessages;

/** The position of this node's replica. */
export interface LocalReplicaPosition extends ReplicaPosition {
  /** The length of the replica's log. */
  readonly length: number;
  /** The leader from which this replica's log came. */
  readonly follows: string;
  /**
   * Whether a lease granted before the restart may still be valid, which the next leader would have
   * to wait out.
   */
  readonly hasStartupLease: boolean;
}

export interface RejoinTarget {
  readonly node: string;
  readonly role: 'storage' | 'log';
  readonly group: GroupConfig;
}

/**
 * Why the node has not rejoined a group, judging by its own replica and the other nodes' responses.
 * Undefined if it has.
 */
export function findRejoinBlocker(
  { node, role, group }: RejoinTarget,
  local: LocalReplicaPosition | undefined,
  others: readonly ReplicaPosition[],
): RejoinBlocker | undefined {
  if (local?.epoch === 0) return 'copying';
  const known = [...others, ...(local ? [local] : [])].filter(({ epoch }) => epoch > 0);
  const [newest] = known.sort((a, b) => b.epoch - a.epoch);
  if (newest === undefined) {
    return group.members.some((member) => member.node === node) ? 'unknown' : undefined;
  }
  const { epoch, members, storage } = newest;
  const localMember = members.find((member) => nodeOf(group, member) === node);
  if (localMember === undefined) {
    if (local !== undefined) return 'lost';
    // A log replica has replaced a failed storage replica, and this node may be chosen to build the
    // new one.
    const isShort = epoch > 1 && storage.length < members.length;
    return isShort && role === 'storage' ? 'short' : undefined;
  }
  if (local?.replica !== localMember) return 'lost';
  const leader = known.find((each) => each.serving && each.epoch === epoch);
  if (leader === undefined) return 'leaderless';
  // A deposed leader that was cut off may have appended entries that were never chosen.
  const matchedSlots = local.follows === leader.replica ? local.length : local.commit;
  if (local.epoch < epoch || matchedSlots < leader.commit) return 'behind';
  return local.hasStartupLease ? 'granted' : undefined;
}

/** The interval between checks. */
const checkIntervalMs = 250;
const requestTimeoutMs = 1_000;
const checksPerRefresh = 8;
/**
 * Once the node has rejoined, only one in this many checks runs, because each one scans thousands
 * of groups.
 */
const idleCheckStride = 4;

export interface RejoinMonitorOptions {
  readonly region: RegionConfig;
  readonly node: string;
  readonly replicas: ReadonlyMap<number, Replica> & Pick<Replicas, 'changes'>;
  readonly wire: Wire;
  readonly clock: Clock;
  /** The peers that are connected and responsive. */
  readonly connected: () => readonly string[];
  /**
   * Fetches the groups that were created at run time. Resolves to undefined if too few nodes
   * respond to know all of them.
   */
  readonly fetchRuntimeGroups?: () => Promise<readonly GroupConfig[] | undefined>;
}

export class RejoinMonitor {
  readonly #options: RejoinMonitorOptions;
  readonly #role: RejoinTarget['role'];
  readonly #links: readonly NodeLink[];
  readonly #timer: Timer;
  readonly #blockers: Map<number, RejoinBlocker>;
  readonly #unreachableLeaders: UnreachableLeaders;
  /** For each rejoined group, the replica that this node had at that time. */
  readonly #rejoined = new Map<number, Replica | undefined>();
  #isChecking = false;
  #groups: readonly GroupConfig[];
  #hasGroupList = false;
  /**
   * The replicas' change count and the list of groups at the last scan. While both are unchanged,
   * every group is already recorded as blocked or rejoined.
   */
  #lastScanned: { readonly changes: number; readonly groups: readonly GroupConfig[] } | undefined;
  /** The number of checks until the list of groups is fetched again. */
  #checksUntilRefresh = 0;
  #checkCount = 0;
  /** The nodes that were reachable at the last check. */
  #lastReachable = '';

  constructor(options: RejoinMonitorOptions) {
    this.#options = options;
    const { region, node, wire, clock } = options;
    this.#role = region.nodes.find(({ id }) => id === node)?.role ?? 'storage';
    this.#links = region.nodes
      .filter(({ id }) => id !== node)
      .map(({ id, address }) => {
        const linkOptions = {
          id,
          address,
          region: region.region,
          wire,
          clock,
          role: 'control',
        } as const;
        return new NodeLink(linkOptions);
      });
    this.#groups = region.groups;
    this.#unreachableLeaders = new UnreachableLeaders(region, options.replicas);
    this.#blockers = new Map(region.groups.map(({ number }) => [number, 'unknown']));
    this.#timer = clock.every(checkIntervalMs, () => {
      // The next check retries any request that failed.
      this.#check().catch(() => undefined);
    });
  }

  /** A node without any connection may have its replicas replaced without knowing it. */
  get #isAlone(): boolean {
    return this.#links.length > 0 && this.#options.connected().length === 0;
  }

  /**
   * Whether the node cannot reach a majority of some group, as in an isolated zone. This is true
   * only once per change in connectivity.
   */
  #isCutOff(): boolean {
    const { node, replicas, region } = this.#options;
    const reachable = [node, ...this.#options.connected()];
    if (this.#lastReachable === reachable.join()) return false;
    this.#lastReachable = reachable.join();
    const configs = new Map(region.groups.map((group) => [group.number, group]));
    return [...replicas].some(([number, { stateWithoutLeases }]) => {
      const { members } = stateWithoutLeases.group;
      const reachableMembers = members.filter((each) =>
        reachable.includes(nodeOf(configs.get(number), each)),
      );
      return stateWithoutLeases.epoch > 0 && 2 * reachableMembers.length <= members.length;
    });
  }

  /**
   * The groups that the node has not rejoined, and why. A new replica counts as `unknown` until it
   * has been checked.
   */
  get lacking(): ReadonlyMap<number, RejoinBlocker> {
    const { changes } = this.#options.replicas;
    if (this.#lastScanned?.changes === changes && this.#lastScanned.groups === this.#groups)
      return this.#blockers;
    this.#lastScanned = { changes, groups: this.#groups };
    for (const { number } of this.#groupsToCheck) {
      if (!this.#blockers.has(number)) this.#blockers.set(number, 'unknown');
    }
    return this.#blockers;
  }

  /**
   * The groups that have not been rejoined, or whose local replica was since replaced or removed.
   */
  get #groupsToCheck(): readonly GroupConfig[] {
    const { replicas } = this.#options;
    return this.#groups.filter(({ number }) => {
      return this.#blockers.has(number) || this.#rejoined.get(number) !== replicas.get(number);
    });
  }

  async #check(): Promise<void> {
    if (this.#isChecking) return;
    if (this.#isCutOff() || this.#isAlone) {
      for (const { number } of this.#groups) this.#blockers.set(number, 'unknown');
      this.#hasGroupList = false;
      return;
    }
    this.#checkCount += 1;
    if (this.#hasGroupList && this.#blockers.size === 0 && this.#checkCount % idleCheckStride > 0)
      return;
    const hasUnreachableLeader = this.#markUnreachableLeaders();
    this.#isChecking = true;
    try {
      if (!this.#hasGroupList || (this.#blockers.size > 0 && !hasUnreachableLeader))
        await this.#refreshGroups();
      if (!this.#hasGroupList) return;
      const toCheck = this.#groupsToCheck.filter(
        ({ number }) => this.#blockers.get(number) !== 'unheard',
      );
      if (toCheck.length === 0) return;
      await Promise.all(toCheck.map((group) => this.#checkGroup(group)));
    } finally {
      this.#isChecking = false;
    }
    if (this.#blockers.size > 0) return;
    this.#checksUntilRefresh = 0;
    this.#disconnectAll();
  }

  /**
   * Marks the groups whose leader is unreachable, and returns whether there are any. The other
   * nodes are not asked about such a group until its leader is reachable again, because they may be
   * busy with thousands of elections.
   */
  #markUnreachableLeaders(): boolean {
    const { node, connected, clock } = this.#options;
    const unreachable = this.#unreachableLeaders.check([node, ...connected()], clock.nowMs());
    for (const number of unreachable)
      if (!this.#blockers.has(number)) this.#blockers.set(number, 'unheard');
    for (const [number, blocker] of this.#blockers)
      if (blocker === 'unheard' && !unreachable.has(number)) this.#blockers.set(number, 'unknown');
    return [...this.#blockers.values()].includes('unheard');
  }

  /**
   * Refreshes the list of groups, since a group that has not been rejoined may have been deleted.
   */
  async #refreshGroups(): Promise<void> {
    this.#checksUntilRefresh -= 1;
    if (this.#checksUntilRefresh > 0 && this.#hasGroupList) return;
    this.#checksUntilRefresh = checksPerRefresh;
    const runtimeGroups =
      this.#options.fetchRuntimeGroups === undefined
        ? []
        : await this.#options.fetchRuntimeGroups();
    if (runtimeGroups === undefined) return;
    this.#hasGroupList = true;
    this.#groups = [...this.#options.region.groups, ...runtimeGroups];
    const existing = new Set(this.#groups.map(({ number }) => number));
    for (const number of this.#blockers.keys())
      if (!existing.has(number)) this.#blockers.delete(number);
    for (const number of existing) {
      if (!this.#rejoined.has(number) && !this.#blockers.has(number))
        this.#blockers.set(number, 'unknown');
    }
  }

  /** Whether the list of groups was fetched during this check. */
  get #isGroupListFresh(): boolean {
    return (
      this.#options.fetchRuntimeGroups === undefined ||
      this.#checksUntilRefresh === checksPerRefresh
    );
  }

  async #checkGroup(group: GroupConfig): Promise<void> {
    const { number } = group;
    const answers = await Promise.all(this.#links.map((link) => this.#fetchPosition(link, number)));
    const others = answers.filter((position) => position !== undefined);
    const replica = this.#options.replicas.get(number);
    const target = { node: this.#options.node, role: this.#role, group };
    const blocker = findRejoinBlocker(target, replica && this.#localPosition(replica), others);
    // The last blocked group stays blocked until a fresh list shows that there are no new groups.
    const isLast =
      this.#blockers.size === 1 && this.#blockers.has(number) && !this.#isGroupListFresh;
    if (blocker !== undefined) this.#blockers.set(number, blocker);
    else if (isLast) this.#checksUntilRefresh = 0;
    else {
      this.#blockers.delete(number);
      this.#rejoined.set(number, replica);
    }
  }

  #localPosition({ state, serving }: Replica): LocalReplicaPosition {
    const { group, epoch, commit, log, logBallot } = state;
    const hasStartupLease = startupLeaseEndMs(state) > this.#options.clock.nowMs();
    const { id: replica, members, storage } = group;
    const matchedSlots = { length: log.length, follows: logBallot.replica };
    return { replica, serving, epoch, storage, members, commit, ...matchedSlots, hasStartupLease };
  }

  async #fetchPosition(link: NodeLink, group: number): Promise<ReplicaPosition | undefined> {
    const answer = await link.ask({ group, key: '', op: { kind: 'position' } }, requestTimeoutMs);
    if (typeof answer === 'string' || answer.status !== 'ok') return undefined;
    return JSON.parse(answer.value ?? 'null') as ReplicaPosition;
  }

  #disconnectAll(): void {
    for (const link of this.#links) link.disconnect();
  }

  close(): void {
    this.#timer.cancel();
    for (const link of this.#links) link.close();
  }
}
