/**
 * The healer: it watches the nodes, and where a group misses a member it sees to a new one, by
 * requests to the nodes. It keeps nothing: where the replicas are is read from the nodes. What must
 * hold: no read and no write waits for it; see healing.ts for why a second one does no harm.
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
  /** Gives the page that it gave last where that has not changed. */
  readonly fetchPage: (address: Address, path: string) => Promise<unknown>;
  readonly logger: Logger;
  /** The groups that there are beside those of the config: the same list as long as they are the same. */
  readonly placed?: () => readonly GroupConfig[];
  /** Units a second, by the numbers of the groups. */
  readonly written?: () => ReadonlyMap<number, number>;
  /** After so long without an answer a node has failed; undefined: what its lease makes of it. */
  readonly failedMs?: number;
}

/** Of the lease: a node that does not answer for so long has failed. */
const failedShare = 2 * suspectShare;
/** A process that ended and is started anew is back by then. */
const failedMsMin = 2_000;
export function failedAfterMs(leaseMs: number): number {
  return Math.max(failedMsMin, Math.ceil(leaseMs * failedShare));
}
const tickMs = 250;
/** Where nothing is to be done, the groups are looked at less often. */
const idleMs = 5_000;
const troubledMs = 500;
const askMs = 1_000;
const unwantedMs = 3_000;
/** Between two moves of leaders: the first group has elected its new leader by then. */
const leaderMoveMs = 1_000;
/** Copies that are begun in one look. */
const buildsMax = 512;
const isBuild = ({ op }: Deed): boolean => op.kind === 'build' || op.kind === 'resume';

class Watched {
  /** Of the process that answered last; another one may have lost what this one had. */
  run: unknown;
  heardMs: number;
  asked = false;
  /** It was looked at since it has failed. */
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
  /** Of the last look: what takes several is written to the log once. */
  #told: ReadonlyMap<string, Deed> = new Map();
  /** What the nodes said when nothing was to be done. */
  #whole: readonly (NodeStatus | undefined)[] = [];
  #placed: readonly GroupConfig[] = [];
  /** Since when replicas that wait are to end. */
  #unwanted = new Map<string, number>();
  #nextMs = 0;
  #tickedMs: number;
  /** Why nothing is done: as it was told. */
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

  /** Time that this process itself did not have counts against no node. */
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
    // One that has answered is left alone for a while, so that many answers fit in before it has failed.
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

  /** It is looked at when it has failed, not when a region that was whole is looked at again. */
  #silent(node: Watched): void {
    const failsMs = node.heardMs + this.#failedMs;
    if (!node.isGone) this.#nextMs = Math.min(this.#nextMs, failsMs);
    node.isGone = failsMs <= this.#o.clock.nowMs();
  }

  /** Undefined once it has failed: a machine without power refuses nothing, and the others do not wait. */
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
    // One that leaves may be gone for good.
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
      // What it would replace may be what the region stands on.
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
   * A replica that waits may be about to become a member, by another healer or by an earlier request: ended then, it
   * would leave its group a copy short. It ends once nobody has wanted it for a while.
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

  /** Until the next of those that are silent has failed. */
  #restMs(seen: ReadonlyMap<string, SeenNode>): number {
    const silent = [...seen.values()].filter(({ status }) => status === undefined);
    const left = silent.map(({ downMs }) => this.#failedMs - downMs).filter((ms) => ms > 0);
    return Math.min(troubledMs, ...left);
  }

  /** One that is not answered is asked for again at the next look, if it is still to be done. */
  async #ask({ node, group, op }: Deed): Promise<void> {
    await this.#asks.ask(node, group, op, askMs);
  }

  close(): void {
    this.#closed = true;
    this.#timer.cancel();
    this.#asks.close();
  }
}
