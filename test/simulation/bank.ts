/**
 * A transactional workload for a simulated or real region. Clients transfer money, claim unique
 * names and run audits, mixed with single-item reads and writes. A "booking" is one change to an
 * account, whose id is appended to the account's list. A "rename" makes a user claim or release a
 * name, and a user and its name are each other's "partner".
 *
 * Invariants:
 * - Every audit finds the full amount of money, no negative balance, and no name without its user.
 * - The history is serializable, and linearizable for each item.
 * - At the end, the names agree with the renames, and transactions can still commit.
 */
import { checkTransactions } from 'bisim/history';
import type { Operation, Status } from 'bisim/history';
import {
  bookingIdsOf,
  booking,
  claim,
  claimOf,
  initialBalance,
  releaseClaim,
  itemAt,
  balanceOf,
  solvencyCheck,
} from './bankRequests.ts';
import type { BankItem } from './bankRequests.ts';
import { Renames } from './bankNames.ts';
import type { Partners, Rename } from './bankNames.ts';
import type { SeededRandom } from './seededRandom.ts';
import type { EndpointResponse } from './simulatedEndpoint.ts';
import { searchVerdict } from './searchVerdict.ts';

export interface BankOptions {
  /** The prefix of the workload's keys and idempotency tokens. */
  readonly name: string;
  readonly random: SeededRandom;
  readonly ask: (operation: string, request: object) => Promise<EndpointResponse>;
  readonly nowUs: () => number;
  readonly wait: (us: number) => Promise<unknown>;
  readonly fail: (problem: string) => void;
  /** If set, clients often retry a transfer while its first request is still running. */
  readonly retriesEarly?: boolean | undefined;
}

type Items = readonly (BankItem | undefined)[];
type Kind = 'accounts' | 'names';
type Outcome = Pick<Operation, 'status' | 'result'>;

/** `gone` means that the endpoint sent no response. */
const unknownOutcomeErrors = ['gone', 'InternalServerError', 'TransactionInProgress'];
const noEffectErrors = ['ServiceUnavailable', 'TransactionCanceled', 'TransactionConflict'];
const expectedCancellationReasons = ['None', 'ConditionalCheckFailed', 'TransactionConflict'];
const attemptsMax = 4;
const retryUs = 300_000;
const earlyRetryDelayUs = 30_000;
/**
 * Even without faults, an endpoint whose clock is behind may have all of its transactions
 * cancelled, so the final checks retry this many times.
 */
const finalAttemptsMax = 40;

export class Bank {
  /**
   * Accounts are append-only lists and names are registers. The checker cannot mix the two in one
   * history, and no transaction touches both. As in Jepsen, the status `info` marks an operation
   * whose outcome is unknown.
   */
  readonly #histories: Readonly<Record<Kind, Operation[]>> = { accounts: [], names: [] };
  readonly #options: BankOptions;
  readonly #accounts: readonly string[];
  readonly #users: readonly string[];
  readonly #names: readonly string[];
  readonly #renames = new Renames();
  #bookingCount = 0;
  #renameCount = 0;

  constructor(options: BankOptions) {
    this.#options = options;
    const keys = (kind: string, length: number): string[] =>
      Array.from({ length }, (_, i) => `${options.name}-${kind}${i}`);
    this.#accounts = keys('account', options.random.pick([3, 6, 12]));
    this.#users = keys('user', 2);
    this.#names = keys('name', 2);
  }

  get history(): readonly Operation[] {
    return Object.values(this.#histories).flat();
  }

  /** Performs one randomly chosen client operation. */
  async call(): Promise<void> {
    const roll = this.#options.random.below(12);
    if (roll < 4) await this.#transfer(initialBalance / 2);
    else if (roll < 6) await this.#rename(this.#randomRename());
    else if (roll < 7) await this.#auditMoney();
    else if (roll < 8) await this.#readPair();
    else if (roll < 9) await this.#auditNames();
    else if (roll < 11) await this.#get();
    else await this.#appendToAccount();
  }

  /**
   * The final audit, to be called after all clients have stopped. Returns whether every item could
   * be read, which shows that none is locked.
   */
  async audit(): Promise<boolean> {
    if (!(await this.#auditMoney())) return false;
    const partners = await this.#auditNames();
    if (partners === undefined) return false;
    for (const user of this.#users)
      for (const name of this.#names) {
        const problem = this.#renames.findDiscrepancy(user, name, partners);
        if (problem !== undefined) this.#options.fail(problem);
      }
    return true;
  }

  /**
   * Call after the faults have ended. Returns which kind of operation still cannot succeed, if any.
   * Without this check, a store that rejects everything would pass.
   */
  async checkLiveness(): Promise<string | undefined> {
    if (!(await this.#retryUntilSuccess(() => this.#transfer(1)))) return 'no transfer commits';
    if (!(await this.#retryUntilSuccess(() => this.#renameAndVerify())))
      return 'no rename takes effect';
    return (await this.#retryUntilSuccess(() => this.audit())) ? undefined : 'no audit is answered';
  }

  async #retryUntilSuccess(attempt: () => Promise<boolean>): Promise<boolean> {
    for (let tries = 0; tries < finalAttemptsMax; tries += 1) {
      if (await attempt()) return true;
      await this.#options.wait(retryUs);
    }
    return false;
  }

  async #request(
    operation: string,
    request: object,
  ): Promise<EndpointResponse & { readonly status: Status }> {
    const { error, json } = await this.#options.ask(operation, request);
    if (error === undefined) return { json, status: 'ok' };
    const cancellations = (json['CancellationReasons'] ?? []) as readonly {
      readonly Code: string;
    }[];
    if (
      ![...unknownOutcomeErrors, ...noEffectErrors].includes(error) ||
      cancellations.some(({ Code }) => !expectedCancellationReasons.includes(Code))
    )
      this.#options.fail(`${operation} returned the unexpected error ${JSON.stringify(json)}`);
    return { json, status: unknownOutcomeErrors.includes(error) ? 'info' : 'fail' };
  }

  async #record(
    kind: Kind,
    value: readonly unknown[],
    call: () => Promise<Outcome>,
  ): Promise<boolean> {
    const history = this.#histories[kind];
    const invocation = { process: history.length, op: 'txn', value, invoke: this.#options.nowUs() };
    history.push({ ...invocation, status: 'info', return: null });
    const outcome = await call();
    if (outcome.status !== 'info')
      history[invocation.process] = { ...invocation, ...outcome, return: this.#options.nowUs() };
    return outcome.status === 'ok';
  }

  /**
   * Sends a transaction and retries it with the same idempotency token. Sometimes it also retries
   * after a definite response, like a client that never received it.
   */
  async #writeIdempotently(request: object, knownStatus: Status = 'fail'): Promise<Outcome> {
    const { random, wait } = this.#options;
    for (let tries = 0; tries < attemptsMax; tries += 1) {
      const { status, json } = await this.#request('TransactWriteItems', request);
      if (knownStatus === 'ok' && 'CancellationReasons' in json)
        this.#options.fail('a transaction is cancelled after it had committed');
      if (knownStatus !== 'ok' && status !== 'fail') knownStatus = status;
      if (status !== 'info' && random.chance(0.9)) break;
      await wait(random.exponential(retryUs));
    }
    return { status: knownStatus };
  }

  #randomPair(): readonly [string, string] {
    const { random } = this.#options;
    const account = random.pick(this.#accounts);
    return [account, random.pick(this.#accounts.filter((each) => each !== account))];
  }

  async #transfer(amountMax: number): Promise<boolean> {
    const { random, name } = this.#options;
    const id = (this.#bookingCount += 1);
    const [from, to] = this.#randomPair();
    const amount = random.between(1, amountMax);
    const checkedAccount = this.#accounts.findLast((each) => each !== from && each !== to)!;
    const TransactItems = [
      { Update: booking(from, id, -amount) },
      { Update: booking(to, id, amount) },
      ...(id % 3 === 0 ? [{ ConditionCheck: solvencyCheck(checkedAccount) }] : []),
    ];
    const appends = [from, to].map((account) => ['append', account, id]);
    const request = { TransactItems, ClientRequestToken: `${name}-${id}` };
    if (this.#options.retriesEarly === true && random.chance(0.4))
      return this.#transferWithEarlyRetry(request, appends, to);
    return this.#record('accounts', appends, async () =>
      random.chance(0.7)
        ? this.#writeIdempotently(request)
        : { status: (await this.#request('TransactWriteItems', { TransactItems })).status },
    );
  }

  /**
   * Retries a transfer while its first request is still running. The read that follows shows
   * whether the retry was acknowledged too early.
   */
  async #transferWithEarlyRetry(
    request: object,
    appends: readonly unknown[],
    to: string,
  ): Promise<boolean> {
    const { random, wait } = this.#options;
    let firstRequest: Promise<unknown> | undefined;
    const isCommitted = await this.#record('accounts', appends, async () => {
      firstRequest = this.#request('TransactWriteItems', request);
      await wait(random.exponential(earlyRetryDelayUs));
      return this.#writeIdempotently(request, 'info');
    });
    await this.#get(to);
    await firstRequest;
    return isCommitted;
  }

  #randomRename(): Rename {
    const { random } = this.#options;
    const [user, name] = [random.pick(this.#users), random.pick(this.#names)];
    return { user, name, isClaim: random.pick([true, false]) };
  }

  #rename(rename: Rename): Promise<boolean> {
    const { user, name, isClaim } = rename;
    const id = (this.#renameCount += 1);
    const TransactItems = isClaim
      ? [claim(user, name, id), claim(name, user, id)]
      : [releaseClaim(user, name), releaseClaim(name, user)];
    // The condition of a claim counts as a read that found no item.
    const reads = isClaim ? [user, name].map((key) => ['r', key, null]) : [];
    const writes = [user, name].map((key) => ['w', key, isClaim ? id : null]);
    return this.#record('names', [...reads, ...writes], async () => {
      const { status } = await this.#request('TransactWriteItems', { TransactItems });
      this.#renames.record(rename, status);
      return status === 'ok' ? { status, result: reads.map(() => null) } : { status };
    });
  }

  /**
   * Makes a user release their name or claim a free one. Returns whether the change was
   * acknowledged and is visible.
   */
  async #renameAndVerify(): Promise<boolean> {
    const partnersBefore = await this.#auditNames();
    if (partnersBefore === undefined) return false;
    const user = this.#users[0]!;
    const name = partnersBefore.get(user) ?? this.#names.find((each) => !partnersBefore.has(each));
    const isClaim = !partnersBefore.has(user);
    if (name === undefined || !(await this.#rename({ user, name, isClaim }))) return false;
    return (await this.#auditNames())?.has(user) === isClaim;
  }

  async #appendToAccount(): Promise<void> {
    const [account, id] = [this.#options.random.pick(this.#accounts), (this.#bookingCount += 1)];
    await this.#record('accounts', [['append', account, id]], async () => {
      return { status: (await this.#request('UpdateItem', booking(account, id, 0))).status };
    });
  }

  async #get(account = this.#options.random.pick(this.#accounts)): Promise<void> {
    await this.#record('accounts', [['r', account, null]], async () => {
      const { status, json } = await this.#request('GetItem', {
        ...itemAt(account),
        ConsistentRead: true,
      });
      return status === 'ok'
        ? { status, result: [bookingIdsOf(json['Item'] as BankItem)] }
        : { status: 'fail' };
    });
  }

  async #read(keys: readonly string[]): Promise<Items | undefined> {
    const TransactItems = keys.map((key) => ({ Get: itemAt(key) }));
    const { json } = await this.#request('TransactGetItems', { TransactItems });
    return (json['Responses'] as readonly { Item?: BankItem }[] | undefined)?.map(
      ({ Item }) => Item,
    );
  }

  /**
   * Reads only two accounts. A read transaction reads its items and then confirms them in a second
   * round. An audit of all accounts usually hits a lock, so it rarely reaches that round while
   * other clients write.
   */
  async #readPair(): Promise<void> {
    const pair = this.#randomPair();
    const reads = pair.map((account) => ['r', account, null]);
    await this.#record('accounts', reads, async () => {
      const items = await this.#read(pair);
      return items ? { status: 'ok', result: items.map(bookingIdsOf) } : { status: 'fail' };
    });
  }

  #auditMoney(): Promise<boolean> {
    const reads = this.#accounts.map((account) => ['r', account, null]);
    return this.#record('accounts', reads, async () => {
      const items = await this.#read(this.#accounts);
      if (items === undefined) return { status: 'fail' };
      const balances = items.map(balanceOf);
      if (
        balances.reduce((a, b) => a + b) !== initialBalance * balances.length ||
        Math.min(...balances) < 0
      )
        this.#options.fail(
          `an audit finds ${balances.join(' + ')}, where each account began with ${initialBalance}`,
        );
      return { status: 'ok', result: items.map(bookingIdsOf) };
    });
  }

  /** Returns undefined if the names could not be read. */
  async #auditNames(): Promise<Partners | undefined> {
    const keys = [...this.#users, ...this.#names];
    let items: Items | undefined;
    const reads = keys.map((key) => ['r', key, null]);
    await this.#record('names', reads, async () => {
      items = await this.#read(keys);
      return items === undefined
        ? { status: 'fail' }
        : { status: 'ok', result: items.map(claimOf) };
    });
    const partners = new Map(
      items?.flatMap((item) => (item ? [[item.k.S, item.partner!.S] as const] : [])),
    );
    if ([...partners].some(([key, partner]) => partners.get(partner) !== key))
      this.#options.fail(
        `an audit finds names and users that disagree: ${JSON.stringify([...partners])}`,
      );
    return items && partners;
  }

  /** Checks the recorded histories, and returns the first violation. */
  judge(): string | undefined {
    for (const [kind, history] of Object.entries(this.#histories)) {
      const result = checkTransactions(history, 'serializable-and-per-item-linearizable');
      const { verdict, anomalies } = result;
      if (searchVerdict(result) !== 'ok')
        return `the history of the bank's ${kind} is invalid: ${verdict}: ${JSON.stringify(anomalies[0])}`;
    }
    return undefined;
  }
}
