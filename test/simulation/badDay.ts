/**
 * A simulated region under client load, into which a test injects one kind of fault repeatedly.
 *
 * Invariants: The specs' invariants hold after every event, and the clients' history is
 * linearizable.
 */
import { calmTimes } from './calmRegion.ts';
import { Ground, perSecond } from './drills/ground.ts';
import type { Until } from './events.ts';
import { InvariantWatch } from './invariantWatch.ts';
import { SeededRandom } from './seededRandom.ts';
import { SimulatedRegion } from './simulatedRegion.ts';
import type { RegionTimes } from './simulatedRegion.ts';
import { Workload } from './workload.ts';
import type { SimulatedClient } from './workload.ts';

const keys = ['a', 'b'];
const busyHosts = ['c1', 'c2', 'c3'];
const timeoutMs = 10_000;
const restUs = 150_000;

export class BadDay {
  readonly region: SimulatedRegion;
  readonly ground: Ground;
  readonly random: SeededRandom;
  readonly #workload: Workload;
  readonly #own: SimulatedClient;
  #wrong: string | undefined;
  #calls = 0;

  constructor(seed: number, times: Partial<RegionTimes>) {
    this.region = new SimulatedRegion(seed, { ...calmTimes, leaseMs: 1_000, ...times });
    this.random = new SeededRandom(seed);
    const { region, random } = this;
    const { events } = region;
    const workload = new Workload({ events, random, keys, restUs, repeats: false, valueBytes: 0 });
    const watch = new InvariantWatch(region, {
      taken: ({ value }) => workload.taken(value),
      restarted: () => undefined,
    });
    events.after = () => (this.#wrong ??= region.wrong ?? workload.wrong ?? watch.look());
    this.#workload = workload;
    this.#own = region.clientOn('c0', timeoutMs);
    this.ground = new Ground(region, random, this.#until);
  }

  readonly #until: Until = async (forUs, isOver = () => false) => {
    const { events } = this.region;
    await events.until(events.nowUs + forUs, () => this.#wrong !== undefined || isOver());
    if (this.#wrong !== undefined) throw new Error(this.#wrong);
  };

  get nowMs(): number {
    return this.region.events.nowUs / 1_000;
  }

  async begin(): Promise<void> {
    const { region } = this;
    region.startAll();
    region.startHealers();
    for (const host of busyHosts) {
      const each = region.clientOn(host, timeoutMs);
      void this.#workload.run(host, each.client, each);
    }
    await this.whole();
  }

  /**
   * Waits until all nodes are ready, and then for a random time, so that successive faults hit
   * different phases of a lease.
   */
  async whole(): Promise<void> {
    await this.ground.fast();
    await this.ground.ready();
    await this.ground.pass(this.random.below(perSecond / 2));
    await this.ground.ready();
  }

  /** Starts ten writes a second, and returns the time until the first of them is acknowledged. */
  async pauseMs(): Promise<number> {
    const beganMs = this.nowMs;
    let isOver = false;
    while (!isOver) {
      if (this.nowMs - beganMs > timeoutMs) throw new Error(`no write in ${timeoutMs} ms`);
      const put = this.#workload.put(this.#caller, this.#own.client, keys[0]!);
      void put.then(({ status }) => (isOver ||= status === 'ok'));
      await this.#until(perSecond / 10, () => isOver);
    }
    return this.nowMs - beganMs;
  }

  /**
   * Returns the statuses of a consistent read and a write by a client that can reach only this
   * node.
   */
  async askAlone(node: string): Promise<readonly string[]> {
    const { region } = this;
    const others = region.hosts.filter((host) => host !== node);
    const heals = others.map((other) => region.network.cut('c9', other));
    const { client, life } = region.clientOn('c9', 500);
    const outcomes = await Promise.all([
      this.#workload.get(this.#caller, client, keys[0]!),
      this.#workload.put(this.#caller, client, keys[1]!),
    ]);
    life.end(true);
    for (const heal of heals) heal();
    return outcomes.map(({ status }) => status);
  }

  get #caller(): string {
    return `own.${(this.#calls += 1)}`;
  }

  async judge(): Promise<void> {
    const workload = this.#workload;
    workload.end();
    await this.ground.reach(() => workload.running === 0, 'a client is not answered');
    const reads = keys.map((key) => workload.get(this.#caller, this.#own.client, key));
    const last = await this.ground.done(Promise.all(reads), 'a read');
    if (last.some(({ status }) => status !== 'ok')) throw new Error('the final read of a key failed');
    const found = workload.judge();
    if (found !== undefined) throw new Error(found.why);
  }
}

/**
 * The number of rounds per region. A small number keeps its history short and makes a failing round
 * quick to reproduce.
 */
const roundsOfDay = 10;

/**
 * Calls `harm` for the given number of rounds, and returns the result of each. The region is
 * healthy at the start of every round.
 */
export async function badDays<T>(
  rounds: number,
  harm: (day: BadDay, round: number) => Promise<T>,
  times: Partial<RegionTimes> = {},
): Promise<readonly T[]> {
  const given: T[] = [];
  for (let seed = Number(process.env['BISIM_SEED'] ?? 1); given.length < rounds; seed += 1) {
    const day = new BadDay(seed, times);
    try {
      await day.begin();
      for (let round = 0; round < roundsOfDay && given.length < rounds; round += 1) {
        given.push(await harm(day, round));
        await day.whole();
      }
      await day.judge();
    } catch (cause) {
      throw new Error(`with BISIM_SEED=${seed}, at ${day.nowMs} ms: ${String(cause)}`, { cause });
    } finally {
      day.region.end();
    }
  }
  return given;
}
