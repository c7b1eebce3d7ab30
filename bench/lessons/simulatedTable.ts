/**
 * Simulates a table under load in virtual time, using production admission code: the routers'
 * admission clients, a server's token buckets for the table, and each partition's buckets.
 *
 * Invariant: The result of a run depends only on its demand.
 */
import { partitionMax } from '../../src/services/admission/limits.ts';
import { PartitionBuckets } from '../../src/services/admission/partitionBuckets.ts';
import { TableBuckets } from '../../src/services/admission/tableBuckets.ts';
import { Throttled, Tolls } from '../../src/services/admission/tolls.ts';
import type { TollsOptions } from '../../src/services/admission/tolls.ts';
import type { TableRate } from '../../src/services/admission/tableLimits.ts';
import { SimulatedClock } from './simulatedClock.ts';

/**
 * The admission policy. `global` uses tokens for the whole table, as triad does. A function instead
 * returns each partition's own share of the table's capacity.
 */
export type Admission = 'global' | ((partition: number) => number);

export interface TableOptions extends TableRate {
  readonly admission: Admission;
  readonly routers?: number;
  readonly batchesPerSecond?: number;
}

export interface Served {
  /** In capacity units. */
  readonly served: number;
  readonly throttled: number;
}

/**
 * Each second's demand is divided into this many batches, each admitted or throttled as a whole.
 */
const usualParts = 4;

export class SimulatedTable {
  readonly clock = new SimulatedClock();
  readonly #o: TableOptions;
  readonly #buckets: PartitionBuckets;
  readonly #tolls: readonly Tolls[];
  #next = 0;

  constructor(o: TableOptions) {
    const { clock } = this;
    const { nowMs } = clock;
    this.#o = o;
    this.#buckets = new PartitionBuckets({ node: 'n1', nowMs, startedMs: 0 });
    const server = new TableBuckets({ run: 'first', nowMs });
    this.#tolls = Array.from({ length: o.routers ?? 1 }, (_, i) => {
      const ask: TollsOptions['ask'] = (_server, asked) => Promise.resolve(server.answer(asked));
      return new Tolls({ clock, router: `r${i}`, isHeld: true, servers: ['n1'], ask });
    });
  }

  /** An undefined `partition` skips the partition's own limit. */
  async #admits(partition: number | undefined, units: number): Promise<boolean> {
    const asked = { partition: `${partition}`, term: 1, followers: [], kind: 'write' } as const;
    const cost = Math.max(1, Math.round(units * 1_000));
    const { admission, units: all, isOnDemand } = this.#o;
    if (admission !== 'global') {
      const share = admission(partition ?? 0);
      return this.#buckets.admit({ ...asked, cost, share }) !== 'throttled';
    }
    const payer = { id: 't', kind: 'write', partitions: 1, units: all, isOnDemand } as const;
    this.#next = (this.#next + 1) % this.#tolls.length;
    try {
      const toll = await this.#tolls[this.#next]!.take(payer, cost / 1_000);
      if (partition === undefined) return true;
      return (
        this.#buckets.admit({ ...asked, cost: toll.cost, share: toll.share / 1_000 }) !==
        'throttled'
      );
    } catch (error) {
      if (error instanceof Throttled) return false;
      throw error;
    }
  }

  /**
   * Empties the partitions' burst capacity, as after sustained load, by giving them a tiny share.
   */
  beginSpent(partitions: number): void {
    for (let partition = 0; partition < partitions; partition += 1) {
      const asked = { partition: `${partition}`, term: 1, followers: [], kind: 'write' } as const;
      this.#buckets.admit({ ...asked, cost: 1, share: 0.01 });
    }
  }

  /** A partition's saved burst capacity, in capacity units. */
  kept(partition: number): number {
    return this.#buckets.kept(`${partition}`, 'write') / 1_000;
  }

  /** Simulates one second. `demand` has the capacity units requested from each partition. */
  async second(demand: readonly number[]): Promise<readonly Served[]> {
    const { batchesPerSecond = usualParts } = this.#o;
    const sums = demand.map(() => ({ served: 0, throttled: 0 }));
    for (let part = 0; part < batchesPerSecond; part += 1) {
      for (const [partition, units] of demand.entries()) {
        if (units <= 0) continue;
        const each = units / batchesPerSecond;
        void this.#admits(partition, each).then((admitted) => {
          sums[partition]![admitted ? 'served' : 'throttled'] += each;
        });
      }
      await this.clock.pass(1_000 / batchesPerSecond);
    }
    return sums;
  }

  /** A faster way to simulate a steady second, in which no partition is near its own limit. */
  async steadySecond(units: number): Promise<Served> {
    const admitted = units === 0 || this.#admits(undefined, units);
    await this.clock.pass(1_000);
    return (await admitted) ? { served: units, throttled: 0 } : { served: 0, throttled: units };
  }
}

export const sumOf = (all: readonly Served[]): Served => ({
  served: all.reduce((sum, { served }) => sum + served, 0),
  throttled: all.reduce((sum, { throttled }) => sum + throttled, 0),
});

/** Divides the capacity equally among partitions, as DynamoDB originally did. */
export const equalShare =
  (units: number, partitions: number): Admission =>
  () =>
    Math.min(partitionMax.write, units / partitions);
