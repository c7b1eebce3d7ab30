/**
 * Several regions in one simulation, each with two endpoints, and the wide-area links between them.
 */
import type { RegionWire } from '../../src/services/global/regionWire.ts';
import { calmTimes } from './calmRegion.ts';
import { Endpoints } from './endpoints.ts';
import { Events } from './events.ts';
import { clientHosts } from './faults.ts';
import { SeededRandom } from './seededRandom.ts';
import { SimulatedRegion } from './simulatedRegion.ts';

const wayUs = 30_000;
const limitUs = 7_200_000_000;

export interface Site {
  readonly name: string;
  readonly region: SimulatedRegion;
  readonly endpoints: Endpoints;
}

export class SeveralRegions {
  readonly events = new Events();
  readonly random: SeededRandom;
  readonly sites: readonly Site[];
  /** The directions in which calls are lost, each written as `from to`. */
  readonly cuts = new Set<string>();
  /** The names of the regions that the operator's config lists. */
  named: readonly string[];
  /** Called after each cross-region call has been executed, before its response is sent. */
  answering: (call: string) => void = () => undefined;

  constructor(names: readonly string[], seed: number) {
    this.random = new SeededRandom(seed);
    this.named = names;
    this.sites = names.map((name, i) => {
      const region = new SimulatedRegion(10 * seed + i, calmTimes, false, this.events);
      const hosts = clientHosts.slice(-2);
      const endpoints = new Endpoints({ region, random: this.random, hosts, places: true });
      for (const endpoint of endpoints.all) endpoint.regions = this.#wireOf(name);
      return { name, region, endpoints };
    });
  }

  get nowMs(): number {
    return this.events.nowUs / 1_000;
  }

  seconds(count: number): Promise<void> {
    return new Promise((done) => this.events.in(count * 1_000_000, done));
  }

  /** Waits until the condition holds, and returns the simulated seconds that this took. */
  async until(isSo: () => boolean | Promise<boolean>): Promise<number> {
    const beganMs = this.nowMs;
    while (!(await isSo())) {
      if (this.nowMs - beganMs > 300_000) throw new Error(`the condition never becomes true: ${String(isSo)}`);
      await this.seconds(0.25);
    }
    return (this.nowMs - beganMs) / 1_000;
  }

  /** Cuts a region off from all others, in both directions. */
  cutOff({ name }: Site): void {
    for (const other of this.named.filter((each) => each !== name))
      this.cuts.add(`${name} ${other}`).add(`${other} ${name}`);
  }

  #travel(from: string, to: string): Promise<void> {
    return new Promise((done) => {
      if (from === to) done();
      else if (!this.cuts.has(`${from} ${to}`)) this.events.in(this.random.around(wayUs), done);
    });
  }

  #wireOf(own: string): RegionWire {
    const call = async (to: string, text: string): Promise<string> => {
      await this.#travel(own, to);
      const { endpoints } = this.sites.find(({ name }) => name === to)!;
      const reply = await this.random.pick(endpoints.all).reply(text);
      this.answering(text);
      await this.#travel(to, own);
      return reply;
    };
    return { own, names: () => this.named, call };
  }
}

/** Runs `work` in new regions, and advances simulated time until it completes. */
export async function inRegions<T>(
  names: readonly string[],
  work: (world: SeveralRegions, first: Site, second: Site, third: Site) => Promise<T>,
  seed = 1,
): Promise<T> {
  const world = new SeveralRegions(names, seed);
  const { sites } = world;
  try {
    for (const { region, endpoints } of sites) {
      region.startAll();
      region.startHealers();
      endpoints.begin();
    }
    const done = work(world, sites[0]!, sites[1]!, sites[2]!);
    let isOver = false;
    void Promise.allSettled([done]).then(() => (isOver = true));
    await world.events.until(limitUs, () => isOver);
    const wrong = sites.flatMap(({ region, endpoints }) => region.wrong ?? endpoints.wrong ?? []);
    if (wrong.length > 0 || !isOver) throw new Error(wrong[0] ?? 'the test does not finish within its simulated time limit');
    return await done;
  } finally {
    for (const { region } of sites.toReversed()) region.end();
  }
}
