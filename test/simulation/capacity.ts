/**
 * Overloads a provisioned table with concurrent clients on several endpoints, and checks what they
 * served against the admission specs. The cost of each request comes from capacityRequests.ts. A
 * token server holds the table's token bucket, and grants tokens (1,000 per capacity unit) to the
 * endpoints.
 *
 * - Each request pays exactly its cost, and a throttled one pays nothing.
 * - `DebtInv` of Settlement bounds what an endpoint serves beyond the tokens that it was granted.
 * - `WindowInv` of GlobalAdmission bounds the table in every window of time, and `CapWindowInv` of
 *   PartitionAdmission its partitions, each plus Settlement's `Overdraft`.
 * - The nodes have charged their partitions at least the cost of what was served, and exactly that
 *   for a request that runs alone.
 * - While requests run alone, none is throttled, and the endpoint draws the tokens that they cost.
 * - Leaders get reports from their followers, without which no write could burst.
 * - A table's bucket pays for each grant and refills at the provisioned rate, also when its token
 *   server restarts or another one takes over, and after UpdateTable has changed that rate.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { AdmissionClient, Payer } from '../../src/services/admission/admissionClient.ts';
import type { Consumption } from '../../src/services/admission/consumption.ts';
import type { TokenResponse } from '../../src/services/admission/tableBuckets.ts';
import {
  decodeTokenRequest,
  decodeTokenResponse,
} from '../../src/services/admission/tokenCodec.ts';
import { faultFreeTimes } from './calmRegion.ts';
import {
  burstSeconds,
  creditSeconds,
  greatestExcess,
  partitionUnits,
  refundSeconds,
  tickSeconds,
  tokenLifetimeSeconds,
} from './capacityLimits.ts';
import { accounts, CapacityClient, TableName, tableOf } from './capacityRequests.ts';
import type { Account, Cost, Request } from './capacityRequests.ts';
import { Endpoints } from './endpoints.ts';
import { clientHosts } from './faults.ts';
import { isThrottled } from './fleet/fleetClients.ts';
import { SeededRandom } from './seededRandom.ts';
import { choiceOfSeed } from './seedTurns.ts';
import type { EndpointResponse } from './simulatedEndpoint.ts';
import { SimulatedRegion } from './simulatedRegion.ts';
import { WrongResponse } from './tables/plan.ts';

/** The spec's `RestartBudget`: the number of restarts that may begin with a full bucket. */
const restartBudget = 1;
/** Clocks are read in whole milliseconds. */
const roundingUs = 3_000;
/** An endpoint's cached definition of a table is at most this old. */
const definitionCacheUs = 1_000_000;
/** Every message between hosts arrives within this time. */
const deliveryUs = 20_000;
/** Each further attempt or page of a request carries a thousandth of a unit to its partition. */
const carriedUnitsMax = 0.01;

interface Load {
  /** Provisioned units per second, for reads and for writes. */
  readonly units: number;
  /** The same for a global index. If set, the table also has a local index. */
  readonly indexUnits?: number;
  /** Item sizes in KB. */
  readonly sizes: readonly number[];
  /** Scales the volleys of concurrent requests with which the load begins. */
  readonly volleyScale: number;
  readonly meanPauseUs: number;
  readonly durationUs: number;
  /** How many times a token server is restarted during the load. */
  readonly restarts: number;
  /** Whether the load begins with one request of each kind, alone. The table must have no index. */
  readonly beginsAlone?: boolean;
  /** If set, the load ends with a change to these units per second, and with full batches. */
  readonly laterUnits?: Cost;
  /**
   * The minimum number of units that must be served: half of what the bounds allow, if demand
   * exceeds that.
   */
  readonly servedMin: Cost;
}

const tableExhaustingLoad: Load = {
  units: 5,
  volleyScale: 2,
  sizes: [1, 3, 9, 20],
  meanPauseUs: 40_000,
  durationUs: 1_500_000,
  restarts: 0,
  servedMin: { 'table write': 750 },
};
const partitionExceedingLoad: Load = {
  ...tableExhaustingLoad,
  units: 600,
  volleyScale: 1,
  sizes: [1, 60, 200],
  meanPauseUs: 200_000,
  durationUs: 3_000_000,
  servedMin: { 'table write': 2_000 },
};
/** The first tier runs the first load. */
const loads: readonly Load[] = [
  {
    ...tableExhaustingLoad,
    restarts: 1,
    beginsAlone: true,
    laterUnits: { 'table read': 1, 'table write': 6 },
  },
  partitionExceedingLoad,
  { ...tableExhaustingLoad, units: 20, indexUnits: 2, servedMin: { 'index write': 300 } },
  // An endpoint avoids a failed server for five seconds, and must not run out of servers.
  {
    units: 2,
    sizes: [1, 9],
    volleyScale: 1,
    meanPauseUs: 100_000,
    durationUs: 4_000_000,
    restarts: 2,
    servedMin: {},
  },
  { ...tableExhaustingLoad, units: 1, sizes: [1, 3, 16], servedMin: { 'table read': 150 } },
  // The table throttles requests that its index has admitted.
  { ...tableExhaustingLoad, indexUnits: 100 },
];

const endpointCount = 3;
const clientsPerEndpoint = 4;
const limitUs = 120_000_000;

const rateOf = ({ units, indexUnits = 0 }: Load, account: Account): number =>
  account.startsWith('table') ? units : indexUnits;

const highestRateOf = (load: Load, account: Account): number =>
  Math.max(rateOf(load, account), load.laterUnits?.[account] ?? 0);

interface ServedRequest {
  readonly host: string;
  readonly account: Account;
  readonly units: number;
  readonly fromUs: number;
  readonly untilUs: number;
}

export interface CapacityResult {
  readonly failure: string | undefined;
  readonly served: number;
  readonly throttled: number;
  /** How many times an endpoint got its tokens from a different server than before. */
  readonly serverChanges: number;
  readonly blindWritesOverLargerItems: number;
  readonly fullBatchesServedInPart: number;
  /** The responses of token servers that were checked against a rate that had been changed. */
  readonly grantsAtChangedRate: number;
  /** The requests whose cost no client can know, since a node was killed or no reply came. */
  readonly unjudged: number;
}

/** The tokens that one request has paid, net of refunds, by the name of the bucket. */
type Payments = Map<string, number>;

/** Adds each payment of an endpoint to those of the request in whose context it is made. */
function watchPayments(admission: AdmissionClient, context: AsyncLocalStorage<Payments>): void {
  const add = ({ kind, id }: Payer, tokens: number): void => {
    const [payments, bucket] = [context.getStore()!, `${kind} ${id}`];
    payments.set(bucket, (payments.get(bucket) ?? 0) + tokens);
  };
  const take = admission.take.bind(admission);
  const settle = admission.settle.bind(admission);
  const complete = admission.complete.bind(admission);
  admission.take = async (payer, units) => {
    const charge = await take(payer, units);
    add(payer, charge.cost);
    return charge;
  };
  admission.settle = async (payer, payment, units) => {
    const settled = await settle(payer, payment, units);
    add(payer, settled.paid - payment.paid);
    return settled;
  };
  admission.complete = (payer, payment, units) => {
    add(payer, units * 1_000 - payment.paid);
    complete(payer, payment, units);
  };
}

/** Records and checks the grants that the endpoints receive from the token servers. */
class GrantWatch {
  /** The units granted so far, net of returns, by endpoint host and bucket. */
  readonly units = new Map<string, number>();
  /** The provisioned units per second, by bucket. */
  readonly rates = new Map<string, number>();
  /** The token server that responded last. */
  server: string | undefined;
  serverChanges = 0;
  grantsAtChangedRate = 0;
  /** While this is set, endpoints may use a bucket's old rate or its new one. */
  isRateChanging = false;
  #hasRateChanged = false;
  failure: string | undefined;
  /** The last response for each host and bucket, and the time of its request. */
  readonly #lastResponses = new Map<string, { answer: TokenResponse; requestedUs: number }>();
  /** A return that is not answered may still arrive at any time. */
  readonly #returns: { bucket: string; units: number; answeredUs: number }[] = [];
  readonly #region: SimulatedRegion;

  constructor(region: SimulatedRegion) {
    this.#region = region;
    const clientOn = region.clientOn.bind(region);
    region.clientOn = (host, ...rest) => {
      const simulatedClient = clientOn(host, ...rest);
      const askNode = simulatedClient.client.askNode.bind(simulatedClient.client);
      simulatedClient.client.askNode = async (node, key, timeoutMs) => {
        const requestedUs = region.events.nowUs;
        const request = decodeTokenRequest(key);
        const units = (request?.returned?.tokens ?? 0) / 1_000;
        const returned = request?.returned && {
          bucket: request.bucket,
          units,
          answeredUs: Infinity,
        };
        if (returned !== undefined) this.#returns.push(returned);
        const text = await askNode(node, key, timeoutMs);
        const answer = decodeTokenResponse(text ?? null);
        if (request === undefined || answer === undefined) return text;
        this.server = node;
        const name = `${host} ${request.bucket}`;
        this.units.set(name, (this.units.get(name) ?? 0) + answer.tokens / 1_000 - units);
        if (returned !== undefined) returned.answeredUs = region.events.nowUs;
        else if (!this.isRateChanging) this.#check(request.bucket, host, answer, requestedUs);
        return text;
      };
      return simulatedClient;
    };
  }

  /** Call once every endpoint must be using the new `rates`. */
  endRateChange(): void {
    this.isRateChanging = false;
    this.#hasRateChanged = true;
    this.#lastResponses.clear();
  }

  #check(name: string, host: string, answer: TokenResponse, requestedUs: number): void {
    const [bucket, rate] = [`${name} as ${host} sees it`, this.rates.get(name)!];
    const previous = this.#lastResponses.get(bucket);
    this.#lastResponses.set(bucket, { answer, requestedUs });
    if (this.#hasRateChanged) this.grantsAtChangedRate += 1;
    if (answer.units !== rate)
      this.failure ??= `the bucket ${bucket} refills at ${answer.units} units a second, but ${rate} are provisioned`;
    let allowed = rate * burstSeconds;
    if (previous !== undefined) {
      // `run` identifies a server process, and `left` is the tokens remaining in its bucket.
      if (previous.answer.run !== answer.run) this.serverChanges += 1;
      const seconds = (this.#region.events.nowUs - previous.requestedUs + roundingUs) / 1e6;
      const returned = this.#returns
        .filter((each) => each.bucket === name && each.answeredUs >= previous.requestedUs)
        .reduce((sum, each) => sum + each.units, 0);
      allowed = Math.min(allowed, previous.answer.left / 1_000 + rate * seconds + returned);
    }
    const balance = (answer.left + answer.tokens) / 1_000;
    if (!(balance <= allowed))
      this.failure ??= `the bucket ${bucket} held ${balance} units, but can have refilled only to ${allowed}`;
  }
}

const totalUnits = (served: readonly ServedRequest[]): number =>
  served.reduce((sum, each) => sum + each.units, 0);
const largestUnits = (served: readonly ServedRequest[]): number =>
  Math.max(0, ...served.map((each) => each.units));

function violatedBound(
  allServed: readonly ServedRequest[],
  load: Load,
  partitions: number,
): string | undefined {
  for (const account of accounts) {
    const served = allServed.filter((each) => each.account === account);
    const [total, costMax, units] = [
      totalUnits(served),
      largestUnits(served),
      highestRateOf(load, account),
    ];
    if (total < (load.servedMin[account] ?? 0)) return `only ${total} ${account} units were served`;
    const overdraft = costMax + units * (creditSeconds + refundSeconds);
    const ceiling = partitions * partitionUnits[account.endsWith('read') ? 'read' : 'write'];
    const bursts = 1 + Math.min(load.restarts, restartBudget);
    const seconds = bursts * burstSeconds + tokenLifetimeSeconds;
    // A window that begins just before a tick gets the tokens of that whole tick.
    const partitionExcess = ceiling * (1 + tickSeconds) + partitions * costMax;
    const bounds = [
      { name: 'WindowInv', rate: units, allowed: units * seconds + endpointCount * overdraft },
      { name: 'CapWindowInv', rate: ceiling, allowed: partitionExcess },
    ];
    for (const { name, rate, allowed } of bounds) {
      const excess = Math.round(greatestExcess(served, rate));
      if (excess > allowed)
        return `${name} does not hold: ${excess} ${account} units above ${rate} a second were served, and ${allowed} are allowed`;
    }
  }
  return undefined;
}

class Overload {
  readonly #load: Load;
  readonly #isEnforced: boolean;
  readonly #random: SeededRandom;
  readonly #region: SimulatedRegion;
  readonly #grants: GrantWatch;
  readonly #endpoints: Endpoints;
  readonly #clients: readonly CapacityClient[];
  readonly #payments = new AsyncLocalStorage<Payments>();
  /** The name of each account's bucket at the token servers. */
  readonly #buckets = new Map<Account, string>();
  readonly #served: ServedRequest[] = [];
  readonly #counts = { served: 0, throttled: 0, unjudged: 0 };
  /** The totals of the nodes that were killed. */
  readonly #lostConsumptions: Consumption[] = [];
  #partitions = 0;
  #lastKillUs = -1;
  #hasSeenReport = false;

  constructor(seed: number, isEnforced: boolean) {
    const load = (this.#load = choiceOfSeed(loads, seed));
    const random = (this.#random = new SeededRandom(seed));
    const region = (this.#region = new SimulatedRegion(seed, faultFreeTimes));
    this.#isEnforced = isEnforced;
    this.#grants = new GrantWatch(region);
    const hosts = clientHosts.slice(0, endpointCount);
    this.#endpoints = new Endpoints({ region, random, hosts, hasDedicatedGroups: true });
    const options = { random, sizes: load.sizes, hasIndexes: load.indexUnits !== undefined };
    this.#clients = Array.from(
      { length: endpointCount * clientsPerEndpoint },
      (_, i) => new CapacityClient(`client ${i}`, options),
    );
  }

  async run(): Promise<CapacityResult> {
    const [region, endpoints, grants] = [this.#region, this.#endpoints, this.#grants];
    try {
      region.startAll();
      region.startControlPlanes();
      for (const endpoint of endpoints.all)
        endpoint.extraOptions = () => ({ admission: { isEnforced: this.#isEnforced } });
      endpoints.start();
      endpoints.run(() => this.#createTable().then(() => this.#sendLoad()));
      const isOver = (): boolean => endpoints.running === 0 || endpoints.failure !== undefined;
      await region.events.until(limitUs, isOver);
      const failure =
        region.failure ??
        endpoints.failure ??
        grants.failure ??
        (endpoints.running > 0 ? 'a request is not answered' : undefined) ??
        violatedBound(this.#served, this.#load, this.#partitions) ??
        this.#undercharged() ??
        (this.#isEnforced && !this.#hasSeenReport ? 'no follower reports its tokens' : undefined);
      const sumOf = (count: 'blindWritesOverLargerItems' | 'fullBatchesServedInPart'): number =>
        this.#clients.reduce((sum, client) => sum + client[count], 0);
      return {
        failure,
        ...this.#counts,
        serverChanges: grants.serverChanges,
        grantsAtChangedRate: grants.grantsAtChangedRate,
        blindWritesOverLargerItems: sumOf('blindWritesOverLargerItems'),
        fullBatchesServedInPart: sumOf('fullBatchesServedInPart'),
      };
    } finally {
      this.#payments.disable();
      region.dispose();
    }
  }

  async #createTable(): Promise<void> {
    const [load, endpoints] = [this.#load, this.#endpoints];
    await endpoints.askUntilDone('CreateTable', tableOf(load.units, load.indexUnits), {
      alreadyDoneError: 'ResourceInUse',
    });
    const { tables, items } = endpoints.all[0]!.context;
    const table = (await tables.findWhenCreated(TableName))!;
    this.#partitions = items.groupsOf(table.id).length;
    for (const account of accounts) {
      const [payer, kind] = account.split(' ');
      const bucket = `${kind} ${payer === 'table' ? table.id : table.global?.[0]?.id}`;
      this.#buckets.set(account, bucket);
      this.#grants.rates.set(bucket, rateOf(load, account));
    }
    for (const { context } of endpoints.all) watchPayments(context.admission!, this.#payments);
    for (const { node } of this.#region.machines.values()) {
      if (node === undefined) continue;
      const receive = node.admission.receive.bind(node.admission);
      node.admission.receive = (message, from) => {
        this.#hasSeenReport ||= message.type === 'question' && message.from.includes('"Report"');
        receive(message, from);
      };
    }
  }

  async #sendLoad(): Promise<void> {
    const [clients, endpoints, { events }] = [this.#clients, this.#endpoints, this.#region];
    if (this.#load.beginsAlone === true) {
      for (const request of clients[0]!.everyKind()) await this.#sendAlone(request);
      await endpoints.wait(deliveryUs);
      if (this.#isEnforced) this.#checkDrawn();
    }
    for (const volley of clients[0]!.volleys.keys())
      await Promise.all(
        clients.flatMap((client, i) =>
          client.volleys[volley]!(this.#load.volleyScale).map((each) => this.#send(i, each)),
        ),
      );
    const endUs = events.nowUs + this.#load.durationUs;
    endpoints.run(() => this.#restartServers());
    const sendUntilEnd = async (client: CapacityClient, i: number): Promise<void> => {
      // The last request follows the last restart, so that it needs tokens from the new server.
      for (let isLast = false; !isLast;) {
        await endpoints.wait(this.#random.exponential(this.#load.meanPauseUs));
        isLast = events.nowUs >= endUs;
        await this.#send(i, client.next());
      }
    };
    await Promise.all(clients.map(sendUntilEnd));
    if (this.#load.laterUnits !== undefined) await this.#changeRates(this.#load.laterUnits);
  }

  /** Sends a request while no other is running, and checks what its partitions were charged. */
  async #sendAlone(request: Request): Promise<void> {
    const chargedBefore = accounts.map((account) => this.#chargedUnits(account));
    const cost = await this.#send(0, request);
    if (!this.#isEnforced) return;
    if (cost === undefined || this.#counts.throttled > 0)
      return this.#endpoints.fail(`${request.operation} fails alone, within the burst capacity`);
    // Each partition rounds up its own part of a page.
    const excessMax = carriedUnitsMax + (request.operation === 'Scan' ? this.#partitions : 0);
    for (const [i, account] of accounts.entries()) {
      const [charged, units] = [
        this.#chargedUnits(account) - chargedBefore[i]!,
        cost[account] ?? 0,
      ];
      if (charged < units - carriedUnitsMax || charged > units + excessMax)
        this.#endpoints.fail(
          `${request.operation} costs ${units} ${account} units, but its partitions were charged ${charged}`,
        );
    }
  }

  /** Call while only the first endpoint has served requests, and none was refunded. */
  #checkDrawn(): void {
    for (const account of accounts) {
      const cost = totalUnits(this.#served.filter((each) => each.account === account));
      const drawn = this.#grants.units.get(`${clientHosts[0]} ${this.#buckets.get(account)}`) ?? 0;
      if (drawn < cost || drawn > cost + refundSeconds * rateOf(this.#load, account))
        this.#endpoints.fail(
          `NoLossInv does not hold: ${drawn} ${account} units were drawn for requests that cost ${cost}`,
        );
    }
  }

  /** Changes the table's throughput while the endpoints hold tokens for it, and exhausts it again. */
  async #changeRates(units: Cost): Promise<void> {
    const [clients, endpoints, grants] = [this.#clients, this.#endpoints, this.#grants];
    const ProvisionedThroughput = {
      ReadCapacityUnits: units['table read'],
      WriteCapacityUnits: units['table write'],
    };
    const sendBatches = (kind: 'read' | 'write', count: number): Promise<unknown> =>
      Promise.all(clients.slice(0, count).map((each, i) => this.#send(i, each.fullBatch(kind))));
    grants.isRateChanging = true;
    await endpoints.askUntilDone('UpdateTable', { TableName, ProvisionedThroughput });
    await endpoints.wait(definitionCacheUs);
    // An endpoint learns a bucket's rate from the next request that draws on it.
    await sendBatches('write', endpointCount);
    await sendBatches('read', 2 * endpointCount);
    await endpoints.wait(deliveryUs);
    for (const account of accounts)
      grants.rates.set(this.#buckets.get(account)!, units[account] ?? 0);
    grants.endRateChange();
    // An endpoint that was refused tokens asks again when a whole unit has been refilled.
    const lowestRate = Math.min(...Object.values(units));
    await Promise.all([sendBatches('read', endpointCount), endpoints.wait(1e6 / lowestRate)]);
  }

  async #restartServers(): Promise<void> {
    const { restarts, durationUs } = this.#load;
    for (let restartsLeft = restarts; restartsLeft > 0; restartsLeft -= 1) {
      await this.#endpoints.wait(durationUs / (restarts + 1));
      const { server } = this.#grants;
      if (server === undefined) continue;
      this.#lastKillUs = this.#region.events.nowUs;
      const { node } = this.#region.machine(server);
      if (node !== undefined) this.#lostConsumptions.push(node.admission.consumption);
      this.#region.kill(server);
      this.#region.startIn(this.#random.pick([1, 300_000]), server);
    }
  }

  /** Sends a client's request to its endpoint, and checks what it paid. Returns its cost, if known. */
  async #send(client: number, request: Request): Promise<Cost | undefined> {
    const { operation, body, expectedError } = request;
    const [endpoints, { events }] = [this.#endpoints, this.#region];
    const [endpoint, host] = [
      endpoints.all[client % endpointCount]!,
      clientHosts[client % endpointCount]!,
    ];
    const [fromUs, payments] = [events.nowUs, new Map<string, number>()];
    const response = await this.#payments.run(payments, () => endpoint.ask(operation, body));
    const { error, json } = response;
    const isServed = error === expectedError && !isThrottled(response);
    if (!isServed && !isThrottled(response)) {
      endpoints.expectTransient(operation, error ?? 'none', json);
      this.#clients[client]!.forgetItems();
      this.#counts.unjudged += 1;
      return undefined;
    }
    this.#counts[isServed ? 'served' : 'throttled'] += 1;
    const cost = isServed ? this.#costOf(request, json) : {};
    const paidOf = (account: Account): number =>
      (payments.get(this.#buckets.get(account)!) ?? 0) / 1_000;
    const wrong = accounts.find((account) => paidOf(account) !== (cost[account] ?? 0));
    // A new leader recognizes a retried write, but no longer has the item that it replaced.
    const mayHaveLostReply = isServed && fromUs <= this.#lastKillUs && wrong?.endsWith('write');
    const isOvercharged = accounts.some((account) => paidOf(account) > (cost[account] ?? 0));
    if (mayHaveLostReply === true && !isOvercharged) {
      this.#counts.unjudged += 1;
      return undefined;
    }
    if (wrong !== undefined && this.#isEnforced)
      endpoints.fail(
        `${operation} (${error ?? 'served'}) of client ${client} at ${host} costs ${cost[wrong] ?? 0} ${wrong} units, but paid ${paidOf(wrong)}`,
      );
    for (const account of accounts) {
      const units = cost[account] ?? 0;
      if (units === 0) continue;
      this.#served.push({ host, account, units, fromUs, untilUs: events.nowUs });
      if (this.#isEnforced) this.#checkDebt(host, account);
    }
    return cost;
  }

  #costOf({ operation, onServed }: Request, json: EndpointResponse['json']): Cost {
    try {
      return onServed(json);
    } catch (error) {
      if (!(error instanceof WrongResponse)) throw error;
      this.#endpoints.fail(`a response to ${operation} is wrong: ${error.message}`);
      return {};
    }
  }

  #checkDebt(host: string, account: Account): void {
    const served = this.#served.filter((each) => each.host === host && each.account === account);
    const granted = this.#grants.units.get(`${host} ${this.#buckets.get(account)}`) ?? 0;
    const debtMax = largestUnits(served) + creditSeconds * highestRateOf(this.#load, account);
    if (totalUnits(served) - granted > debtMax)
      this.#endpoints.fail(
        `DebtInv does not hold: ${host} has served ${totalUnits(served)} ${account} units, but was granted ${granted} and may owe ${debtMax}`,
      );
  }

  /** What all nodes have charged the partitions of an account so far. */
  #chargedUnits(account: Account): number {
    const kind = account.endsWith('read') ? 'read' : 'write';
    const running = [...this.#region.machines.values()].flatMap(
      ({ node }) => node?.admission.consumption ?? [],
    );
    return [...new Set([...this.#lostConsumptions, ...running])]
      .flatMap(({ all }) => all)
      .filter(({ table }) => `${kind} ${table}` === this.#buckets.get(account))
      .reduce((sum, { units }) => sum + units[kind], 0);
  }

  #undercharged(): string | undefined {
    // A global index is written in the background, by requests that carry no charge.
    for (const account of ['table read', 'table write', 'index read'] as const) {
      const charged = this.#chargedUnits(account);
      const served = totalUnits(this.#served.filter((each) => each.account === account));
      if (this.#isEnforced && charged < served)
        return `${served} ${account} units were served, but the partitions were charged ${charged}`;
    }
    return undefined;
  }
}

/** If `isEnforced` is false, the endpoints throttle nothing, which the bounds must detect. */
export const overloadTable = (seed: number, isEnforced = true): Promise<CapacityResult> =>
  new Overload(seed, isEnforced).run();
