/**
 * What an endpoint's requests pay: tokens of their table, from a server of `GlobalAdmission`, and a toll at
 * the partition that serves them. What must hold: what a request turns out to have consumed is charged, if
 * not with itself then with the next one.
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

/** A table, or a global index, as far as one kind of requests goes. */
export interface Payer extends TableRate {
  /** Its id. */
  readonly id: string;
  readonly kind: Kind;
  /** In how many partitions it stands. */
  readonly partitions: number;
}

/** `partition`: the table has capacity left, and what the request goes to has not. */
export class Throttled extends Error {
  override readonly name = 'Throttled';
  readonly by: 'table' | 'partition';

  constructor(by: 'table' | 'partition') {
    super(`the ${by} has no capacity left`);
    this.by = by;
  }
}

/** A request on its way to a partition. */
export interface Sent {
  readonly group: number;
  /** What its table has paid for it. */
  readonly units: number;
  readonly toll: Toll;
}

/** A rate that a table or index is known to support, in units a second. */
export type ReachedRate = Pick<Payer, 'id' | 'kind' | 'units'>;

export interface TollsOptions {
  readonly clock: Clock;
  /** Of this endpoint, and of this start of it. */
  readonly router: string;
  /** What is beyond the limits is refused; else it is only counted. */
  readonly isHeld: boolean;
  /** The nodes that may have a server. */
  readonly servers: readonly string[];
  /** Undefined: there is none, or it does not answer. */
  readonly ask: (server: string, asked: TokensAsk) => Promise<TokensAnswer | undefined>;
}

/** The name of a table's bucket at its server. */
const bucketOf = ({ id, kind }: Pick<Payer, 'id' | 'kind'>): string => `${kind} ${id}`;

export function payerIn(bucket: string): Pick<Payer, 'id' | 'kind'> {
  const [kind, id = ''] = bucket.split(' ');
  return { id, kind: kind === 'read' ? kind : 'write' };
}

const shareOf = (units: number): number => Math.ceil(units * 1_000);
/** A server that did not answer is left alone for so long, if there is another. */
const awayMs = 5_000;
/** A table that nobody has used for so long is forgotten: it may be gone. */
const idleMs = 3_600_000;

const peaksMax = 10_000;

export class Tolls {
  readonly #o: TollsOptions;
  readonly #ring: HashRing;
  readonly #away = new Map<string, number>();
  readonly #tables = new Map<string, TableTokens>();
  /** Of groups, and of each kind: what was consumed there and not charged yet. */
  readonly #owed = { read: new Map<number, number>(), write: new Map<number, number>() };
  /** By table or index, if nothing is throttled: then no server sees what they consume. */
  readonly #peaks = { read: new Map<string, Peak>(), write: new Map<string, Peak>() };
  #tidiedMs = 0;

  constructor(o: TollsOptions) {
    this.#o = o;
    this.#ring = new HashRing(o.servers);
  }

  get isHeld(): boolean {
    return this.#o.isHeld;
  }

  /** Gives what a request is to bring to its partition. Throws `Throttled`. */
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
    // Where nobody looks after the whole table each partition is held to its part of it.
    const share = shareOf(taken === 'alone' ? Math.min(most, units / partitions) : most);
    return { cost, share, isHeld: true };
  }

  /** Where nothing is held to its limits. */
  counted(group: number, kind: Kind, units: number): Toll {
    return this.at(group, kind, { cost: Math.round(units * unitTokens), share: 0, isHeld: false });
  }

  /** Measures the consumption of a table that is not throttled. */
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
   * The rates above a new on-demand table's. Under throttling these are the rates that the servers
   * allow: a measured one includes bursts, and allowing it would let a table grow without waiting.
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

  /** With what was consumed there before and not charged. */
  at(group: number, kind: Kind, toll: Toll): Toll {
    const owed = this.#owed[kind].get(group);
    if (owed === undefined) return toll;
    this.#owed[kind].delete(group);
    return { ...toll, cost: toll.cost + owed };
  }

  /** Its partition did not serve it: the table has consumed nothing, and what was owed there still is. */
  refused(payer: Payer, { group, units, toll }: Sent): void {
    const cost = Math.round(units * unitTokens);
    this.#oweAt(group, payer.kind, toll.cost - cost);
    this.#tokensOf(payer).giveBack(cost);
  }

  #oweAt(group: number, kind: Kind, cost: number): void {
    const owed = this.#owed[kind];
    if (cost > 0) owed.set(group, (owed.get(group) ?? 0) + cost);
  }

  /** A request consumed more than it paid for. */
  owe(payer: Payer, group: number, units: number): void {
    if (units <= 0) return;
    this.measure(payer, units);
    const cost = Math.round(units * unitTokens);
    this.#oweAt(group, payer.kind, cost);
    if (this.#o.isHeld) this.#tokensOf(payer).owe(cost);
  }

  /** For what no request brings to a partition. */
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
