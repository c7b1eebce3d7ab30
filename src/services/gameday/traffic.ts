/** Generates the traffic of a small shop through the DynamoDB API; see orders.ts and bank.ts. */
import { isDeepStrictEqual } from 'node:util';
import { randomName } from '../../world/random.ts';
import { Bank, bankTable } from './bank.ts';
import { said, settled } from './customer.ts';
import type { Customer } from './customer.ts';
import { Dice } from './dice.ts';
import type { Call, ItemJson } from './endpointCalls.ts';
import type { Findings } from './findings.ts';
import { orderName, Orders, ordersTable, versionText } from './orders.ts';
import { Registers } from './registers.ts';
import type { HistorySink } from './registers.ts';
import type { Tally } from './tally.ts';
import type { Waiting } from './waiting.ts';

export interface TrafficOptions {
  readonly call: Call;
  readonly seed: number;
  readonly clients: number;
  readonly waiter: Waiting;
  readonly findings: Findings;
  /** With a history, clients also contend for registers, and their calls are recorded. */
  readonly history?: HistorySink | undefined;
}

/** Returns all the items that a table stores. */
export type ItemsOf = (table: string) => Promise<readonly ItemJson[]>;

const mix = {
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

export class Traffic {
  readonly tables: { readonly orders: string; readonly bank: string; readonly registers?: string };
  readonly registers: Registers | undefined;
  readonly #o: TrafficOptions;
  readonly #bank: Bank;
  readonly #orders: Orders[] = [];
  #running: Promise<void>[] = [];
  #isEnding = false;
  #failure: { readonly error: unknown } | undefined;

  constructor(o: TrafficOptions) {
    this.#o = o;
    const day = randomName().slice(0, 8);
    const registers = `gameday-registers-${day}`;
    this.tables = {
      orders: `gameday-orders-${day}`,
      bank: `gameday-bank-${day}`,
      ...(o.history && { registers }),
    };
    this.registers = o.history && new Registers(registers, o.history);
    this.#bank = new Bank(this.tables.bank);
  }

  #customer(name: string, call = this.#o.call): Customer {
    const { seed, waiter, findings } = this.#o;
    return { name, dice: new Dice(seed, name), call, waiter, findings };
  }

  /**
   * Creates the tables and accounts, and runs one transfer to set up what a region's first
   * transaction needs.
   */
  async prepare(): Promise<void> {
    const owner = this.#customer('owner');
    const { orders, ...keyedById } = this.tables;
    for (const table of [ordersTable(orders), ...Object.values(keyedById).map(bankTable)]) {
      const answer = await settled(owner, 'CreateTable', table);
      if (answer.is !== 'ok' && !answer.wasUnknown) throw new Error(`CreateTable: ${said(answer)}`);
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
    const call = tally.counted(this.#o.call);
    this.#running = Array.from({ length: this.#o.clients }, (_, i) =>
      this.#shop(this.#customer(`customer-${i + 1}`, call)).catch((error: unknown) => {
        this.#failure ??= { error };
      }),
    );
  }

  async #shop(customer: Customer): Promise<void> {
    const orders = new Orders(customer, this.tables.orders);
    this.#orders.push(orders);
    while (!this.#isEnding) {
      const deed = customer.dice.weighted(mix);
      if (deed === 'transfer' || deed === 'count' || deed === 'visit')
        await this.#bank[deed](customer);
      else await orders[deed]();
      await this.registers?.use(customer);
      await customer.waiter.pause(customer.dice.between(0, thinkMsMax));
    }
  }

  /** Rethrows the first error that made a customer stop. */
  check(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  /**
   * Stops the customers. Afterwards the outcome of every write is known, and no transfer is half
   * done.
   */
  async end(): Promise<void> {
    this.#isEnding = true;
    await Promise.all(this.#running);
    this.check();
    const auditor = this.#customer('auditor');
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
    const { findings } = this.#o;
    this.#bank.audit(await itemsOf(this.tables.bank), findings);
    const stored = new Map((await itemsOf(this.tables.orders)).map((one) => [orderName(one), one]));
    const kept = new Map(this.#orders.flatMap((orders) => [...orders.kept]));
    for (const name of new Set([...kept.keys(), ...stored.keys()])) {
      const [order, found] = [kept.get(name), stored.get(name)];
      findings.expect('lost', isDeepStrictEqual(order, found), () => {
        return `order ${name}: ${versionText(order)} was acknowledged, but ${versionText(found)} is stored`;
      });
    }
  }
}
