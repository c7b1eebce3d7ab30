/**
 * Overloads a provisioned table through several endpoints, and checks what they served against the
 * admission specs. The cost of each request is computed here from its item sizes.
 *
 * - `WindowInv` of GlobalAdmission bounds the table, in every window of time.
 * - `CapWindowInv` of PartitionAdmission bounds its partitions.
 * - `Spend` takes a request's whole cost from granted tokens: after refunds, an endpoint has paid for
 *   all that it served, and has paid no more than it was granted.
 */
import type { Kind } from '../../src/protocol/partitionAdmission.ts';
import { readTokens } from '../../src/services/admission/tokensText.ts';
import type { Tolls } from '../../src/services/admission/tolls.ts';
import { calmTimes } from './calmRegion.ts';
import { Endpoints } from './endpoints.ts';
import { clientHosts } from './faults.ts';
import { SeededRandom } from './seededRandom.ts';
import type { SimulatedEndpoint } from './simulatedEndpoint.ts';
import { SimulatedRegion } from './simulatedRegion.ts';

/** DynamoDB's documented limits. They are repeated here so that a change in `src` is noticed. */
const burstSeconds = 300;
const partitionUnits = { read: 3_000, write: 1_000 };
const tokenLifetimeSeconds = 4;

interface Load {
  /** Provisioned units per second, for reads and for writes. */
  readonly units: number;
  /** Item sizes in KB. */
  readonly sizes: readonly number[];
  readonly restUs: number;
  readonly forUs: number;
}

/** The first exhausts the table's bucket. The second exceeds its partition, but not the table. */
const loads: readonly Load[] = [
  { units: 1, sizes: [1, 3, 9], restUs: 15_000, forUs: 3_000_000 },
  { units: 600, sizes: [1, 60, 200], restUs: 80_000, forUs: 3_000_000 },
];

const TableName = 'limited';
const endpointCount = 3;
const itemsPerSize = 3;
const limitUs = 120_000_000;
const throttlings = ['ProvisionedThroughputExceeded', 'Throttling', 'TransactionCanceled'];

interface Request {
  readonly operation: string;
  readonly body: object;
  readonly kind: Kind;
  /** Capacity units, if it is served. */
  readonly cost: (response: Readonly<Record<string, unknown>>) => number;
}

interface Served {
  readonly kind: Kind;
  readonly units: number;
  readonly fromUs: number;
  readonly untilUs: number;
}

export interface CapacityResult {
  readonly failure: string | undefined;
  readonly served: number;
  readonly throttled: number;
}

/** An item's key determines its size, so an overwrite costs the same as the first write. */
function drawRequest(random: SeededRandom, { sizes }: Load): Request {
  const kb = random.pick(sizes);
  const keyOf = (index: number): object => ({ k: { S: `${kb}-${index}` } });
  const itemOf = (index: number): object => ({
    ...keyOf(index),
    v: { S: 'x'.repeat(kb * 1_024 - 50) },
  });
  const Key = keyOf(random.below(itemsPerSize));
  const indexes = Array.from({ length: random.between(2, itemsPerSize) }, (_, index) => index);
  const readUnits = (item: unknown): number => (item === undefined ? 1 : Math.ceil(kb / 4));
  const write = (operation: string, body: object, units: number): Request => ({
    ...{ operation, body, kind: 'write' },
    cost: () => units,
  });
  const requests: readonly (() => Request)[] = [
    () => write('PutItem', { TableName, Item: itemOf(0) }, kb),
    () => {
      const puts = indexes.map((index) => ({ Put: { TableName, Item: itemOf(index) } }));
      return write('TransactWriteItems', { TransactItems: puts }, 2 * kb * indexes.length);
    },
    () => ({
      ...{ operation: 'GetItem', body: { TableName, Key, ConsistentRead: true }, kind: 'read' },
      cost: ({ Item }) => readUnits(Item),
    }),
    () => ({
      ...{ operation: 'GetItem', body: { TableName, Key }, kind: 'read' },
      cost: ({ Item }) => readUnits(Item) / 2,
    }),
    () => ({
      ...{ operation: 'Query', kind: 'read' },
      body: {
        ...{ TableName, ConsistentRead: true, KeyConditionExpression: 'k = :k' },
        ExpressionAttributeValues: { ':k': { S: `${kb}-0` } },
      },
      cost: ({ Items }) => readUnits((Items as unknown[])[0]),
    }),
    () => ({
      ...{ operation: 'TransactGetItems', kind: 'read' },
      body: { TransactItems: indexes.map((index) => ({ Get: { TableName, Key: keyOf(index) } })) },
      cost: ({ Responses }) =>
        (Responses as { Item?: unknown }[]).reduce((sum, { Item }) => sum + 2 * readUnits(Item), 0),
    }),
  ];
  return random.pick(requests)();
}

/** Returns a function that tells how many units the endpoint has paid so far, net of refunds. */
function watchPayments(tolls: Tolls): () => number {
  let paid = 0;
  const take = tolls.take.bind(tolls);
  const owe = tolls.owe.bind(tolls);
  const refused = tolls.refused.bind(tolls);
  tolls.take = async (payer, units) => {
    const toll = await take(payer, units);
    paid += units;
    return toll;
  };
  tolls.owe = (payer, group, units) => {
    paid += Math.max(0, units);
    owe(payer, group, units);
  };
  tolls.refused = (payer, sent) => {
    paid -= sent.units;
    refused(payer, sent);
  };
  return () => paid;
}

/** Returns how many units the token servers have granted so far, by the host of the endpoint. */
function watchGrants(region: SimulatedRegion): Map<string, number> {
  const granted = new Map<string, number>();
  const clientOn = region.clientOn.bind(region);
  region.clientOn = (host, ...rest) => {
    const made = clientOn(host, ...rest);
    const askNode = made.client.askNode.bind(made.client);
    made.client.askNode = async (...question) => {
      const answer = await askNode(...question);
      const units = (readTokens(answer ?? null)?.tokens ?? 0) / 1_000;
      granted.set(host, (granted.get(host) ?? 0) + units);
      return answer;
    };
    return made;
  };
  return granted;
}

/**
 * The greatest excess of a window over `rate`. A request counts only if it began and ended within
 * the window, because its client does not see when it was admitted.
 */
function greatestExcess(served: readonly Served[], rate: number): number {
  const byEnd = served.toSorted((a, b) => a.untilUs - b.untilUs);
  let greatest = 0;
  for (const { fromUs } of served) {
    let units = 0;
    for (const request of byEnd.filter((each) => each.fromUs >= fromUs)) {
      units += request.units;
      greatest = Math.max(greatest, units - (rate * (request.untilUs - fromUs)) / 1e6);
    }
  }
  return greatest;
}

function exceededBound(
  all: readonly Served[],
  { units }: Load,
  partitions: number,
): string | undefined {
  for (const kind of ['read', 'write'] as const) {
    const served = all.filter((each) => each.kind === kind);
    // The specs know a request's cost in advance. An endpoint pays the rest of it afterwards.
    const debt = endpointCount * Math.max(0, ...served.map((each) => each.units));
    const ceiling = partitions * partitionUnits[kind];
    const bounds = [
      { name: 'WindowInv', rate: units, burst: units * (burstSeconds + tokenLifetimeSeconds) },
      { name: 'CapWindowInv', rate: ceiling, burst: ceiling },
    ];
    for (const { name, rate, burst } of bounds) {
      const excess = Math.round(greatestExcess(served, rate));
      if (excess > burst + debt)
        return `${name} does not hold: ${excess} ${kind} units above ${rate} a second were served, and ${burst + debt} are allowed`;
    }
  }
  return undefined;
}

/** With `isEnforced: false` the endpoints throttle nothing, which the bounds must detect. */
export async function overloadTable(seed: number, isEnforced = true): Promise<CapacityResult> {
  const random = new SeededRandom(seed);
  const load = loads[seed % loads.length]!;
  const region = new SimulatedRegion(seed, calmTimes);
  const { events } = region;
  const granted = watchGrants(region);
  const hosts = clientHosts.slice(0, endpointCount);
  const endpoints = new Endpoints({ region, random, hosts, places: true });
  const served: Served[] = [];
  let [throttled, partitions] = [0, 0];

  // Each endpoint serves one request at a time, so its payments belong to that request.
  const keepAsking = async (endpoint: SimulatedEndpoint, endUs: number): Promise<void> => {
    const paid = watchPayments(endpoint.context.tolls!);
    const host = hosts[endpoints.all.indexOf(endpoint)]!;
    const largest = { read: 0, write: 0 };
    while (events.nowUs < endUs) {
      const { operation, body, kind, cost } = drawRequest(random, load);
      const [fromUs, paidBefore] = [events.nowUs, paid()];
      const { error, json } = await endpoint.ask(operation, body);
      const units = error === undefined ? cost(json) : 0;
      if (error === undefined) served.push({ kind, units, fromUs, untilUs: events.nowUs });
      else if (throttlings.includes(error)) throttled += 1;
      else if (error !== 'TransactionConflict') endpoints.expect(operation, error, json);
      const payment = paid() - paidBefore;
      if (isEnforced && payment < units)
        endpoints.fail(
          `${operation} (${error ?? 'served'}) costs ${units} units, but the table paid ${payment}`,
        );
      // It may still owe for one request of each kind.
      largest[kind] = Math.max(largest[kind], payment);
      const allowed = (granted.get(host) ?? 0) + largest.read + largest.write;
      if (isEnforced && paid() > allowed)
        endpoints.fail(`${host} has spent ${paid()} units, but was granted ${granted.get(host)}`);
      await endpoints.wait(random.around(load.restUs));
    }
  };

  try {
    region.startAll();
    region.startHealers();
    for (const endpoint of endpoints.all)
      endpoint.more = () => ({ admission: { isHeld: isEnforced } });
    endpoints.begin();
    endpoints.run(async () => {
      await endpoints.insist('CreateTable', tableOf(load), { already: 'ResourceInUse' });
      const { tables, items } = endpoints.all[0]!.context;
      partitions = items.groupsOf((await tables.findMade(TableName))!.id).length;
      const endUs = events.nowUs + load.forUs;
      await Promise.all(endpoints.all.map((endpoint) => keepAsking(endpoint, endUs)));
    });
    await events.until(limitUs, () => endpoints.running === 0 || endpoints.wrong !== undefined);
    const unfinished = endpoints.running > 0 ? 'a request is not answered' : undefined;
    const failure =
      region.wrong ?? endpoints.wrong ?? unfinished ?? exceededBound(served, load, partitions);
    return { failure, served: served.length, throttled };
  } finally {
    region.end();
  }
}

function tableOf({ units }: Load): object {
  return {
    TableName,
    AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
    KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
    ProvisionedThroughput: { ReadCapacityUnits: units, WriteCapacityUnits: units },
  };
}
