/**
 * Generates the traffic of a game day (a power-failure drill): simulated customers of a small shop
 * call the DynamoDB API. See orders.ts and bank.ts for the workloads.
 */
import { isDeepStrictEqual } from 'node:util';
import { randomName } from '../../platform/random.ts';
import { Bank, bankTable } from './bank.ts';
import { describeResponse, callUntilKnown } from './customer.ts';
import type { Customer } from './customer.ts';
import { SeededRandom } from './seededRandom.ts';
import type { Call, ItemJson } from './endpointCalls.ts';
import type { Findings } from './findings.ts';
import { orderName, Orders, ordersTable, versionText } from './orders.ts';
import { Registers } from './registers.ts';
import type { HistorySink } from './registers.ts';
import type { Tally } from './tally.ts';
import type { Waiter } from './waiter.ts';

export interface TrafficOptions {
  readonly call: Call;
  readonly seed: number;
  readonly clients: number;
  readonly waiter: Waiter;
  readonly findings: Findings;
  /**
   * With a history, clients also contend for a few shared items (registers.ts), and those calls are
   * recorded.
   */
  readonly history?: HistorySink | undefined;
}

/** Returns all the items that a table stores. */
export type ItemsOf = (table: string) => Promise<readonly ItemJson[]>;

/** The relative frequency of each operation. The names are methods of `Orders` and `Bank`. */
const operationWeights = {
  place: 5,
  change: 5,
  remove: 1,
  read: 3,
  list: 1,
  browse: 1,
  transfer: 2,
  count: 1,
  visit: 2,
};
/** A customer pauses for up to this long between two requests. */
const thinkMsMax = 100;
/** Each may leave a write with an unknown outcome, and many of those make a history hard to check. */
const contenderCount = 6;
/** The contenders write for this long before a fault. */
const contentionLeadMs = 200;

export class Traffic {
  readonly tables: { readonly orders: string; readonly bank: string; readonly registers?: string };
  readonly registers: Registers | undefined;
  readonly #options: TrafficOptions;
  readonly #bank: Bank;
  readonly #orders: Orders[] = [];
  #running: Promise<void>[] = [];
  #isStopping = false;
  #failure: { readonly error: unknown } | undefined;

  constructor(options: TrafficOptions) {
    this.#options = options;
    const runId = randomName().slice(0, 8);
    const registers = `gameday-registers-${runId}`;
    this.tables = {
      orders: `gameday-orders-${runId}`,
      bank: `gameday-bank-${runId}`,
      ...(options.history && { registers }),
    };
    this.registers = options.history && new Registers(registers, options.history);
    this.#bank = new Bank(this.tables.bank);
  }

  #createCustomer(name: string, call = this.#options.call): Customer {
    const { seed, waiter, findings } = this.#options;
    return { name, random: new SeededRandom(seed, name), call, waiter, findings };
  }

  /**
   * Creates the tables and accounts, and runs one transfer to set up what a region's first
   * transaction needs.
   */
  async prepare(): Promise<void> {
    const owner = this.#createCustomer('owner');
    const { orders, ...keyedById } = this.tables;
    for (const table of [ordersTable(orders), ...Object.values(keyedById).map(bankTable)]) {
      const response = await callUntilKnown(owner, 'CreateTable', table);
      if (response.outcome !== 'ok' && !response.wasUnknown)
        throw new Error(`CreateTable: ${describeResponse(response)}`);
    }
    for (const TableName of Object.values(this.tables)) {
      await owner.waiter.until(async () => {
        const { body } = await owner.call('DescribeTable', { TableName });
        return body.Table?.TableStatus === 'ACTIVE' ? undefined : `${TableName} is not ACTIVE`;
      });
    }
    await this.#bank.open(owner);
    await this.#bank.transfer(owner);
  }

  start(tally: Tally): void {
    const call = tally.instrument(this.#options.call);
    this.#running = Array.from({ length: this.#options.clients }, (_, i) =>
      this.#runCustomer(this.#createCustomer(`customer-${i + 1}`, call)).catch((error: unknown) => {
        this.#failure ??= { error };
      }),
    );
  }

  async #runCustomer(customer: Customer): Promise<void> {
    const orders = new Orders(customer, this.tables.orders);
    this.#orders.push(orders);
    while (!this.#isStopping) {
      const operation = customer.random.weighted(operationWeights);
      if (operation === 'transfer' || operation === 'count' || operation === 'visit')
        await this.#bank[operation](customer);
      else await orders[operation]();
      await this.registers?.runRandomOperation(customer);
      await customer.waiter.pause(customer.random.between(0, thinkMsMax));
    }
  }

  /**
   * Calls `fault` while further customers write one register without a pause, so that it strikes
   * writes in flight.
   */
  async contendDuring(fault: () => Promise<void>): Promise<void> {
    const contention = { isOver: false };
    const contend = async (_: unknown, i: number): Promise<void> => {
      const customer = this.#createCustomer(`contender-${i + 1}`);
      while (!contention.isOver) await this.registers!.contend(customer);
    };
    const strike = async (): Promise<void> => {
      await this.#options.waiter.pause(contentionLeadMs).finally(() => (contention.isOver = true));
      await fault();
    };
    await Promise.all([...Array.from({ length: contenderCount }, contend), strike()]);
  }

  /** Rethrows the first error that made a customer stop. */
  throwIfFailed(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  /**
   * Stops the customers. Afterwards the outcome of every write is known, and no transfer is half
   * done.
   */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await Promise.all(this.#running);
    this.throwIfFailed();
    const auditor = this.#createCustomer('auditor');
    // Require one transfer to commit. Any single transfer may be cancelled, but a region that
    // cancelled all of them would also balance its books.
    await auditor.waiter.until(async () => {
      return (await this.#bank.transfer(auditor)) ? undefined : 'no transfer commits';
    });
    await auditor.waiter.until(async () => {
      return (await this.#bank.count(auditor)) ? undefined : 'an account is still locked';
    });
    await this.registers?.readAll(auditor);
  }

  /** Checks the stored data against the responses that customers received. */
  async audit(itemsOf: ItemsOf): Promise<void> {
    const { findings } = this.#options;
    this.#bank.audit(await itemsOf(this.tables.bank), findings);
    const stored = new Map(
      (await itemsOf(this.tables.orders)).map((item) => [orderName(item), item]),
    );
    const acknowledged = new Map(this.#orders.flatMap((orders) => [...orders.acknowledged]));
    for (const name of new Set([...acknowledged.keys(), ...stored.keys()])) {
      const [order, found] = [acknowledged.get(name), stored.get(name)];
      findings.expect('lost', isDeepStrictEqual(order, found), () => {
        return `order ${name}: ${versionText(order)} was acknowledged, but ${versionText(found)} is stored`;
      });
    }
  }
}
