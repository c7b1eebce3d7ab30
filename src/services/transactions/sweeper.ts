/**
 * A background task that recovers transactions whose coordinators have died, and expires old
 * idempotency tokens. It finds both in the ledger, the replicated table of transaction states,
 * which keeps its own time. In a ledger entry, `stamp` is the transaction's timestamp and `parts`
 * are its items.
 *
 * Invariants:
 * - Any number of sweepers may run concurrently, even alongside coordinators that are merely slow.
 * - A transaction that cannot be recovered does not block the others.
 */
import type { Clock } from '../../platform/clock.ts';
import { tableOfKey } from '../requests/keyLayout.ts';
import type { ItemClient } from '../requests/itemClient.ts';
import type { Coordinator } from './coordinator.ts';
import type { Holder } from './guards.ts';
import type { Ledger } from './ledger.ts';
import { expiryKey, expiryPrefix, tokenRetentionMs, runningPrefix } from './ledgerSteps.ts';
import type { StepClient } from './stepClient.ts';
import type { LedgerEntry, TransactionPart } from './steps.ts';

/** A transaction that has run for this long is considered abandoned. */
const abandonedAfterMs = 5_000;
const pageSize = 1_000;
/** The limit on concurrent recoveries per ledger group. */
const recoveriesMax = 500;
/** The limit on reported locks that are waiting to be checked. */
const reportedLocksMax = 100;
const prefixEnd = '\u007f';

export interface SweeperOptions {
  readonly items: Pick<ItemClient, 'range'>;
  readonly steps: StepClient;
  readonly ledger: Ledger;
  readonly coordinator: Coordinator;
  readonly clock: Clock;
  /** Called when a task fails. The next pass retries it. */
  readonly onError: (error: unknown) => void;
}

export class TransactionSweeper {
  /** The number of transactions that this sweeper has recovered. */
  recovered = 0;
  readonly #options: SweeperOptions;
  readonly #runningTasks = new Set<string>();
  /** For each ledger group, its time (`fromMs`) and the local time at which that was read. */
  readonly #ledgerTimes = new Map<number, { readonly fromMs: number; readonly readAtMs: number }>();
  /** For each group, the timestamps of the transactions waiting to be recovered. */
  readonly #recoveryQueues = new Map<number, readonly string[]>();
  readonly #reportedLocks = new Map<
    string,
    { readonly part: TransactionPart; readonly by: Holder }
  >();

  constructor(options: SweeperOptions) {
    this.#options = options;
  }

  /** Reports a lock that caused a request to be rejected, so that the next pass checks it. */
  reportLock(part: TransactionPart, holder: Holder): void {
    if (this.#reportedLocks.size < reportedLocksMax)
      this.#reportedLocks.set(part.key, { part, by: holder });
  }

  /** Starts the tasks that are due. Call this about once a second. */
  async pass(): Promise<void> {
    for (const group of await this.#options.ledger.groups())
      this.#startTask(`group ${group}`, () => this.#sweep(group));
    for (const { part, by: holder } of this.#reportedLocks.values())
      this.#startTask(part.key, () => this.#releaseOrphanedLock(part, holder));
    this.#reportedLocks.clear();
  }

  /** Completes all running transactions on the table with this id. Undecided ones are cancelled. */
  async finishAllOnTable(tableId: string): Promise<void> {
    const runningEntries = await this.listAllRunning();
    const entriesOnTable = runningEntries.filter(({ parts }) =>
      parts.some(({ key }) => tableOfKey(key) === tableId),
    );
    await Promise.all(entriesOnTable.map((entry) => this.#options.coordinator.recover(entry)));
  }

  /** Returns all transactions that have begun and not finished. */
  async listAllRunning(): Promise<readonly LedgerEntry[]> {
    const groups = await this.#options.ledger.groups();
    return (await Promise.all(groups.map((group) => this.#listRunning(group)))).flat();
  }

  #startTask(name: string, task: () => Promise<void>): void {
    if (this.#runningTasks.has(name)) return;
    this.#runningTasks.add(name);
    task()
      .catch(this.#options.onError)
      .finally(() => this.#runningTasks.delete(name));
  }

  async #sweep(group: number): Promise<void> {
    const runningEntries = await this.#listRunning(group);
    const finishedTokens = await this.#listFinishedTokens(group, expiryPrefix + prefixEnd, 1);
    // An idle ledger causes no writes.
    if (runningEntries.length + finishedTokens.length === 0)
      return void this.#ledgerTimes.delete(group);
    const nowMs = await this.#advanceTime(group);
    this.#scheduleRecoveries(
      group,
      runningEntries.filter(({ atMs }) => nowMs >= atMs + abandonedAfterMs),
    );
    if (nowMs >= tokenRetentionMs)
      this.#startTask(`tokens ${group}`, () => this.#expireTokens(group, nowMs - tokenRetentionMs));
  }

  /**
   * Recovers transactions round-robin: new ones and failed attempts join the end of the queue.
   * Otherwise the transactions that wait for an unavailable group would starve the rest.
   */
  #scheduleRecoveries(group: number, abandoned: readonly LedgerEntry[]): void {
    const queue = this.#recoveryQueues.get(group) ?? [];
    const entries = new Map(abandoned.map((entry) => [entry.stamp, entry]));
    const waiting = [...new Set([...queue, ...entries.keys()])].filter(
      (stamp) => entries.has(stamp) && !this.#runningTasks.has(stamp),
    );
    const capacity = recoveriesMax - (entries.size - waiting.length);
    for (const stamp of waiting.splice(0, capacity))
      this.#startTask(stamp, () => this.#recoverOne(entries.get(stamp)!));
    this.#recoveryQueues.set(group, waiting);
  }

  async #recoverOne(entry: LedgerEntry): Promise<void> {
    await this.#options.coordinator.recover(entry);
    this.recovered += 1;
  }

  async #listRunning(group: number): Promise<readonly LedgerEntry[]> {
    const entries: LedgerEntry[] = [];
    const range = {
      group,
      until: runningPrefix + prefixEnd,
      isEventual: false,
      itemsMax: pageSize,
    };
    for (let hasMore = true; hasMore;) {
      const from = `${runningPrefix}${entries.at(-1)?.token ?? ''}\0`;
      const page = await this.#options.items.range({ ...range, from });
      entries.push(...page.items.map((text) => JSON.parse(text) as LedgerEntry));
      hasMore = page.isCut;
    }
    return entries;
  }

  async #listFinishedTokens(
    group: number,
    until: string,
    itemsMax: number,
  ): Promise<readonly string[]> {
    const range = { group, from: expiryPrefix, until, isEventual: false, itemsMax };
    return (await this.#options.items.range(range)).items;
  }

  async #advanceTime(group: number): Promise<number> {
    const { steps, clock } = this.#options;
    const lastReading = this.#ledgerTimes.get(group);
    const byMs = lastReading === undefined ? 0 : clock.nowMs() - lastReading.readAtMs;
    const { nowMs } = await steps.ask(
      { kind: 'advance', fromMs: lastReading?.fromMs ?? 0, byMs },
      () => group,
    );
    this.#ledgerTimes.set(group, { fromMs: nowMs, readAtMs: clock.nowMs() });
    return nowMs;
  }

  async #expireTokens(group: number, cutoffMs: number): Promise<void> {
    for (let hasMore = true; hasMore;) {
      const tokens = await this.#listFinishedTokens(group, expiryKey(cutoffMs + 1), pageSize);
      await Promise.all(tokens.map((token) => this.#options.ledger.ask({ kind: 'forget', token })));
      hasMore = tokens.length === pageSize;
    }
  }

  /**
   * Releases a reported lock if it is orphaned. A point-in-time restore picks each group's last
   * slot by that group's own clock, so it may leave a lock whose transaction the ledger has not
   * begun or has already finished. Without such a restore, a lock whose transaction is not running
   * has already been released, and releasing it again has no effect.
   */
  async #releaseOrphanedLock(part: TransactionPart, holder: Holder): Promise<void> {
    const { entry } = await this.#options.ledger.ask({ kind: 'look', token: holder.token });
    if (entry?.stamp !== holder.stamp)
      await this.#options.coordinator.release(holder, part, 'cancel');
    else if (entry.state === 'done')
      await this.#options.coordinator.release(holder, part, 'commit');
    // A client is waiting for the item, so the transaction skips the queue.
    else if ([...this.#recoveryQueues.values()].some((queue) => queue.includes(holder.stamp)))
      this.#startTask(entry.stamp, () => this.#recoverOne(entry));
  }
}
