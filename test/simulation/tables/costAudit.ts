/**
 * Sends generated requests one at a time to a region without faults. The model then knows every item,
 * and so the exact cost of scans, batches and failed writes, which concurrent clients cannot know.
 *
 * Invariant: a request reports that cost, and its table, indexes and partitions are charged it.
 *
 * The variant `costs` sends about 370 requests, to a table with indexes and one without. They
 * include scans, batches, failed conditions, and cancelled and repeated transactions. A failed
 * write costs the larger of the existing item and the item that it carried.
 *
 * Partitions are charged only with throttling on, and with these exceptions:
 * - They pay nothing for a write to a global index, or for a repeated transaction.
 * - They may pay nothing for a Query of at most one unit with a start key, since its range may be
 *   empty.
 * - They pay up to one more read for a Scan, since each partition rounds up.
 * - They pay at least the cost of the entries for a read of a local or vector index. A node
 *   measures what it stores, and no upper bound is checked.
 * - They pay from two units an item up to its cost for a cancelled transaction of several items.
 */
import type { Payer } from '../../../src/services/admission/admissionClient.ts';
import { withRegionFixture } from '../calmRegion.ts';
import type { RegionFixture } from '../calmRegion.ts';
import { isQuiescent } from '../quiescence.ts';
import { SeededRandom } from '../seededRandom.ts';
import type { EndpointResponse, SimulatedEndpoint } from '../simulatedEndpoint.ts';
import type { SimulatedRegion } from '../simulatedRegion.ts';
import type { SimulationResult } from '../simulationOptions.ts';
import { Generator } from './generator.ts';
import {
  createPlainTable,
  createTable,
  itemText,
  sum,
  TableName,
  toJson,
  withoutPadding,
} from './items.ts';
import type { Item } from './items.ts';
import { costsOf, ensure, WrongResponse } from './plan.ts';
import type { Plan } from './plan.ts';
import { planRequest } from './planners.ts';
import { addUnits, costOfRead, costOfRepetition, costOfRequest } from './requestCost.ts';
import type { RequestCost } from './requestCost.ts';
import { dataOperations } from './surface.ts';
import { readUnits } from './tableModel.ts';
import type { Units } from './tableModel.ts';

/** Each round sends every operation once. */
const rounds = 14;
/** Keeps the traffic below a partition's limit, so that nothing may be throttled. */
const pauseUs = 30_000;
const timeLimitUs = 300_000_000;
const partitionKeys = ['a', 'b'];

/** Units by account, such as `table write`. */
type Charges = Record<string, number>;

function textOf(units: Charges | Units): string {
  const parts = Object.entries(units).filter(([, amount]) => amount !== 0);
  return (
    parts
      .map(([name, amount]) => `${name} ${amount}`)
      .sort()
      .join(', ') || 'nothing'
  );
}

function ensureSame(what: string, found: Charges | Units, expected: Charges | Units): void {
  ensure(
    textOf(found) === textOf(expected),
    `${what} ${textOf(found)} instead of ${textOf(expected)}`,
  );
}

interface Exchange {
  readonly operation: string;
  readonly plan: Plan;
  readonly isEnforced: boolean;
  readonly isRepetition?: boolean;
}

class CostAudit {
  checkedCount = 0;
  readonly #fixture: RegionFixture;
  readonly #generator: Generator;
  readonly #hasIndexes: boolean;
  #items: readonly Item[] = [];
  #tableId = '';
  #charges: Charges = {};

  constructor(fixture: RegionFixture, random: SeededRandom, hasIndexes: boolean) {
    this.#fixture = fixture;
    this.#generator = new Generator(random, () => random.pick(partitionKeys));
    this.#hasIndexes = hasIndexes;
  }

  async run(): Promise<void> {
    await this.#prepare();
    for (let round = 0; round < rounds; round += 1)
      for (const operation of dataOperations) {
        const plan = planRequest(operation, this.#generator);
        if (!this.#hasIndexes && 'IndexName' in plan.request) continue;
        // Without throttling, a write learns the item that it replaces only to report its cost.
        const isEnforced = !asksForCost(plan) || this.#generator.random.chance(0.7);
        const exchange = { operation, plan, isEnforced };
        const { error } = await this.#send(exchange);
        if (error === undefined && 'ClientRequestToken' in plan.request)
          await this.#send({ ...exchange, isRepetition: true });
      }
  }

  async #prepare(): Promise<void> {
    const { endpoints, first, second } = this.#fixture;
    await endpoints.askUntilDone('CreateTable', this.#hasIndexes ? createTable : createPlainTable, {
      alreadyDoneError: 'ResourceInUse',
    });
    // The first transaction creates the ledger.
    const TransactItems = [{ Delete: { TableName, Key: toJson({ k: 'first', s: 0 }) } }];
    await endpoints.askUntilDone(
      'TransactWriteItems',
      { TransactItems },
      { alreadyDoneError: 'TransactionCanceled' },
    );
    this.#startMetered(first, true);
    this.#startMetered(second, false);
    this.#tableId = (await first.context.tables.get(TableName)).id;
    await this.#fixture.seconds(1);
  }

  #startMetered(endpoint: SimulatedEndpoint, isEnforced: boolean): void {
    endpoint.extraOptions = () => ({ admission: { isEnforced } });
    endpoint.kill();
    endpoint.start();
    const admission = endpoint.context.admission!;
    const record = ({ id, kind }: Payer, units: number): void => {
      const account = `${id === this.#tableId ? 'table' : 'index'} ${kind}`;
      this.#charges[account] = (this.#charges[account] ?? 0) + units;
    };
    const { complete, charge, measure } = admission;
    admission.complete = (payer, payment, units) => {
      record(payer, units);
      if (units * 1_000 > payment.paid + payment.credit)
        this.#charges['without tokens or credit'] = units;
      complete.call(admission, payer, payment, units);
    };
    admission[isEnforced ? 'charge' : 'measure'] = (payer, units) => {
      record(payer, units);
      (isEnforced ? charge : measure).call(admission, payer, units);
    };
  }

  /** The units that all nodes have charged to partitions so far. */
  #partitionUnits(): Record<RequestCost['kind'], number> {
    const all = [...this.#fixture.region.machines.values()].flatMap(
      ({ node }) => node!.admission.consumption.all,
    );
    return {
      read: sum(all.map(({ units }) => units.read)),
      write: sum(all.map(({ units }) => units.write)),
    };
  }

  /** Waits until every replica has every write, so that eventual reads are exact too. */
  async #settle(): Promise<void> {
    const { region, endpoints } = this.#fixture;
    const machines = [...region.machines.values()];
    do await endpoints.wait(pauseUs);
    while (!region.groups.every((group) => isQuiescent(group, machines)));
  }

  async #send(exchange: Exchange): Promise<EndpointResponse> {
    const { operation, plan, isEnforced } = exchange;
    const unitsBefore = this.#partitionUnits();
    this.#charges = {};
    const response = await this.#fixture[isEnforced ? 'first' : 'second'].ask(
      operation,
      plan.request,
    );
    await this.#settle();
    try {
      const cost = this.#costOf(exchange, response);
      const {
        kind,
        charged: { table = 0, local = 0, global = 0 },
      } = cost;
      checkReport(exchange, response, cost);
      // Without throttling, nothing is charged for writing to a global index.
      const index = isEnforced || kind === 'read' ? global : 0;
      ensureSame('it is charged', this.#charges, {
        [`table ${kind}`]: table + local,
        [`index ${kind}`]: index,
      });
      // Without throttling, a partition learns of a cost only with a later request.
      if (isEnforced)
        checkPartitions(exchange, cost, this.#partitionUnits()[kind] - unitsBefore[kind]);
      this.#items = cost.items;
    } catch (error) {
      if (!(error instanceof WrongResponse)) throw error;
      const lines = [
        `the cost of ${operation} is wrong, with throttling ${isEnforced ? 'on' : 'off'}: ${error.message}`,
        `request: ${JSON.stringify(plan.request)}`,
        `response: ${JSON.stringify(response)}`,
        `items before: ${this.#items.map(itemText).join(' ')}`,
      ];
      throw new Error(withoutPadding(lines.join('\n')), { cause: error });
    }
    this.checkedCount += 1;
    return response;
  }

  #costOf(
    { operation, plan, isRepetition }: Exchange,
    { error, json }: EndpointResponse,
  ): RequestCost {
    if (isRepetition === true) return costOfRepetition(this.#items, plan);
    if (plan.entriesOf !== undefined) {
      // A global index may lag, but these queries return all that they read. A search reads only
      // vectors, which are far smaller than a unit.
      const entries = operation === 'Query' && error === undefined ? plan.entriesOf(json) : [];
      return costOfRead(this.#items, { global: readUnits(entries, 'eventual') });
    }
    const cost = costOfRequest(this.#items, plan, operation.startsWith('Batch'));
    if (this.#hasIndexes) return cost;
    const ofTable = ({ table = 0 }: Units): Units => ({ table });
    return {
      ...cost,
      charged: ofTable(cost.charged),
      reported: cost.reported && ofTable(cost.reported),
    };
  }
}

/** The least and the most that partitions may be charged. Each measures its own work. */
function partitionBounds(
  { operation, plan, isRepetition }: Exchange,
  { kind, charged, reported }: RequestCost,
): readonly [number, number] {
  const { table = 0, local = 0, global = 0 } = charged;
  // Global indexes are written later, by a worker that pays nothing.
  const units = table + local + (kind === 'read' ? global : 0);
  // A repeated transaction must never be throttled.
  if (isRepetition === true) return [0, 0];
  // A start key may leave an empty range, for which no partition is asked.
  const mayBeEmpty = 'ExclusiveStartKey' in plan.request && units <= 1;
  if (mayBeEmpty) return [0, local > 0 ? Infinity : units];
  // For these, a node reads whole items, whereas the client pays for entries or vectors.
  if (kind === 'read' && local > 0) return [local, Infinity];
  if (operation === 'SearchVectors') return [units, Infinity];
  // Each of the table's two partitions rounds up.
  if (plan.scan !== undefined) return [units, units + readUnits([], plan.scan.consistency)];
  // A node does not measure the item that a failed member of a transaction carried.
  if (reported === undefined && plan.calls.length > 1) return [2 * plan.calls.length, units];
  return [units, units];
}

function checkPartitions(exchange: Exchange, cost: RequestCost, units: number): void {
  const [min, max] = partitionBounds(exchange, cost);
  // A further request of one operation carries a thousandth of a unit.
  const rounded = Math.round(units * 10) / 10;
  ensure(
    min <= rounded && rounded <= max,
    `its partitions are charged ${rounded} instead of ${min === max ? min : `${min} to ${max}`}`,
  );
}

const asksForCost = ({ request }: Plan): boolean =>
  (request['ReturnConsumedCapacity'] ?? 'NONE') !== 'NONE';

function checkReport(
  { operation, plan }: Exchange,
  { error, json }: EndpointResponse,
  { reported }: RequestCost,
): void {
  ensure(
    (error === undefined) === (reported !== undefined),
    `it should ${reported ? 'succeed' : 'fail'}`,
  );
  // A search reports bytes, for which the model has no rule.
  if (reported === undefined || !asksForCost(plan) || operation === 'SearchVectors') return;
  const detail = String(plan.request['ReturnConsumedCapacity']);
  const costs = costsOf(
    { ReturnConsumedCapacity: detail },
    json,
    [json['ConsumedCapacity'] ?? []].flat().length,
  );
  ensureSame(
    'it reports',
    { total: sum(costs.map(({ total }) => total)) },
    { total: sum(Object.values(reported)) },
  );
  if (detail === 'INDEXES')
    ensureSame('it reports', addUnits(costs.map(({ parts }) => parts!)), reported);
}

/** Audits a table with indexes and one without, whose writes take shorter paths. */
export async function runCostAudit(seed: number): Promise<SimulationResult> {
  const random = new SeededRandom(seed, 7);
  const checks = { 'costs of requests checked': 0 };
  const regions: SimulatedRegion[] = [];
  let failure: string | undefined;
  for (const hasIndexes of [true, false]) {
    const work = async (fixture: RegionFixture): Promise<undefined> => {
      const audit = new CostAudit(fixture, random, hasIndexes);
      regions.push(fixture.region);
      await audit.run();
      checks['costs of requests checked'] += audit.checkedCount;
    };
    failure ??= await withRegionFixture(work, timeLimitUs, seed).catch(
      (error: Error) => error.message,
    );
  }
  const { events, logLines } = regions.at(-1)!;
  return {
    seed,
    failure,
    checks,
    logLines,
    failedUs: events.nowUs,
    digest: events.digest,
    events: events.count,
    simulatedMs: Math.round(events.nowUs / 1_000),
    faults: [],
    injectedKinds: [],
    held: [],
    history: [],
    leaders: 0,
    changes: 0,
    splits: 0,
    servedMs: 0,
    readyMs: 0,
  };
}
