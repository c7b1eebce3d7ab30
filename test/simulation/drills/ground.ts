/**
 * A region that has come through its storm, on a good day: nothing is slow and nothing is lost but by
 * what a drill does. So a drill can ask for more than a storm can, and sooner.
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

/** What a drill asks for does not hold. */
export class Shortfall extends Error {}

/** Undefined: all holds that the work asks for. */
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

/** Between two looks at what no event tells. */
const lookUs = 20_000;
/** For whatever is waited for, unless a drill says otherwise. */
const usualUs = 20 * perSecond;
const timeoutMs = 10_000;

export class Ground {
  readonly region: SimulatedRegion;
  readonly random: SeededRandom;
  /** Nobody has had them before. With so few each group has some. */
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

  /** The good day is over. */
  leave(): void {
    const { network, objects, machines } = this.region;
    network.times = network.calm;
    objects.times = objects.calm;
    for (const { state } of machines.values()) state.times = state.calm;
  }

  get leaseUs(): number {
    return this.region.config.leaseMs * 1_000;
  }

  /** One of the first group, which `region.leader` leads. */
  get firstKey(): string {
    return this.keys.find((key) => groupOf(key, this.region.config.groups.length) === 1)!;
  }

  pass(forUs: number): Promise<void> {
    return this.until(forUs);
  }

  /** Fails with `otherwise` where it is not so in time. */
  async reach(isSo: () => boolean, otherwise: string, withinUs = usualUs): Promise<void> {
    for (let leftUs = withinUs; !isSo(); leftUs -= lookUs) {
      if (leftUs <= 0) throw new Shortfall(`${otherwise} in ${withinUs / perSecond} s`);
      await this.until(lookUs);
    }
  }

  /** Lets the world go on until some work is done. */
  async done<T>(work: Promise<T>, what: string): Promise<T> {
    let isOver = false;
    void Promise.allSettled([work]).then(() => (isOver = true));
    await this.until(usualUs, () => isOver);
    if (!isOver) throw new Shortfall(`${what}: no end in ${usualUs / perSecond} s`);
    return work.catch((error: unknown) => {
      throw new Shortfall(`${what}: ${String(error)}`);
    });
  }

  /** All nodes say that they are. */
  ready(withinUs?: number): Promise<void> {
    const machines = [...this.region.machines.values()];
    const isSo = (): boolean => machines.every(({ ready, closing }) => ready && !closing);
    return this.reach(isSo, 'not all nodes are ready', withinUs);
  }

  /** A node takes its disk for slow for a while after it was, and lets others stand first. */
  fast(): Promise<void> {
    const machines = [...this.region.machines.values()];
    return this.reach(() => !machines.some(({ node }) => node?.slow), 'a disk stays slow');
  }

  atRest(withinUs?: number): Promise<void> {
    const { groups, machines } = this.region;
    const running = () => [...machines.values()].filter(({ runs }) => runs);
    const isSo = (): boolean => groups.every((group) => isAtRest(group, running()));
    return this.reach(isSo, 'a group does not come to rest', withinUs);
  }

  /** In order, as an operator has it done. */
  restart(node: string): void {
    this.region.say(`${node} is started again`);
    this.region.close(node);
    this.region.start(node);
  }

  /** The leader's clock is set: it gives up all that it leads, and is there to be elected again. */
  unseat(): void {
    this.region.machine(this.region.leader).clocks.setUs += 10 * perSecond;
  }

  /** One of the storm's faults; gives what ends it. */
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

  /** A client for some work, and no longer. */
  async withClient<T>(
    work: (client: SimulatedClient) => Promise<T>,
    config?: RegionConfig,
  ): Promise<T> {
    const client = this.region.clientOn(clientHosts[0]!, timeoutMs, config);
    return work(client).finally(() => client.life.end(true));
  }

  /** Each key gets a value that none had before; gives them. */
  write(): Promise<readonly string[]> {
    const values = this.keys.map(() => `drilled ${(this.#written += 1)}`);
    return this.withClient(async ({ client }) => {
      const puts = this.keys.map((key, i) => client.put(key, values[i]!));
      await this.done(Promise.all(puts), 'a write');
      return values;
    });
  }

  /** Strong reads give them. */
  holds(values: readonly string[]): Promise<void> {
    return this.withClient(async ({ client }) => {
      const gets = this.keys.map((key) => client.get(key));
      const read = await this.done(Promise.all(gets), 'a read');
      const at = read.findIndex((value, i) => value !== values[i]);
      if (at >= 0) throw new Shortfall(`'${values[at]}' was written, and ${read[at]} is read`);
    });
  }

  /** All clients are at one key meanwhile, whose few values come again; their history is checked. */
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
