/**
 * The operations that drills perform on a simulated region. During a drill the timings are ideal:
 * nothing is slow or lost unless the drill causes it. A drill can therefore check stronger
 * properties and tighter deadlines than a run with random faults.
 */
import type { RegionConfig } from '../../../src/services/region/regionConfig.ts';
import { groupOf } from '../../../src/storage/placement.ts';
import { isAtRest } from '../atRest.ts';
import type { Until } from '../events.ts';
import { clientHosts, deeds } from '../faults.ts';
import type { FaultKind } from '../faults.ts';
import type { SeededRandom } from '../seededRandom.ts';
import type { RegionTimes, SimulatedRegion } from '../simulatedRegion.ts';
import { Workload } from '../workload.ts';
import type { SimulatedClient } from '../workload.ts';

export const perSecond = 1_000_000;

export const goodDay = {
  network: { delayUs: 500, jitterUs: 200, lost: 0 },
  disk: { cachedUs: 20, syncUs: 1_000 },
  objects: { answerUs: 5_000, failing: 0 },
} as const satisfies Partial<RegionTimes>;

/** Thrown when an expectation of a drill is not met. */
export class Shortfall extends Error {}

/** Runs `work`, and returns the message of its unmet expectation, or undefined if there is none. */
export async function shortfallOf(
  when: string,
  work: () => Promise<void>,
): Promise<string | undefined> {
  try {
    await work();
    return undefined;
  } catch (error) {
    if (!(error instanceof Shortfall)) throw error;
    return `${when} ${error.message}`;
  }
}

export type Drill = (ground: Ground) => Promise<void>;

/** The polling interval for conditions that no event signals. */
const lookUs = 20_000;
/** The time limit of every wait, unless a drill gives its own. */
const usualUs = 20 * perSecond;
const timeoutMs = 10_000;

export class Ground {
  readonly region: SimulatedRegion;
  readonly random: SeededRandom;
  /** Keys that the random workload does not use. They are enough to cover every group. */
  readonly keys = ['d0', 'd1', 'd2', 'd3', 'd4', 'd5'];
  readonly until: Until;
  #written = 0;

  constructor(region: SimulatedRegion, random: SeededRandom, until: Until) {
    this.region = region;
    this.random = random;
    this.until = until;
    region.network.times = goodDay.network;
    region.objects.times = goodDay.objects;
    for (const { state } of region.machines.values()) state.times = goodDay.disk;
  }

  /** Restores the timings that the seed chose. */
  leave(): void {
    const { network, objects, machines } = this.region;
    network.times = network.calm;
    objects.times = objects.calm;
    for (const { state } of machines.values()) state.times = state.calm;
  }

  get leaseUs(): number {
    return this.region.config.leaseMs * 1_000;
  }

  /** A key in group 1, which `region.leader` leads. */
  get firstKey(): string {
    return this.keys.find((key) => groupOf(key, this.region.config.groups.length) === 1)!;
  }

  pass(forUs: number): Promise<void> {
    return this.until(forUs);
  }

  /**
   * Runs the simulation until the condition is true. Fails with the given message after `withinUs`.
   */
  async reach(isSo: () => boolean, otherwise: string, withinUs = usualUs): Promise<void> {
    for (let leftUs = withinUs; !isSo(); leftUs -= lookUs) {
      if (leftUs <= 0) throw new Shortfall(`${otherwise} in ${withinUs / perSecond} s`);
      await this.until(lookUs);
    }
  }

  /** Runs the simulation until `work` settles, and returns its result. */
  async done<T>(work: Promise<T>, what: string): Promise<T> {
    let isOver = false;
    void Promise.allSettled([work]).then(() => (isOver = true));
    await this.until(usualUs, () => isOver);
    if (!isOver) throw new Shortfall(`${what}: did not finish in ${usualUs / perSecond} s`);
    return work.catch((error: unknown) => {
      throw new Shortfall(`${what}: ${String(error)}`);
    });
  }

  /** Waits until all nodes report that they are ready. */
  ready(withinUs?: number): Promise<void> {
    const machines = [...this.region.machines.values()];
    const isSo = (): boolean => machines.every((each) => each.ready && !each.closing);
    return this.reach(isSo, 'not all nodes are ready', withinUs);
  }

  /**
   * Waits until no node considers its disk slow. A node does so for a while after the disk has
   * recovered, and lets other nodes campaign first.
   */
  fast(): Promise<void> {
    const machines = [...this.region.machines.values()];
    return this.reach(() => !machines.some(({ node }) => node?.slow), 'a disk stays slow');
  }

  atRest(withinUs?: number): Promise<void> {
    const { groups, machines } = this.region;
    const running = () => [...machines.values()].filter(({ runs }) => runs);
    const isSo = (): boolean => groups.every((group) => isAtRest(group, running()));
    return this.reach(isSo, 'a group does not become quiescent', withinUs);
  }

  /** Restarts the node gracefully, as an operator would. */
  restart(node: string): void {
    this.region.say(`${node} is restarted`);
    this.region.close(node);
    this.region.start(node);
  }

  /**
   * Forces an election by making the leader's wall clock jump. The leader steps down in all its
   * groups, and can be elected again.
   */
  unseat(): void {
    this.region.machine(this.region.leader).clocks.setUs += 10 * perSecond;
  }

  /** Injects one of the simulator's faults for `forUs`. Returns a function that ends it early. */
  befall(kind: FaultKind, node: string, forUs: number): () => void {
    this.region.say(`${kind} ${node} for ${Math.round(forUs / 1_000)} ms`);
    let end = deeds[kind](this.region, this.random, node, forUs);
    const once = (): void => {
      end?.();
      end = undefined;
    };
    this.region.events.in(forUs, once);
    return once;
  }

  /** Runs `work` with a new client, which is stopped afterwards. */
  async withClient<T>(
    work: (client: SimulatedClient) => Promise<T>,
    config?: RegionConfig,
  ): Promise<T> {
    const client = this.region.clientOn(clientHosts[0]!, timeoutMs, config);
    return work(client).finally(() => client.life.end(true));
  }

  /** Writes a unique value to each key, and returns the values. */
  write(): Promise<readonly string[]> {
    const values = this.keys.map(() => `drilled ${(this.#written += 1)}`);
    return this.withClient(async ({ client }) => {
      const puts = this.keys.map((key, i) => client.put(key, values[i]!));
      await this.done(Promise.all(puts), 'a write');
      return values;
    });
  }

  /** Checks that strong reads of the keys return these values. */
  holds(values: readonly string[]): Promise<void> {
    return this.withClient(async ({ client }) => {
      const gets = this.keys.map((key) => client.get(key));
      const read = await this.done(Promise.all(gets), 'a read');
      const at = read.findIndex((value, i) => value !== values[i]);
      if (at >= 0) throw new Shortfall(`'${values[at]}' was written, and ${read[at]} is read`);
    });
  }

  /**
   * Runs `work` while all clients contend for one key with a few repeating values, and then checks
   * their history.
   */
  async amidClients(restUs: number, work: () => Promise<void>): Promise<void> {
    const { region, random } = this;
    const keys = [this.firstKey];
    const values = { repeats: true, valueBytes: 0 };
    const workload = new Workload({ events: region.events, random, keys, restUs, ...values });
    const clients = clientHosts.map((host) => region.clientOn(host, timeoutMs));
    clients.forEach((each, i) => void workload.run(`c${i}`, each.client, each));
    await work();
    workload.end();
    await this.reach(() => workload.running === 0, 'a client is not answered');
    for (const { life } of clients) life.end(true);
    const wrong = workload.wrong ?? workload.judge()?.why;
    if (wrong !== undefined) throw new Shortfall(wrong);
  }
}
