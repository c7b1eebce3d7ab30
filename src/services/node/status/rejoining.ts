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
import type { Clock, Timer } from '../../../world/clock.ts';
import type { Wire } from '../../../world/wire.ts';
import type { GroupConfig, RegionConfig } from '../../region/regionConfig.ts';
import { nodeOf } from '../../region/replicaNames.ts';
import type { Replica } from '../../replica/replica.ts';
import { grantedToAnybodyMs } from '../../replica/startLease.ts';
import { NodeLink } from '../../requests/nodeLink.ts';
import type { Replicas } from '../hosting/replicas.ts';
import type { Where } from '../serving/scrubAnswers.ts';
import { UnheardLeaders } from './unheardLeaders.ts';

/** The reasons why a node has not rejoined a group, as shown to operators. */
export const lacks = {
  unknown: 'membership is not yet known for',
  lost: 'it is waiting for a new replica of',
  copying: 'it is copying',
  short: 'it may have to rebuild a missing replica of',
  leaderless: 'there is no leader yet for',
  unheard: 'it cannot reach the leader of',
  behind: 'it is not up to date with',
  granted: 'a lease granted before its restart may still be valid for',
} as const;
export type Lack = keyof typeof lacks;

/** The position of this node's replica. */
export interface Own extends Where {
  /** The length of the replica's log. */
  readonly length: number;
  /** The leader that this log came from. */
  readonly follows: string;
  /**
   * Whether a lease granted before the restart may still be valid, which the next leader would have
   * to wait out.
   */
  readonly granted: boolean;
}

export interface Home {
  readonly node: string;
  readonly role: 'storage' | 'log';
  readonly group: GroupConfig;
}

/**
 * Why the node has not rejoined a group, judging by its own replica and the other nodes' responses.
 * Undefined if it has.
 */
export function lackOf(
  { node, role, group }: Home,
  own: Own | undefined,
  others: readonly Where[],
): Lack | undefined {
  if (own?.epoch === 0) return 'copying';
  const known = [...others, ...(own ? [own] : [])].filter(({ epoch }) => epoch > 0);
  const [newest] = known.sort((a, b) => b.epoch - a.epoch);
  if (newest === undefined) {
    return group.members.some((member) => member.node === node) ? 'unknown' : undefined;
  }
  const { epoch, members, storage } = newest;
  const mine = members.find((member) => nodeOf(group, member) === node);
  if (mine === undefined) {
    if (own !== undefined) return 'lost';
    // A log replica has replaced a failed storage replica, and this node may be chosen to build the
    // new one.
    const isShort = epoch > 1 && storage.length < members.length;
    return isShort && role === 'storage' ? 'short' : undefined;
  }
  if (own?.replica !== mine) return 'lost';
  const leader = known.find((each) => each.serving && each.epoch === epoch);
  if (leader === undefined) return 'leaderless';
  // A deposed leader that was cut off may have appended entries that were never chosen.
  const held = own.follows === leader.replica ? own.length : own.commit;
  if (own.epoch < epoch || held < leader.commit) return 'behind';
  return own.granted ? 'granted' : undefined;
}

/** The interval between checks. */
const lookMs = 250;
const askMs = 1_000;
const looksBetween = 8;
/**
 * Once the node has rejoined, only one in this many checks runs, because each one scans thousands
 * of groups.
 */
const looksAtRest = 4;

export interface RejoiningOptions {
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
  readonly placed?: () => Promise<readonly GroupConfig[] | undefined>;
}

export class Rejoining {
  readonly #o: RejoiningOptions;
  readonly #role: Home['role'];
  readonly #links: readonly NodeLink[];
  readonly #timer: Timer;
  readonly #lacking: Map<number, Lack>;
  readonly #unheard: UnheardLeaders;
  /** For each rejoined group, the replica that this node had at that time. */
  readonly #settled = new Map<number, Replica | undefined>();
  #looking = false;
  #groups: readonly GroupConfig[];
  #isTold = false;
  /** The replicas and groups for which each group is known to be either blocked or rejoined. */
  #seen: { readonly changes: number; readonly groups: readonly GroupConfig[] } | undefined;
  /** The number of checks until the list of groups is fetched again. */
  #looksLeft = 0;
  #looks = 0;
  /** The nodes that were reachable at the last check. */
  #reached = '';

  constructor(o: RejoiningOptions) {
    this.#o = o;
    const { region, node, wire, clock } = o;
    this.#role = region.nodes.find(({ id }) => id === node)?.role ?? 'storage';
    this.#links = region.nodes
      .filter(({ id }) => id !== node)
      .map(({ id, address }) => {
        const to = { id, address, region: region.region, wire, clock, role: 'control' } as const;
        return new NodeLink(to);
      });
    this.#groups = region.groups;
    this.#unheard = new UnheardLeaders(region, o.replicas);
    this.#lacking = new Map(region.groups.map(({ number }) => [number, 'unknown']));
    this.#timer = clock.every(lookMs, () => {
      // The next check retries any request that failed.
      this.#look().catch(() => undefined);
    });
  }

  /** A node without any connection may have its replicas replaced without knowing it. */
  get #isAlone(): boolean {
    return this.#links.length > 0 && this.#o.connected().length === 0;
  }

  /**
   * Whether the node cannot reach a majority of some group, as in an isolated zone. This is true
   * only once per change in connectivity.
   */
  #isCutOff(): boolean {
    const { node, replicas, region } = this.#o;
    const reached = [node, ...this.#o.connected()];
    if (this.#reached === reached.join()) return false;
    this.#reached = reached.join();
    const configs = new Map(region.groups.map((group) => [group.number, group]));
    return [...replicas].some(([number, { lasting }]) => {
      const { members } = lasting.group;
      const near = members.filter((each) => reached.includes(nodeOf(configs.get(number), each)));
      return lasting.epoch > 0 && 2 * near.length <= members.length;
    });
  }

  /**
   * The groups that the node has not rejoined, and why. A new replica counts as `unknown` until it
   * has been checked.
   */
  get lacking(): ReadonlyMap<number, Lack> {
    const { changes } = this.#o.replicas;
    if (this.#seen?.changes === changes && this.#seen.groups === this.#groups) return this.#lacking;
    this.#seen = { changes, groups: this.#groups };
    for (const { number } of this.#open) {
      if (!this.#lacking.has(number)) this.#lacking.set(number, 'unknown');
    }
    return this.#lacking;
  }

  /**
   * The groups that have not been rejoined, or whose local replica was since replaced or removed.
   */
  get #open(): readonly GroupConfig[] {
    const { replicas } = this.#o;
    return this.#groups.filter(({ number }) => {
      return this.#lacking.has(number) || this.#settled.get(number) !== replicas.get(number);
    });
  }

  async #look(): Promise<void> {
    if (this.#looking) return;
    if (this.#isCutOff() || this.#isAlone) {
      for (const { number } of this.#groups) this.#lacking.set(number, 'unknown');
      this.#isTold = false;
      return;
    }
    this.#looks += 1;
    if (this.#isTold && this.#lacking.size === 0 && this.#looks % looksAtRest > 0) return;
    const isApart = this.#markUnheard();
    this.#looking = true;
    try {
      if (!this.#isTold || (this.#lacking.size > 0 && !isApart)) await this.#ask();
      if (!this.#isTold) return;
      const open = this.#open.filter(({ number }) => this.#lacking.get(number) !== 'unheard');
      if (open.length === 0) return;
      await Promise.all(open.map((group) => this.#judge(group)));
    } finally {
      this.#looking = false;
    }
    if (this.#lacking.size > 0) return;
    this.#looksLeft = 0;
    this.#hangUp();
  }

  /**
   * Marks the groups whose leader is unreachable, and returns whether there are any. The other
   * nodes are asked about them only once that has ended, because they may be busy with thousands of
   * elections.
   */
  #markUnheard(): boolean {
    const { node, connected, clock } = this.#o;
    const unheard = this.#unheard.look([node, ...connected()], clock.nowMs());
    for (const number of unheard)
      if (!this.#lacking.has(number)) this.#lacking.set(number, 'unheard');
    for (const [number, lack] of this.#lacking)
      if (lack === 'unheard' && !unheard.has(number)) this.#lacking.set(number, 'unknown');
    return [...this.#lacking.values()].includes('unheard');
  }

  /**
   * Refreshes the list of groups, since a group that has not been rejoined may have been deleted.
   */
  async #ask(): Promise<void> {
    this.#looksLeft -= 1;
    if (this.#looksLeft > 0 && this.#isTold) return;
    this.#looksLeft = looksBetween;
    const placed = this.#o.placed === undefined ? [] : await this.#o.placed();
    if (placed === undefined) return;
    this.#isTold = true;
    this.#groups = [...this.#o.region.groups, ...placed];
    const there = new Set(this.#groups.map(({ number }) => number));
    for (const number of this.#lacking.keys()) if (!there.has(number)) this.#lacking.delete(number);
    for (const number of there) {
      if (!this.#settled.has(number) && !this.#lacking.has(number))
        this.#lacking.set(number, 'unknown');
    }
  }

  /** Whether the list of groups was fetched during this check. */
  get #isUpToDate(): boolean {
    return this.#o.placed === undefined || this.#looksLeft === looksBetween;
  }

  async #judge(group: GroupConfig): Promise<void> {
    const { number } = group;
    const answers = await Promise.all(this.#links.map((link) => this.#where(link, number)));
    const others = answers.filter((where) => where !== undefined);
    const replica = this.#o.replicas.get(number);
    const home = { node: this.#o.node, role: this.#role, group };
    const lack = lackOf(home, replica && this.#own(replica), others);
    // The last blocked group stays blocked until a fresh list shows that there are no new groups.
    const isLast = this.#lacking.size === 1 && this.#lacking.has(number) && !this.#isUpToDate;
    if (lack !== undefined) this.#lacking.set(number, lack);
    else if (isLast) this.#looksLeft = 0;
    else {
      this.#lacking.delete(number);
      this.#settled.set(number, replica);
    }
  }

  #own({ state, serving }: Replica): Own {
    const { group, epoch, commit, log, logBallot } = state;
    const granted = grantedToAnybodyMs(state) > this.#o.clock.nowMs();
    const { id: replica, members, storage } = group;
    const held = { length: log.length, follows: logBallot.replica };
    return { replica, serving, epoch, storage, members, commit, ...held, granted };
  }

  async #where(link: NodeLink, group: number): Promise<Where | undefined> {
    const answer = await link.ask({ group, key: '', op: { kind: 'where' } }, askMs);
    if (typeof answer === 'string' || answer.status !== 'ok') return undefined;
    return JSON.parse(answer.value ?? 'null') as Where;
  }

  #hangUp(): void {
    for (const link of this.#links) link.hangUp();
  }

  close(): void {
    this.#timer.cancel();
    for (const link of this.#links) link.close();
  }
}
