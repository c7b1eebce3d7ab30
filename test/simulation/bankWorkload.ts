/**
 * A bank in a simulated region, whose coordinators are killed and stopped, and do not agree on the time. What
 * must hold, beside what bank.ts asks: once all is calm the ledger has ended all, no lock is left, the index
 * has what the table has, and who has read the stream all the while has seen every change once, in its item's
 * order.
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
/** Steps that are late let others in between those of one transaction, and splits too. */
const late = { share: 0.15, meanUs: 150_000 };
/** A whole transaction has to fit between the rounds of a read, so in a brief run the second is late more often. */
const lateConfirmShare = 0.5;
/** In a brief run, the share of late steps whose transaction is recovered meanwhile, as if it were abandoned. */
const recoveredShare = 0.4;
/** Before the faults clients are busy, and groups may split; `restUs` is between calls, `splitUs` between splits. */
const rush = { forUs: 3_000_000, briefUs: 2_000_000, restUs: 20_000, splits: 4, splitUs: 300_000 };
const hourMs = 3_600_000;
/** Once nothing is wrong any more, sweeps have ended all that was abandoned within this time. */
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

  /** Returns how long the step waits. */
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

  /** Recovery must be safe at any step, but a sweep waits for longer than a brief run lasts. */
  async #recover(stamp: string): Promise<void> {
    const { sweep, coordinator } = this.#random.pick(this.endpoints.all).context.transactions;
    const entry = (await sweep.running()).find((each) => each.stamp === stamp);
    if (entry !== undefined) await coordinator.recover(entry);
  }

  /** Before the faults begin, so that these meet transactions, and not the making of groups. */
  async prepare(): Promise<void> {
    const { endpoints } = this;
    endpoints.begin();
    await endpoints.insist('CreateTable', createBank, { already: 'ResourceInUse' });
    const arn = streamIn(await endpoints.insist('DescribeTable', { TableName: bankTable }));
    // Iterators expire by the clocks of endpoints, which may be an hour apart.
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

  /** Under faults clients mostly wait, and splits are refused: there transactions seldom meet a split, or each other. */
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

  begin(): void {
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

  /** For about as long as it takes a sweep to lose its patience. */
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

  /** Looks again and again until nothing is wrong; gives what still is when the time is over. */
  async #byThen(endUs: number, look: () => Promise<Wrong>): Promise<Wrong> {
    for (;;) {
      const wrong = await look();
      if (wrong === undefined || this.#o.region.events.nowUs >= endUs) return wrong;
      await this.endpoints.wait(lookUs);
    }
  }

  #unended(): Promise<Wrong> {
    return this.endpoints.all[0]!.context.transactions.sweep.running().then(
      ([first]) => first && `the ledger has not ended ${JSON.stringify(first)}`,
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
    // Once only: who meets a lock has it looked at, and that would free one that was left.
    if (!(await this.#bank.audit())) return 'a lock is left, and the ledger has ended all';
    const items = await this.#scan({ ConsistentRead: true });
    const unindexed = await this.#byThen(endUs, () => this.#unindexed(items));
    if (unindexed !== undefined) return unindexed;
    while (await this.#reader!.round(1_000));
    // Last, as a write would mend an entry of the index that is wrong.
    return this.#reader!.judge(items) ?? this.#bank.undone();
  }

  /** Once all clients are done. Nobody needs the endpoints afterwards. */
  async uneven(): Promise<Wrong> {
    const wrong = await this.#uneven();
    for (const endpoint of this.endpoints.all) endpoint.kill();
    return wrong;
  }

  judge(): string | undefined {
    return this.#bank.judge();
  }
}
