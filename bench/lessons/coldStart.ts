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
import type { Clock } from '../../src/platform/clock.ts';
import type { Address, Link, LinkEvents, Wire } from '../../src/platform/wire.ts';
import { seededRandom } from '../store/loads.ts';
import { SimulatedClock } from './simulatedClock.ts';
import { EndpointCaches, groupOf, idOf, queuedReads, tickMs } from './simulatedStorage.ts';

const region = 'simulated';
const address: Address = { host: 'm1', port: 1 };
/** The steady-state hit rate of the conventional cache. */
const conventionalHitRate = 0.9975;
/** Tables come into use gradually, so that their cached records do not all expire together. */
const rampUpMs = 1_000;
const warmUpMs = 1_100;
const drainMs = 50;
/** The length of a sample. A busy router touches most of its tables within a few samples. */
export const sampleMs = 2;

export interface Load {
  readonly routers: number;
  readonly tables: number;
  /** The total over all routers. */
  readonly requestsPerSecond: number;
}

export interface Sample {
  /** The client requests that started in this sample, and how many of them hit every cache. */
  requests: number;
  hits: number;
  /** Queries to the metadata service, and reads of table records. */
  serviceQueries: number;
  recordReads: number;
  /** The fetches that the conventional cache would have made. */
  conventionalFetches: number;
  /** The latencies of the requests that succeeded. */
  readonly latenciesMs: number[];
}

const newSample = (): Sample => {
  return {
    requests: 0,
    hits: 0,
    serviceQueries: 0,
    recordReads: 0,
    conventionalFetches: 0,
    latenciesMs: [],
  };
};

/** Delivers frames in order, after 1 ms. */
class SimulatedWire implements Wire {
  readonly #clock: Clock;
  #listener: LinkEvents | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  async listen(listenAddress: Address, events: LinkEvents) {
    this.#listener = events;
    return { address: listenAddress, close: async () => undefined };
  }

  async connect(_: Address, events: LinkEvents): Promise<Link> {
    const [clientSide, serverSide] = [events, this.#listener!].map((side) => ({
      onFrame: side.frame,
    }));
    const linkTo = (
      side: typeof clientSide,
      peerLink: () => Link,
      peerSide: typeof clientSide,
    ): Link => ({
      remote: '',
      send: (content) => {
        this.#clock.after(1, () => peerSide!.onFrame(Buffer.from(content), peerLink()));
        return true;
      },
      heardBy: (onFrame) => void (side!.onFrame = onFrame),
      close: () => undefined,
    });
    const client: Link = linkTo(clientSide, () => server, serverSide);
    const server: Link = linkTo(serverSide, () => client, clientSide);
    return client;
  }
}

async function startServer(wire: Wire, tables: number): Promise<RouteServer> {
  const server = new RouteServer({ region, address, wire });
  await server.start();
  for (let table = 0; table < tables; table += 1) {
    const owner = { group: groupOf(table), from: '', until: null, generation: 1 };
    server.routes.applyUpdate({
      table: idOf(table),
      route: { ...owner, leader: 'n1', epoch: 1, round: 1 },
    });
  }
  return server;
}

class LoadedRouters {
  readonly #load: Load;
  readonly #clock: Clock;
  readonly #random = seededRandom(1);
  readonly #readStorage: () => Promise<void>;
  readonly #routers: readonly Router[];
  #caches: readonly EndpointCaches[];
  /** When each entry of the conventional caches expires, indexed by router and then by table. */
  readonly #conventionalExpiryMs: number[];
  /** The lifetime of a conventional cache entry, chosen to yield the target hit rate. */
  readonly #conventionalTtlMs: number;
  /** The sample in which events are currently counted. */
  sample = newSample();

  constructor(load: Load, clock: Clock, wire: Wire) {
    const { routers, tables, requestsPerSecond } = load;
    const entries = routers * tables;
    this.#load = load;
    this.#clock = clock;
    this.#readStorage = queuedReads(clock, this.#random);
    const options = { instances: [address], region, wire, clock };
    this.#routers = Array.from({ length: routers }, () => new Router(options));
    this.#caches = this.#createCaches();
    this.#conventionalTtlMs = (1_000 * entries) / requestsPerSecond / (1 - conventionalHitRate);
    // Staggers the expiry times, as in a steady state.
    this.#conventionalExpiryMs = Array.from(
      { length: entries },
      (_, i) => rampUpMs + (this.#conventionalTtlMs * i) / entries,
    );
    clock.every(tickMs, () => {
      for (let i = 0; i < (requestsPerSecond * tickMs) / 1_000; i += 1) void this.#request();
    });
  }

  #createCaches(): readonly EndpointCaches[] {
    const read = (kind: string): Promise<void> => {
      if (kind === 'metadata') this.sample.recordReads += 1;
      return this.#readStorage();
    };
    return this.#routers.map((router) => new EndpointCaches(router, this.#clock, read));
  }

  /** Discards all cached tables and routes. */
  clearCaches(): void {
    this.#caches = this.#createCaches();
    this.#conventionalExpiryMs.fill(0);
  }

  async #request(): Promise<void> {
    const { sample } = this;
    const { tables } = this.#load;
    const nowMs = this.#clock.nowMs();
    const entry = Math.floor(this.#random() * this.#conventionalExpiryMs.length);
    const [caches, table] = [this.#caches[Math.floor(entry / tables)]!, entry % tables];
    if (table / tables > nowMs / rampUpMs) return;
    sample.requests += 1;
    if (caches.has(table)) sample.hits += 1;
    if (this.#conventionalExpiryMs[entry]! <= nowMs) {
      sample.conventionalFetches += 1;
      this.#conventionalExpiryMs[entry] = nowMs + this.#conventionalTtlMs;
    }
    await caches.getItem(table, `${sample.requests}`).then(
      () => sample.latenciesMs.push(this.#clock.nowMs() - nowMs),
      () => undefined,
    );
  }
}

/** Returns the samples of the second before all caches are lost, and of the second after. */
export async function coldStart(load: Load): Promise<Record<'warm' | 'cold', readonly Sample[]>> {
  const clock = new SimulatedClock();
  const wire = new SimulatedWire(clock);
  const server = await startServer(wire, load.tables);
  const routers = new LoadedRouters(load, clock, wire);
  const sampleSecond = async (): Promise<readonly Sample[]> => {
    const samples = Array.from({ length: 1_000 / sampleMs }, newSample);
    for (const sample of samples) {
      const before = server.lookupCount;
      routers.sample = sample;
      await clock.advance(sampleMs);
      sample.serviceQueries = server.lookupCount - before;
    }
    return samples;
  };
  await clock.advance(warmUpMs);
  const warm = await sampleSecond();
  routers.clearCaches();
  const cold = await sampleSecond();
  // Lets the last requests finish under the same load.
  routers.sample = newSample();
  await clock.advance(drainMs);
  return { warm, cold };
}
