/**
 * Checks admission control as its clients see it, on whole nodes and endpoints, while the fleet of
 * token servers changes. A run has five kinds of table:
 *
 * - After each fault, another endpoint overloads the *relayed* tables alone. What it last knew of
 *   their buckets is stale, or it has never used them. Their rate was far higher at first.
 * - Each *private* table has one endpoint, which overloads it during one fault and again at the end.
 * - All endpoints overload the *contended* tables at once, beginning with a full bucket after a fault.
 * - The *saturated* table is exhausted after the faults, and then gets volleys of writes that each cost
 *   less than a second of its rate. Those draw on credit, and are throttled while others are under way.
 * - The *calm* tables get far less than their rate throughout, mostly from the first endpoint.
 *
 * fleetChecks.ts judges the calls. The run ends with a period without faults, and a read of every table.
 */
import type { HarnessRun } from 'bisim';
import { faultFreeTimes } from '../calmRegion.ts';
import { partitionUnits } from '../capacityLimits.ts';
import { Endpoints } from '../endpoints.ts';
import { clientHosts } from '../faults.ts';
import { SeededRandom } from '../seededRandom.ts';
import { choiceOfSeed } from '../seedTurns.ts';
import type { SimulatedEndpoint } from '../simulatedEndpoint.ts';
import { SimulatedRegion } from '../simulatedRegion.ts';
import { AgreementWatch } from './agreementWatch.ts';
import { boundFailure, historyFailure, serviceFailure, type Allowance } from './fleetChecks.ts';
import { FleetClients, writeKinds, type FleetTable } from './fleetClients.ts';
import { fleetFaults, restartEndpoint } from './fleetFaults.ts';
import type { Fleet, FleetFault, FleetFaultName } from './fleetFaults.ts';

/** The first tier runs the first plan. */
const plans: readonly (readonly FleetFaultName[])[] = [
  ['nodes that join', 'endpoints cut off from nodes'],
  ['rolling restarts', 'nodes that leave'],
  ['restarts of all endpoints', 'crashes in turn', 'nodes that stay down'],
  ['partitions among nodes', 'restarts of all nodes'],
  ['endpoints too slow for any token server'],
  ['restarts of all nodes but one, which connects late', 'endpoints cut off from nodes'],
];

const endpointCount = 3;
const tablesPerKind = 4;
const overloadUnits = [10, 24];
const saturated: FleetTable = { name: 'saturated', rate: 10 };
const exhaustingUnits = [100];
/** An endpoint reserves as much credit for a write as the last one needed, so they all cost the same. */
const volleyUnits = 4;
const volleySize = 3;
/** The volleys ask for about twice the rate, so that several writes of one are often admitted together. */
const volleyPauseUs = 600_000;
/** The first rate of the relayed tables. An endpoint caches a table's definition for a second. */
const earlierRate = 200;
const definitionCacheUs = 1_000_000;
/** Four times their load, but too low to pay for simultaneous writes without the burst capacity. */
const calmRate = 20;
const calmPauseUs = 400_000;
/** An overload ends at this many throttled writes, or after twice as many writes as a full bucket pays for. */
const throttledMin = 3;
const overloadWritesMax = 80;
const overloadPauseUs = 20_000;
/** All tables share one partition, whose own limit must throttle nothing. */
const overloadUnitsPerSecond = 0.6 * partitionUnits.write;
/** An endpoint skips a silent server for five seconds, and a group elects a leader sooner than that. */
const settlingUs = 8_000_000;
/** Longer than an endpoint skips a silent server, so that a stall at the next attempt shows. */
const calmUs = 6_000_000;
const limitUs = 300_000_000;

const tablesOf = (kind: string, rateOf: (index: number) => number): FleetTable[] =>
  Array.from({ length: tablesPerKind }, (_, i) => ({ name: `${kind}${i}`, rate: rateOf(i) }));

class FleetRun {
  readonly #plan: readonly FleetFaultName[];
  readonly #faults: readonly FleetFault[];
  readonly #fleet: Fleet;
  readonly #clients: FleetClients;
  readonly #agreement: AgreementWatch;
  readonly #relayed = tablesOf('relayed', () => 1);
  readonly #contended = tablesOf('contended', (i) => 1 + (i % 2));
  /** One for each fault. */
  readonly #private: readonly FleetTable[];
  readonly #calm = tablesOf('calm', () => calmRate);
  #calmFromUs = Infinity;
  /** When the partition will have had time for all overloading writes so far. */
  #pacedUntilUs = 0;

  constructor(seed: number) {
    this.#plan = choiceOfSeed(plans, seed);
    this.#faults = this.#plan.map((name) => fleetFaults[name]);
    this.#private = this.#plan.map((_, i) => ({ name: `private${i}`, rate: 1 }));
    // With the shorter lease, a group serves again before a restarted token server stops waiting.
    const leaseMs = seed % 2 === 0 ? faultFreeTimes.leaseMs / 2 : faultFreeTimes.leaseMs;
    const region = new SimulatedRegion(seed, { ...faultFreeTimes, leaseMs }, true);
    const random = new SeededRandom(seed);
    const hosts = clientHosts.slice(0, endpointCount);
    const endpoints = new Endpoints({ region, random, hosts, hasDedicatedGroups: false });
    this.#fleet = { region, endpoints, random };
    this.#clients = new FleetClients(endpoints, region.events);
    this.#agreement = new AgreementWatch(region);
  }

  async run(): Promise<HarnessRun> {
    const { region, endpoints } = this.#fleet;
    try {
      for (const endpoint of endpoints.all)
        endpoint.extraOptions = () => ({ admission: { isEnforced: true } });
      for (const fault of this.#faults) fault.prepare?.(this.#fleet);
      region.startAll();
      region.startControlPlanes();
      endpoints.start();
      endpoints.run(() => this.#drive());
      const isOver = (): boolean => endpoints.running === 0 || endpoints.failure !== undefined;
      await region.events.until(limitUs, isOver);
      const unfinished = endpoints.running > 0 ? 'a request or a restart does not end' : undefined;
      const failure = region.failure ?? endpoints.failure ?? unfinished;
      return failure === undefined ? this.#judge() : { failure, counts: {} };
    } finally {
      region.dispose();
    }
  }

  async #drive(): Promise<void> {
    const { region, endpoints } = this.#fleet;
    const clients = this.#clients;
    const tables = [...this.#overloaded, ...this.#calm];
    const firstRateOf = (table: FleetTable): number =>
      this.#relayed.includes(table) ? earlierRate : table.rate;
    await Promise.all(
      tables.map((each) => clients.createTable({ ...each, rate: firstRateOf(each) })),
    );
    const calmTraffic = endpoints.all.map((endpoint, i) => this.#sendCalmTraffic(endpoint, i));
    // The last endpoint has never used these tables when its turn comes.
    for (const endpoint of endpoints.all.slice(0, -1))
      await Promise.all(this.#relayed.map((table) => clients.write(endpoint, table, 'put', 2)));
    for (const [i, table] of this.#private.entries())
      await clients.write(this.#endpointAfter(i), table, 'put', 2);
    await Promise.all(this.#relayed.map((table) => clients.changeRate(table)));
    await endpoints.wait(definitionCacheUs);
    await this.#overload(this.#relayed, endpoints.all.slice(0, 1));
    // Otherwise it would keep telling the servers the levels, while it repays its debts.
    restartEndpoint(endpoints.all[0]!);
    for (const [i, fault] of this.#faults.entries()) await this.#strike(fault, i);
    await Promise.all([
      this.#overload([saturated], endpoints.all.slice(0, 1), exhaustingUnits),
      endpoints.wait(settlingUs),
    ]);
    this.#calmFromUs = region.events.nowUs;
    this.#agreement.begin(this.#faults.flatMap(({ formerNode }) => formerNode ?? []));
    await Promise.all([
      this.#overload(this.#contended, endpoints.all),
      ...this.#private.map((table, i) => this.#overload([table], [this.#endpointAfter(i)])),
      this.#sendVolleys(),
    ]);
    endpoints.stopClients();
    await Promise.all(calmTraffic);
    await Promise.all(tables.map((table) => clients.readTable(table)));
  }

  get #overloaded(): FleetTable[] {
    return [...this.#relayed, ...this.#private, ...this.#contended, saturated];
  }

  /** The endpoint whose turn it is after a fault. */
  #endpointAfter(faultIndex: number): SimulatedEndpoint {
    return this.#fleet.endpoints.all[(faultIndex + 1) % endpointCount]!;
  }

  async #strike(fault: FleetFault, index: number): Promise<void> {
    const { all } = this.#fleet.endpoints;
    const next = this.#endpointAfter(index);
    const heal = await fault.apply(this.#fleet, next);
    const contended = this.#contended.filter((_, i) => i % this.#faults.length === index);
    await Promise.all([
      this.#overload([...this.#relayed, this.#private[index]!], [next]),
      this.#overload(contended, all),
    ]);
    heal?.();
  }

  /** Each of the endpoints writes to each of the tables until it is throttled. */
  async #overload(
    tables: readonly FleetTable[],
    writers: readonly SimulatedEndpoint[],
    costs: readonly number[] = overloadUnits,
  ): Promise<void> {
    const { endpoints, random } = this.#fleet;
    const writeUntilThrottled = async (at: SimulatedEndpoint, table: FleetTable): Promise<void> => {
      let throttledCount = 0;
      for (let i = 0; i < overloadWritesMax && throttledCount < throttledMin; i += 1) {
        const units = random.pick(costs);
        const reply = await this.#clients.write(at, table, random.pick(writeKinds), units);
        if (reply === 'throttled') throttledCount += 1;
        await endpoints.wait(reply === 'throttled' ? overloadPauseUs : this.#pauseUsAfter(units));
      }
    };
    await Promise.all(
      tables.flatMap((table) => writers.map((endpoint) => writeUntilThrottled(endpoint, table))),
    );
  }

  async #sendVolleys(): Promise<void> {
    const { region, endpoints, random } = this.#fleet;
    const sent: Promise<unknown>[] = [];
    for (let round = 0; region.events.nowUs < this.#calmFromUs + calmUs; round += 1) {
      const endpoint = random.chance(0.5) ? endpoints.all[0]! : random.pick(endpoints.all);
      // An update pays in the most steps.
      const kind = round % 3 === 2 ? random.pick(writeKinds) : 'update';
      for (let i = 0; i < volleySize; i += 1)
        sent.push(this.#clients.write(endpoint, saturated, kind, volleyUnits));
      await endpoints.wait(volleyPauseUs);
    }
    await Promise.all(sent);
  }

  #pauseUsAfter(units: number): number {
    const { nowUs } = this.#fleet.region.events;
    const ownUs = Math.ceil((units / overloadUnitsPerSecond) * 1e6);
    this.#pacedUntilUs = Math.max(this.#pacedUntilUs, nowUs) + ownUs;
    return this.#pacedUntilUs - nowUs;
  }

  /** Sends a few writes at once to each table in turn. Each later endpoint pauses for longer. */
  async #sendCalmTraffic(endpoint: SimulatedEndpoint, index: number): Promise<void> {
    const { endpoints, random } = this.#fleet;
    const sent: Promise<unknown>[] = [];
    for (let round = 0; !endpoints.areClientsStopped; round += 1) {
      const table = this.#calm[round % this.#calm.length]!;
      const kinds = ['put', random.pick(writeKinds)] as const;
      sent.push(...kinds.map((kind) => this.#clients.write(endpoint, table, kind, 2)));
      await endpoints.idle(calmPauseUs * (index + 1));
    }
    await Promise.all(sent);
  }

  #allowanceOf(table: FleetTable): Allowance {
    const isPrivate = this.#private.includes(table);
    const faults = this.#faults.filter(({ isOfEstimates }) => !(isPrivate && isOfEstimates));
    const sumOf = (extra: 'extraBursts' | 'extraServers'): number =>
      faults.reduce((sum, fault) => sum + (fault[extra] ?? 0), 0);
    return {
      // The first endpoint counts twice, because it forgets its debts when it restarts.
      endpoints: isPrivate ? 1 : endpointCount + 1,
      bursts: 1 + sumOf('extraBursts'),
      servers: 1 + sumOf('extraServers'),
      serverChanges: this.#faults.length * this.#fleet.region.hosts.length,
    };
  }

  #judge(): HarnessRun {
    const clients = this.#clients;
    const { writes, history } = clients;
    const stored = writes.filter((write) => clients.isStored(write));
    const exceededBounds = this.#overloaded.map((table) => {
      const own = stored.filter((write) => write.table === table);
      return boundFailure(table, own, this.#allowanceOf(table));
    });
    const calmWrites = writes.filter(({ table }) => this.#calm.includes(table));
    const failures = [
      historyFailure(history),
      ...exceededBounds,
      serviceFailure(calmWrites, this.#calmFromUs),
      this.#agreement.failure,
    ];
    const failure = failures.find((each) => each !== undefined);
    const counts = {
      ...Object.fromEntries(this.#plan.map((name) => [name, 1])),
      'throttled writes in histories': writes.filter(({ reply }) => reply === 'throttled').length,
      'writes timed after the faults': calmWrites.filter(({ fromUs }) => fromUs >= this.#calmFromUs)
        .length,
      'grants compared between endpoints': this.#agreement.comparedGrants,
    };
    return {
      failure: failure && `${failure}\nfaults: ${this.#plan.join(', ')}`,
      counts,
      history,
      timeUnit: 'simulated microseconds',
    };
  }
}

export const runFleet = (seed: number): Promise<HarnessRun> => new FleetRun(seed).run();

/** The counts that the runs of these seeds must reach. */
export function fleetGoals(seedCount: number = plans.length): string[] {
  return [
    ...new Set(plans.slice(0, seedCount).flat()),
    'throttled writes in histories',
    'writes timed after the faults',
    'grants compared between endpoints',
  ];
}
