/**
 * Runs the bank workload in a simulated region whose transaction coordinators are killed, paused
 * and given skewed clocks.
 *
 * Invariants, in addition to those of bank.ts, once the faults have ended:
 * - The ledger has finished every transaction, and no lock remains.
 * - The index matches the table.
 * - A client that read the stream throughout has seen every change once, in order for each item.
 */
import type { Operation } from '../../conformance/history.ts';
import { isUnanswered } from '../../src/services/requests/requestErrors.ts';
import type { ItemStep } from '../../src/services/transactions/steps.ts';
import { Bank } from './bank.ts';
import { bankTable, createBank, streamIn } from './bankCalls.ts';
import type { BankItem } from './bankCalls.ts';
import { Endpoints } from './endpoints.ts';
import { SeededRandom } from './seededRandom.ts';
import { splitAnywhere, splitNowAndThen } from './splits.ts';
import type { TableWorkloadOptions } from './tableWorkload.ts';
import { StreamReader } from './streamReader.ts';

const clientsCount = 4;
/**
 * The fraction of transaction steps that are delayed, and their mean delay. Delays let other
 * transactions and splits interleave with a transaction's steps.
 */
const late = { share: 0.15, meanUs: 150_000 };
/**
 * A whole write transaction must fit between the two rounds of a read, so a brief run delays the
 * second round more often.
 */
const lateConfirmShare = 0.5;
/**
 * In a brief run, the fraction of delayed steps whose transaction is recovered during the delay, as
 * if it were abandoned.
 */
const recoveredShare = 0.4;
/**
 * A phase of heavy load and splits before the faults. `restUs` is the mean pause between calls, and
 * `splitUs` that between splits.
 */
const rush = { forUs: 3_000_000, briefUs: 2_000_000, restUs: 20_000, splits: 4, splitUs: 300_000 };
const hourMs = 3_600_000;
/** After the faults end, the sweepers must finish all abandoned transactions within this time. */
const recoveredUs = 15_000_000;
const lookUs = 500_000;

type Wrong = string | undefined;

const accountsIn = (items: readonly BankItem[]): string =>
  items
    .flatMap((item) => (item.money === undefined ? [] : JSON.stringify(item)))
    .sort()
    .join();

export class BankWorkload {
  readonly endpoints: Endpoints;
  readonly #o: TableWorkloadOptions;
  readonly #random: SeededRandom;
  readonly #bank: Bank;
  #reader: StreamReader<BankItem> | undefined;

  constructor(o: TableWorkloadOptions) {
    const random = new SeededRandom(o.seed, 7);
    const endpoints = new Endpoints({ ...o, random, places: o.splits || random.chance(0.5) });
    for (const endpoint of endpoints.all) {
      endpoint.aheadMs = random.pick([0, 100, -100, hourMs]);
      endpoint.lateUs = (step) => this.#delay(step);
    }
    this.#o = o;
    this.#random = random;
    this.endpoints = endpoints;
    this.#bank = new Bank({
      name: 'bank',
      random,
      ask: (operation, request) => endpoints.ask(operation, request),
      nowUs: () => o.region.events.nowUs,
      wait: (us) => endpoints.wait(us),
      fail: (why) => endpoints.fail(why),
      isImpatient: o.isImpatient,
    });
  }

  get history(): readonly Operation[] {
    return this.#bank.history;
  }

  /** Returns the delay of a step, in microseconds. */
  #delay(step: ItemStep): number {
    const random = this.#random;
    const isBrief = this.#o.isImpatient === true;
    const share = isBrief && step.is === 'confirm' ? lateConfirmShare : late.share;
    if (this.endpoints.isEnded || !random.chance(share)) return 0;
    if (isBrief && 'stamp' in step && random.chance(recoveredShare))
      this.#recover(step.stamp).catch((error: unknown) => {
        if (!isUnanswered(error)) this.endpoints.fail(`a recovery fails: ${String(error)}`);
      });
    return random.around(late.meanUs);
  }

  /**
   * Forces the recovery of a running transaction. Recovery must be safe at any step, but the
   * sweeper's own timeout is longer than a brief run.
   */
  async #recover(stamp: string): Promise<void> {
    const { sweep, coordinator } = this.#random.pick(this.endpoints.all).context.transactions;
    const entry = (await sweep.running()).find((each) => each.stamp === stamp);
    if (entry !== undefined) await coordinator.recover(entry);
  }

  /** Runs before the faults, so that they hit transactions instead of the creation of groups. */
  async prepare(): Promise<void> {
    const { endpoints } = this;
    endpoints.begin();
    await endpoints.insist('CreateTable', createBank, { already: 'ResourceInUse' });
    const arn = streamIn(await endpoints.insist('DescribeTable', { TableName: bankTable }));
    // The reader uses one endpoint, because iterators expire by the endpoints' clocks, which may be
    // an hour apart.
    const at = endpoints.all[0]!;
    this.#reader = new StreamReader(
      (operation, request) => endpoints.insist(operation, request, { at }),
      arn,
    );
    const Delete = { TableName: bankTable, Key: { k: { S: 'first' } } };
    await endpoints.insist(
      'TransactWriteItems',
      { TransactItems: [{ Delete }] },
      { already: 'TransactionCanceled' },
    );
    if (this.#o.splits || this.#o.isImpatient === true) await this.#rush();
  }

  /**
   * Runs heavy load without faults. Under faults, clients mostly wait and splits are refused, so
   * transactions rarely conflict with a split or with each other.
   */
  async #rush(): Promise<void> {
    const { region } = this.#o;
    const endUs = region.events.nowUs + (this.#o.splits ? rush.forUs : rush.briefUs);
    const isOver = (): boolean => region.events.nowUs >= endUs;
    const clients = Array.from({ length: clientsCount }, () => this.#client(rush.restUs, isOver));
    for (let i = 0; this.#o.splits && i < rush.splits && !isOver(); i += 1) {
      await this.endpoints.wait(this.#random.around(rush.splitUs));
      await splitAnywhere(region, this.#random, bankTable);
    }
    await Promise.all(clients);
  }

  start(): void {
    const { endpoints } = this;
    endpoints.endNowAndThen(this.#random.pick([1_000_000, 5_000_000]));
    if (this.#random.chance(0.5)) endpoints.run(() => this.#stopNowAndThen());
    const restUs = this.#random.pick([20_000, 100_000]);
    const isOver = (): boolean => endpoints.isEnded;
    for (let i = 0; i < clientsCount; i += 1) endpoints.run(() => this.#client(restUs, isOver));
    endpoints.run(() => this.#follow());
    if (this.#o.splits)
      endpoints.run(() => splitNowAndThen({ ...this.#o, table: bankTable, isOver }));
  }

  async #client(restUs: number, isOver: () => boolean): Promise<void> {
    while (!isOver()) {
      await this.#bank.call();
      await this.endpoints.wait(1 + this.#random.around(restUs));
    }
  }

  async #follow(): Promise<void> {
    while (!this.endpoints.isEnded) {
      await this.#reader!.round(this.#random.between(1, 10));
      await this.endpoints.wait(1 + this.#random.around(1_000_000));
    }
  }

  /**
   * Repeatedly pauses an endpoint, for about as long as a sweeper takes to consider a transaction
   * abandoned.
   */
  async #stopNowAndThen(): Promise<void> {
    const [endpoints, random] = [this.endpoints, this.#random];
    for (;;) {
      await endpoints.wait(random.around(2_000_000));
      if (endpoints.isEnded) return;
      const goOn = random.pick(endpoints.all).stop();
      await endpoints.wait(random.between(4_000_000, 8_000_000));
      goOn();
    }
  }

  async #scan(from: object): Promise<readonly BankItem[]> {
    const { Items } = await this.endpoints.insist('Scan', { TableName: bankTable, ...from });
    return Items as readonly BankItem[];
  }

  /**
   * Polls until the check reports no problem. Returns the problem that remains at `endUs`, if any.
   */
  async #byThen(endUs: number, look: () => Promise<Wrong>): Promise<Wrong> {
    for (;;) {
      const wrong = await look();
      if (wrong === undefined || this.#o.region.events.nowUs >= endUs) return wrong;
      await this.endpoints.wait(lookUs);
    }
  }

  #unended(): Promise<Wrong> {
    return this.endpoints.all[0]!.context.transactions.sweep.running().then(
      ([first]) => first && `the ledger has not finished ${JSON.stringify(first)}`,
      (error: unknown) => `the ledger cannot be read: ${String(error)}`,
    );
  }

  async #unindexed(items: readonly BankItem[]): Promise<Wrong> {
    const [entries, accounts] = [await this.#scan({ IndexName: 'byMoney' }), items].map(accountsIn);
    return entries === accounts ? undefined : `the index has ${entries}, and the table ${accounts}`;
  }

  async #uneven(): Promise<Wrong> {
    const endUs = this.#o.region.events.nowUs + recoveredUs;
    const unended = await this.#byThen(endUs, () => this.#unended());
    if (unended !== undefined) return unended;
    // The audit is not retried. A request that hits a lock triggers its recovery, which would hide
    // a leaked lock.
    if (!(await this.#bank.audit())) return 'a lock is left although the ledger has finished every transaction';
    const items = await this.#scan({ ConsistentRead: true });
    const unindexed = await this.#byThen(endUs, () => this.#unindexed(items));
    if (unindexed !== undefined) return unindexed;
    while (await this.#reader!.round(1_000));
    // The liveness check comes last, because its writes would repair an incorrect index entry.
    return this.#reader!.judge(items) ?? this.#bank.undone();
  }

  /**
   * Call after all clients have stopped. Returns the first violated invariant, and kills the
   * endpoints, which are no longer needed.
   */
  async checkConvergence(): Promise<Wrong> {
    const wrong = await this.#uneven();
    for (const endpoint of this.endpoints.all) endpoint.kill();
    return wrong;
  }

  judge(): string | undefined {
    return this.#bank.judge();
  }
}
