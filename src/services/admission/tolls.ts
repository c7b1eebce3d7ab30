/**
 * Admission control at an endpoint. A request pays twice: with its table's tokens, which come from
 * a `GlobalAdmission` server, and with a capacity charge at the partition that serves it.
 *
 * Invariant: All capacity that a request turns out to have consumed is charged, either with that
 * request or with the next one.
 */
import type { Kind } from '../../protocol/partitionAdmission.ts';
import type { Clock } from '../../world/clock.ts';
import { HashRing } from './hashRing.ts';
import { partitionMax, unitTokens } from './limits.ts';
import { Peak } from './peak.ts';
import type { TokensAnswer, TokensAsk } from './tableBuckets.ts';
import { onDemandUnits } from './tableLimits.ts';
import type { TableRate } from './tableLimits.ts';
import { TableTokens } from './tableTokens.ts';
import type { Toll } from './toll.ts';

/** The read or the write capacity of a table or global index. */
export interface Payer extends TableRate {
  /** The ID of the table or index. */
  readonly id: string;
  readonly kind: Kind;
  /** The number of its partitions. */
  readonly partitions: number;
}

/** `by` is `partition` if the table has capacity left but the request's partition does not. */
export class Throttled extends Error {
  override readonly name = 'Throttled';
  readonly by: 'table' | 'partition';

  constructor(by: 'table' | 'partition') {
    super(`the ${by} has no capacity left`);
    this.by = by;
  }
}

/** A request that was sent to a partition. */
export interface Sent {
  readonly group: number;
  /** The capacity units that the table paid for the request. */
  readonly units: number;
  readonly toll: Toll;
}

/** A rate that a table or index is known to support, in units per second. */
export type ReachedRate = Pick<Payer, 'id' | 'kind' | 'units'>;

export interface TollsOptions {
  readonly clock: Clock;
  /** A name that is unique to this run of this endpoint. */
  readonly router: string;
  /** If true, requests above the limits are throttled. Otherwise they are only counted. */
  readonly isHeld: boolean;
  /** The nodes that may run a token server. */
  readonly servers: readonly string[];
  /** Resolves to undefined if the node has no token server or does not respond. */
  readonly ask: (server: string, asked: TokensAsk) => Promise<TokensAnswer | undefined>;
}

/** The name of a table's bucket at its server. */
const bucketOf = ({ id, kind }: Pick<Payer, 'id' | 'kind'>): string => `${kind} ${id}`;

export function payerIn(bucket: string): Pick<Payer, 'id' | 'kind'> {
  const [kind, id = ''] = bucket.split(' ');
  return { id, kind: kind === 'read' ? kind : 'write' };
}

const shareOf = (units: number): number => Math.ceil(units * 1_000);
/** A server that did not respond is skipped for this long. */
const awayMs = 5_000;
/** A table that is unused for this long is evicted, since it may be deleted. */
const idleMs = 3_600_000;

const peaksMax = 10_000;

export class Tolls {
  readonly #o: TollsOptions;
  readonly #ring: HashRing;
  readonly #away = new Map<string, number>();
  readonly #tables = new Map<string, TableTokens>();
  /** The tokens that were consumed but not yet charged, by kind of request and by group. */
  readonly #owed = { read: new Map<number, number>(), write: new Map<number, number>() };
  /**
   * Peaks by table or index. Used only if throttling is off, since no server then sees the
   * consumption.
   */
  readonly #peaks = { read: new Map<string, Peak>(), write: new Map<string, Peak>() };
  #tidiedMs = 0;

  constructor(o: TollsOptions) {
    this.#o = o;
    this.#ring = new HashRing(o.servers);
  }

  get isHeld(): boolean {
    return this.#o.isHeld;
  }

  /** Takes tokens from the table, and returns the charge for the partition. Throws `Throttled`. */
  take(payer: Payer, units: number): Toll | Promise<Toll> {
    const cost = Math.round(units * unitTokens);
    const taken = this.#tokensOf(payer).take(cost);
    return typeof taken === 'string'
      ? this.#toll(payer, cost, taken)
      : taken.then((later) => this.#toll(payer, cost, later));
  }

  #toll({ kind, units, partitions }: Payer, cost: number, taken: string): Toll {
    if (taken === 'throttled') throw new Throttled('table');
    const most = partitionMax[kind];
    // If no server enforces the table's limit, each partition is limited to an equal share of it.
    const share = shareOf(taken === 'alone' ? Math.min(most, units / partitions) : most);
    return { cost, share, isHeld: true };
  }

  /** Returns a charge that the partition only counts, for use when throttling is off. */
  counted(group: number, kind: Kind, units: number): Toll {
    return this.at(group, kind, { cost: Math.round(units * unitTokens), share: 0, isHeld: false });
  }

  /** Measures a table's consumption when throttling is off. */
  measure({ id, kind }: Payer, units: number): void {
    if (this.#o.isHeld || units <= 0) return;
    const peaks = this.#peaks[kind];
    const nowMs = this.#o.clock.nowMs();
    let peak = peaks.get(id);
    if (peak === undefined) {
      if (peaks.size >= peaksMax) peaks.delete(peaks.keys().next().value!);
      peaks.set(id, (peak = new Peak(nowMs, false)));
    }
    peak.note(units, nowMs);
  }

  /**
   * The rates that exceed those of a new on-demand table. With throttling on, these are the rates
   * that the servers allow: a measured rate includes bursts, and allowing it would let a table grow
   * without waiting.
   */
  reachedRates(): readonly ReachedRate[] {
    const nowMs = this.#o.clock.nowMs();
    const allowed = [...this.#tables].flatMap(([bucket, { rate }]) =>
      rate.isOnDemand ? { ...payerIn(bucket), units: rate.units } : [],
    );
    const measured = (['read', 'write'] as const).flatMap((kind) =>
      [...this.#peaks[kind]].map(([id, peak]) => ({ id, kind, units: peak.highest(nowMs) })),
    );
    return [...allowed, ...measured]
      .map((rate) => ({ ...rate, units: Math.floor(rate.units) }))
      .filter(({ kind, units }) => units > onDemandUnits[kind]);
  }

  /** Adds the group's outstanding debt to a charge, and clears that debt. */
  at(group: number, kind: Kind, toll: Toll): Toll {
    const owed = this.#owed[kind].get(group);
    if (owed === undefined) return toll;
    this.#owed[kind].delete(group);
    return { ...toll, cost: toll.cost + owed };
  }

  /**
   * Handles a request that its partition did not serve: refunds the table's tokens, and restores
   * the debt that the charge included.
   */
  refused(payer: Payer, { group, units, toll }: Sent): void {
    const cost = Math.round(units * unitTokens);
    this.#oweAt(group, payer.kind, toll.cost - cost);
    this.#tokensOf(payer).giveBack(cost);
  }

  #oweAt(group: number, kind: Kind, cost: number): void {
    const owed = this.#owed[kind];
    if (cost > 0) owed.set(group, (owed.get(group) ?? 0) + cost);
  }

  /** Records that a request consumed `units` more than it paid for. */
  owe(payer: Payer, group: number, units: number): void {
    if (units <= 0) return;
    this.measure(payer, units);
    const cost = Math.round(units * unitTokens);
    this.#oweAt(group, payer.kind, cost);
    if (this.#o.isHeld) this.#tokensOf(payer).owe(cost);
  }

  /** Charges the table or index for consumption that no request carries to a partition. */
  charge(payer: Payer, units: number): void {
    this.measure(payer, units);
    if (this.#o.isHeld && units > 0) this.#tokensOf(payer).charge(Math.round(units * unitTokens));
  }

  #tokensOf({ id, kind, units, isOnDemand }: Payer): TableTokens {
    const bucket = bucketOf({ id, kind });
    let tokens = this.#tables.get(bucket);
    if (tokens === undefined) {
      const { router, clock } = this.#o;
      this.#forgetIdle(clock.nowMs());
      const askServer = (asked: TokensAsk) => this.#ask(asked);
      tokens = new TableTokens({ units, isOnDemand }, { bucket, router, clock, askServer });
      this.#tables.set(bucket, tokens);
    } else tokens.rate = { units, isOnDemand };
    return tokens;
  }

  #forgetIdle(nowMs: number): void {
    if (nowMs - this.#tidiedMs < idleMs) return;
    this.#tidiedMs = nowMs;
    for (const [bucket, tokens] of this.#tables)
      if (tokens.isIdleSince(nowMs - idleMs)) this.#tables.delete(bucket);
  }

  async #ask(asked: TokensAsk): Promise<TokensAnswer | undefined> {
    const { clock, ask } = this.#o;
    for (const server of this.#ring.serversOf(asked.bucket)) {
      if ((this.#away.get(server) ?? -Infinity) > clock.nowMs()) continue;
      const answer = await ask(server, asked);
      if (answer !== undefined) return answer;
      this.#away.set(server, clock.nowMs() + awayMs);
    }
    return undefined;
  }
}
