/**
 * The healer monitors the nodes. When a group loses a member, it sends the nodes the requests that
 * add a replacement. It persists nothing, and learns the location of replicas from the nodes.
 *
 * Invariant: no read or write waits for the healer. See src/services/control/healing.ts for why it
 * is safe to run two healers at once.
 */
import type { Logger } from 'pino';
import type { Clock, Timer } from '../../world/clock.ts';
import type { Address, Wire } from '../../world/wire.ts';
import { Healing } from './healing.ts';
import type { Deed, SeenNode } from './healing.ts';
import { LeaderBalance } from './leaderBalance.ts';
import { NodeAsks } from './nodeAsks.ts';
import { suspectShare } from '../node/hosting/electionTimes.ts';
import { misjudged } from '../region/terms.ts';
import type { GroupConfig, RegionConfig } from '../region/regionConfig.ts';
import type { NodeStatus } from '../node/status/nodeStatus.ts';

export interface HealerOptions {
  readonly region: RegionConfig;
  readonly wire: Wire;
  readonly clock: Clock;
  /** Must return the same object as on the previous call if the page has not changed. */
  readonly fetchPage: (address: Address, path: string) => Promise<unknown>;
  readonly logger: Logger;
  /**
   * Returns the groups that exist in addition to those in the config. Must return the same array
   * while they are unchanged.
   */
  readonly placed?: () => readonly GroupConfig[];
  /** Returns write units per second, by group number. */
  readonly written?: () => ReadonlyMap<number, number>;
  /**
   * A node that has not responded for this long has failed. By default, this is derived from the
   * lease duration.
   */
  readonly failedMs?: number;
}

/** A node that has not responded for this multiple of the lease duration has failed. */
const failedShare = 2 * suspectShare;
/** Long enough for a process that has exited to be restarted. */
const failedMsMin = 2_000;
export function failedAfterMs(leaseMs: number): number {
  return Math.max(failedMsMin, Math.ceil(leaseMs * failedShare));
}
const tickMs = 250;
/** The interval between passes while there is nothing to heal. */
const idleMs = 5_000;
const troubledMs = 500;
const askMs = 1_000;
const unwantedMs = 3_000;
/** The pause between two leader moves, long enough for the first group to elect its new leader. */
const leaderMoveMs = 1_000;
/** The maximum number of copies that one pass starts. */
const buildsMax = 512;
const isBuild = ({ op }: Deed): boolean => op.kind === 'build' || op.kind === 'resume';

class Watched {
  /**
   * Identifies the process that last responded. A new process may have lost data that this one had.
   */
  run: unknown;
  heardMs: number;
  asked = false;
  /** Whether a pass has been scheduled since the node failed. */
  isGone = false;

  constructor(nowMs: number) {
    this.heardMs = nowMs;
  }
}

export class Healer {
  readonly #o: HealerOptions;
  readonly #nodes: ReadonlyMap<string, Watched>;
  readonly #asks: NodeAsks;
  readonly #leaders = new LeaderBalance();
  readonly #timer: Timer;
  readonly #failedMs: number;
  /**
   * The requests of the last pass, so that a request that is repeated over several passes is logged
   * only once.
   */
  #told: ReadonlyMap<string, Deed> = new Map();
  /** The nodes' statuses in the last pass, if it found nothing to heal. */
  #whole: readonly (NodeStatus | undefined)[] = [];
  #placed: readonly GroupConfig[] = [];
  /** For each pending replica that should be retired, since when that has been so. */
  #unwanted = new Map<string, number>();
  #nextMs = 0;
  #tickedMs: number;
  /** The config mismatch that was last logged as the reason for suspending healing. */
  #misjudged: string | undefined;
  #looking = false;
  #closed = false;

  constructor(o: HealerOptions) {
    this.#o = o;
    const { clock, region } = o;
    this.#failedMs = o.failedMs ?? failedAfterMs(region.leaseMs);
    const nowMs = clock.nowMs();
    this.#tickedMs = nowMs;
    this.#nodes = new Map(region.nodes.map(({ id }) => [id, new Watched(nowMs)]));
    this.#asks = new NodeAsks(o);
    this.#timer = clock.every(tickMs, () => this.#tick());
  }

  /** Extends the nodes' deadlines by any time for which this process itself was stalled. */
  #forgive(): void {
    const nowMs = this.#o.clock.nowMs();
    const lostMs = nowMs - this.#tickedMs - tickMs;
    this.#tickedMs = nowMs;
    if (lostMs < tickMs) return;
    for (const node of this.#nodes.values()) node.heardMs = Math.min(nowMs, node.heardMs + lostMs);
  }

  #tick(): void {
    this.#forgive();
    for (const { id, http } of this.#o.region.nodes) {
      this.#watch(this.#nodes.get(id)!, http).catch((error: unknown) =>
        this.#o.logger.warn({ err: error, node: id }, 'node check failed'),
      );
    }
    if (this.#looking || this.#o.clock.nowMs() < this.#nextMs) return;
    this.#looking = true;
    this.#look().then(
      () => (this.#looking = false),
      (error: unknown) => {
        this.#looking = false;
        this.#o.logger.warn({ err: error }, 'healing failed; will retry');
      },
    );
  }

  async #watch(node: Watched, http: Address): Promise<void> {
    const sinceMs = this.#o.clock.nowMs() - node.heardMs;
    if (node.asked) return sinceMs < this.#failedMs / 2 ? undefined : this.#silent(node);
    // Pause between probes of a responsive node, but briefly enough that several probes fit within
    // the failure timeout.
    if (node.run !== undefined && sinceMs < Math.min(1.5 * tickMs, this.#failedMs / 6)) return;
    node.asked = true;
    const page = await this.#o.fetchPage(http, '/health').catch(() => undefined);
    node.asked = false;
    if (page === undefined) return this.#silent(node);
    node.heardMs = this.#o.clock.nowMs();
    node.isGone = false;
    const { run } = page as { run?: unknown };
    if (run !== node.run) this.#nextMs = 0;
    node.run = run;
  }

  /**
   * Schedules a pass for the moment at which the node counts as failed, instead of waiting for the
   * next idle pass.
   */
  #silent(node: Watched): void {
    const failsMs = node.heardMs + this.#failedMs;
    if (!node.isGone) this.#nextMs = Math.min(this.#nextMs, failsMs);
    node.isGone = failsMs <= this.#o.clock.nowMs();
  }

  /**
   * Resolves to undefined as soon as the node counts as failed. A machine without power does not
   * refuse connections, and must not delay the pass.
   */
  #statusOf(node: Watched, http: Address): Promise<NodeStatus | undefined> {
    const { clock, fetchPage } = this.#o;
    const leftMs = node.heardMs + this.#failedMs - clock.nowMs();
    if (leftMs <= 0) return Promise.resolve(undefined);
    return new Promise((done) => {
      const late = clock.after(leftMs, () => done(undefined));
      const answered = (page?: unknown): void => {
        late.cancel();
        done(page as NodeStatus | undefined);
      };
      fetchPage(http, '/status').then(answered, () => answered());
    });
  }

  async #look(): Promise<void> {
    const { region, clock, logger } = this.#o;
    const seen = new Map<string, SeenNode>();
    await Promise.all(
      region.nodes.map(async ({ id, http }) => {
        const node = this.#nodes.get(id)!;
        const status = await this.#statusOf(node, http);
        seen.set(id, { status, downMs: clock.nowMs() - node.heardMs });
      }),
    );
    if (this.#closed) return;
    const said = region.nodes.map(({ id }) => seen.get(id)?.status);
    const observed = region.nodes.map((entry, i) => {
      return { entry, status: said[i], run: this.#nodes.get(entry.id)!.run };
    });
    this.#leaders.observe(observed, clock.nowMs());
    // A node that is leaving may have been shut down permanently.
    const isGone = region.nodes.map(({ leaving }, i) => leaving === true && said[i] === undefined);
    const placed = this.#o.placed?.() ?? this.#placed;
    const isSame = said.every((status, i) => (status ?? isGone[i]) && status === this.#whole[i]);
    if (isSame && placed === this.#placed) {
      this.#nextMs = clock.nowMs() + idleMs;
      return this.#balanceLeaders();
    }
    const wrong = said.flatMap((status) => {
      return (status?.terms && misjudged(region, status.terms)) ?? [];
    });
    if (wrong.length > 0) {
      // The configs disagree, so healing could replace replicas that the region depends on.
      if (wrong[0] !== this.#misjudged) logger.error({ why: wrong[0] }, 'healing is suspended');
      [this.#misjudged] = wrong;
      this.#nextMs = clock.nowMs() + idleMs;
      return;
    }
    this.#placed = placed;
    const groups = [...region.groups, ...placed];
    const healing = new Healing({ ...region, groups }, seen, this.#failedMs);
    const all = healing.deeds(this.#o.written?.());
    const builds = all.filter(isBuild).slice(0, buildsMax);
    const deeds = [...all.filter((deed) => !isBuild(deed)), ...builds];
    const troubled =
      !healing.whole || said.some((status, i) => status === undefined && isGone[i] !== true);
    this.#whole = healing.whole && deeds.length === 0 ? said : [];
    const restMs = deeds.length > 0 ? 0 : troubled ? this.#restMs(seen) : idleMs;
    this.#nextMs = clock.nowMs() + restMs;
    const told = new Map(deeds.map((deed) => [JSON.stringify(deed), deed]));
    for (const [text, deed] of told) if (!this.#told.has(text)) logger.info(deed, 'healing');
    this.#told = told;
    await Promise.all(this.#due(told).map((deed) => this.#ask(deed)));
    if (healing.whole && deeds.length === 0) await this.#balanceLeaders();
  }

  /** Moves at most one leader. The next move waits until every group is seen with a leader again. */
  async #balanceLeaders(): Promise<void> {
    const { clock, logger } = this.#o;
    const move = this.#leaders.next(clock.nowMs());
    if (move === undefined) return;
    const { group, op, nodes } = move;
    for (const node of nodes) {
      const answer = await this.#asks.ask(node, group, op, askMs);
      if (typeof answer === 'string' || answer.status !== 'ok') return;
    }
    logger.info({ group, from: op.from, to: op.to }, 'moved a leader for balance');
    this.#leaders.moved(move, clock.nowMs());
    this.#nextMs = Math.min(this.#nextMs, clock.nowMs() + leaderMoveMs);
  }

  /**
   * Returns the requests to send now. A pending replica may be about to become a member, through
   * another healer or an earlier request, and retiring it then would leave its group one copy
   * short. It is therefore retired only after it has been unwanted for a while.
   */
  #due(deeds: ReadonlyMap<string, Deed>): readonly Deed[] {
    const nowMs = this.#o.clock.nowMs();
    const before = this.#unwanted;
    this.#unwanted = new Map();
    return [...deeds].flatMap(([text, deed]) => {
      if (deed.op.kind !== 'retire' || deed.op.epoch > 0) return deed;
      const sinceMs = before.get(text) ?? nowMs;
      this.#unwanted.set(text, sinceMs);
      return nowMs - sinceMs < unwantedMs ? [] : deed;
    });
  }

  /**
   * The delay until the next pass, which ends early if an unresponsive node is about to count as
   * failed.
   */
  #restMs(seen: ReadonlyMap<string, SeenNode>): number {
    const silent = [...seen.values()].filter(({ status }) => status === undefined);
    const left = silent.map(({ downMs }) => this.#failedMs - downMs).filter((ms) => ms > 0);
    return Math.min(troubledMs, ...left);
  }

  /** Ignores the result: the next pass repeats an unanswered request if it is still needed. */
  async #ask({ node, group, op }: Deed): Promise<void> {
    await this.#asks.ask(node, group, op, askMs);
  }

  close(): void {
    this.#closed = true;
    this.#timer.cancel();
    this.#asks.close();
  }
}
