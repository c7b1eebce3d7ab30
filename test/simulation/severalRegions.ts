/** Simulated regions in one world, each with two endpoints, and the long ways between them. */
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
  /** What goes from the first to the second is lost: `from to`. */
  readonly cuts = new Set<string>();
  /** Those that the operator's file has. */
  named: readonly string[];
  /** Told of each call between regions that has been done, before its answer goes back. */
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

  /** Gives the seconds that it took. */
  async until(isSo: () => boolean | Promise<boolean>): Promise<number> {
    const beganMs = this.nowMs;
    while (!(await isSo())) {
      if (this.nowMs - beganMs > 300_000) throw new Error(`it never comes to be: ${String(isSo)}`);
      await this.seconds(0.25);
    }
    return (this.nowMs - beganMs) / 1_000;
  }

  /** From all others, both ways. */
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

/** Time passes as long as the work waits for it. */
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
    if (wrong.length > 0 || !isOver) throw new Error(wrong[0] ?? 'the work does not end');
    return await done;
  } finally {
    for (const { region } of sites.toReversed()) region.end();
  }
}
