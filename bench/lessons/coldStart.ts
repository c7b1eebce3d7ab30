/**
 * Simulates all routers losing their caches at once under load, and measures the resulting metadata
 * traffic. The routers, their caches and the metadata service are production code, connected by a
 * simulated network to storage nodes of limited capacity.
 *
 * For comparison, it also models the conventional cache that the DynamoDB paper describes, which
 * fetches a table's whole partition map on first use and has a hit rate of 99.75%.
 */
import { RouteServer } from '../../src/services/metadata/routeServer.ts';
import { Router } from '../../src/services/router/router.ts';
import type { Clock } from '../../src/world/clock.ts';
import type { Address, Link, LinkEvents, Wire } from '../../src/world/wire.ts';
import { randomOf } from '../store/loads.ts';
import { SimulatedClock } from './simulatedClock.ts';
import { Caches, groupOf, idOf, queuedReads, tickMs } from './simulatedStorage.ts';

const region = 'simulated';
const address: Address = { host: 'm1', port: 1 };
/** The steady-state hit rate of the conventional cache. */
const oldHits = 0.9975;
/** Tables come into use gradually, so that their cached records do not all expire together. */
const comingMs = 1_000;
const warmMs = 1_100;
const lastMs = 50;
/** The length of a sample. A busy router touches most of its tables within a few samples. */
export const stepMs = 2;

export interface Load {
  readonly routers: number;
  readonly tables: number;
  /** The total over all routers. */
  readonly requestsPerSecond: number;
}

export interface Step {
  /** The client requests that started in this sample, and how many of them hit every cache. */
  requests: number;
  hits: number;
  /** Queries to the metadata service, and reads of table records. */
  asked: number;
  read: number;
  /** The fetches that the conventional cache would have made. */
  old: number;
  /** The latencies of the requests that succeeded. */
  readonly tookMs: number[];
}

const newStep = (): Step => {
  return { requests: 0, hits: 0, asked: 0, read: 0, old: 0, tookMs: [] };
};

/** Delivers frames in order, after 1 ms. */
class SimulatedWire implements Wire {
  readonly #clock: Clock;
  #door: LinkEvents | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  async listen(at: Address, events: LinkEvents) {
    this.#door = events;
    return { address: at, close: async () => undefined };
  }

  async connect(_: Address, events: LinkEvents): Promise<Link> {
    const [here, there] = [events, this.#door!].map((side) => ({ onFrame: side.frame }));
    const linkTo = (own: typeof here, other: () => Link, to: typeof here): Link => ({
      remote: '',
      send: (content) => {
        this.#clock.after(1, () => to!.onFrame(Buffer.from(content), other()));
        return true;
      },
      heardBy: (onFrame) => void (own!.onFrame = onFrame),
      close: () => undefined,
    });
    const client: Link = linkTo(here, () => server, there);
    const server: Link = linkTo(there, () => client, here);
    return client;
  }
}

async function startedServer(wire: Wire, tables: number): Promise<RouteServer> {
  const server = new RouteServer({ region, address, wire });
  await server.start();
  for (let table = 0; table < tables; table += 1) {
    const owner = { group: groupOf(table), from: '', until: null, generation: 1 };
    server.routes.hear({
      table: idOf(table),
      route: { ...owner, leader: 'n1', epoch: 1, round: 1 },
    });
  }
  return server;
}

class LoadedRouters {
  readonly #load: Load;
  readonly #clock: Clock;
  readonly #random = randomOf(1);
  readonly #stored: () => Promise<void>;
  readonly #routers: readonly Router[];
  #caches: readonly Caches[];
  /** When each entry of the conventional caches expires, indexed by router and then by table. */
  readonly #old: number[];
  /** The lifetime of a conventional cache entry, chosen to yield the target hit rate. */
  readonly #keptMs: number;
  /** The sample in which events are currently counted. */
  step = newStep();

  constructor(load: Load, clock: Clock, wire: Wire) {
    const { routers, tables, requestsPerSecond } = load;
    const entries = routers * tables;
    this.#load = load;
    this.#clock = clock;
    this.#stored = queuedReads(clock, this.#random);
    const o = { instances: [address], region, wire, clock };
    this.#routers = Array.from({ length: routers }, () => new Router(o));
    this.#caches = this.#empty();
    this.#keptMs = (1_000 * entries) / requestsPerSecond / (1 - oldHits);
    // Staggers the expiry times, as in a steady state.
    this.#old = Array.from({ length: entries }, (_, i) => comingMs + (this.#keptMs * i) / entries);
    clock.every(tickMs, () => {
      for (let i = 0; i < (requestsPerSecond * tickMs) / 1_000; i += 1) void this.#request();
    });
  }

  #empty(): readonly Caches[] {
    const read = (of: string): Promise<void> => {
      if (of === 'metadata') this.step.read += 1;
      return this.#stored();
    };
    return this.#routers.map((router) => new Caches(router, this.#clock, read));
  }

  /** Discards all cached tables and routes. */
  forget(): void {
    this.#caches = this.#empty();
    this.#old.fill(0);
  }

  async #request(): Promise<void> {
    const { step } = this;
    const { tables } = this.#load;
    const nowMs = this.#clock.nowMs();
    const entry = Math.floor(this.#random() * this.#old.length);
    const [caches, table] = [this.#caches[Math.floor(entry / tables)]!, entry % tables];
    if (table / tables > nowMs / comingMs) return;
    step.requests += 1;
    if (caches.has(table)) step.hits += 1;
    if (this.#old[entry]! <= nowMs) {
      step.old += 1;
      this.#old[entry] = nowMs + this.#keptMs;
    }
    await caches.getItem(table, `${step.requests}`).then(
      () => step.tookMs.push(this.#clock.nowMs() - nowMs),
      () => undefined,
    );
  }
}

/** Returns the samples of the second before all caches are lost, and of the second after. */
export async function coldStart(load: Load): Promise<Record<'warm' | 'cold', readonly Step[]>> {
  const clock = new SimulatedClock();
  const wire = new SimulatedWire(clock);
  const server = await startedServer(wire, load.tables);
  const routers = new LoadedRouters(load, clock, wire);
  const second = async (): Promise<readonly Step[]> => {
    const steps = Array.from({ length: 1_000 / stepMs }, newStep);
    for (const step of steps) {
      const before = server.asked;
      routers.step = step;
      await clock.pass(stepMs);
      step.asked = server.asked - before;
    }
    return steps;
  };
  await clock.pass(warmMs);
  const warm = await second();
  routers.forget();
  const cold = await second();
  // Lets the last requests finish under the same load.
  routers.step = newStep();
  await clock.pass(lastMs);
  return { warm, cold };
}
