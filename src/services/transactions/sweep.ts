/**
 * Recovers transactions whose coordinators have died, and expires old idempotency tokens.
 *
 * Invariants:
 * - Any number of sweepers may run concurrently, even alongside coordinators that are merely slow.
 * - A transaction that cannot be recovered does not block the others.
 */
import type { Clock } from '../../world/clock.ts';
import { tableOfKey } from '../requests/keyLayout.ts';
import type { ItemClient } from '../requests/itemClient.ts';
import type { Coordinator } from './coordinator.ts';
import type { Holder } from './guards.ts';
import type { Ledger } from './ledger.ts';
import { agedKey, agedPrefix, keptMs, runningPrefix } from './ledgerSteps.ts';
import type { StepClient } from './stepClient.ts';
import type { Listed, Part } from './steps.ts';

/** A transaction that has run for this long is considered abandoned. */
const abandonedMs = 5_000;
const atOnce = 1_000;
/** The limit on concurrent recoveries per ledger group. */
const recoveriesMax = 500;
/** The limit on locks waiting to be checked. */
const suspectsMax = 100;
const afterAll = '\u007f';

export interface SweepOptions {
  readonly items: Pick<ItemClient, 'range'>;
  readonly steps: StepClient;
  readonly ledger: Ledger;
  readonly coordinator: Coordinator;
  readonly clock: Clock;
  /** Called when a task fails. The next pass retries it. */
  readonly failed: (error: unknown) => void;
}

export class Sweep {
  /** The number of transactions that this sweeper has recovered. */
  recovered = 0;
  readonly #o: SweepOptions;
  readonly #tasks = new Set<string>();
  /** For each group, its ledger time and the local time at which that was read. */
  readonly #times = new Map<number, { readonly fromMs: number; readonly toldMs: number }>();
  /** For each group, the timestamps of the transactions waiting to be recovered. */
  readonly #queues = new Map<number, readonly string[]>();
  readonly #suspects = new Map<string, { readonly part: Part; readonly by: Holder }>();

  constructor(o: SweepOptions) {
    this.#o = o;
  }

  /** Reports a lock that caused a request to be rejected, so that the next pass checks it. */
  suspect(part: Part, by: Holder): void {
    if (this.#suspects.size < suspectsMax) this.#suspects.set(part.key, { part, by });
  }

  /** Starts the tasks that are due. Call it about once a second. */
  async pass(): Promise<void> {
    for (const group of await this.#o.ledger.groups())
      this.#begin(`group ${group}`, () => this.#sweep(group));
    for (const { part, by } of this.#suspects.values())
      this.#begin(part.key, () => this.#unlock(part, by));
    this.#suspects.clear();
  }

  /** Completes all running transactions on the table with this id. Undecided ones are cancelled. */
  async endAllOf(id: string): Promise<void> {
    const running = await this.running();
    const own = running.filter(({ parts }) => parts.some(({ key }) => tableOfKey(key) === id));
    await Promise.all(own.map((entry) => this.#o.coordinator.recover(entry)));
  }

  /** Returns all transactions that have begun and not finished. */
  async running(): Promise<readonly Listed[]> {
    const groups = await this.#o.ledger.groups();
    return (await Promise.all(groups.map((group) => this.#running(group)))).flat();
  }

  #begin(name: string, task: () => Promise<void>): void {
    if (this.#tasks.has(name)) return;
    this.#tasks.add(name);
    task()
      .catch(this.#o.failed)
      .finally(() => this.#tasks.delete(name));
  }

  async #sweep(group: number): Promise<void> {
    const running = await this.#running(group);
    const aged = await this.#aged(group, agedPrefix + afterAll, 1);
    // An idle ledger causes no writes.
    if (running.length + aged.length === 0) return void this.#times.delete(group);
    const nowMs = await this.#advance(group);
    this.#recover(
      group,
      running.filter(({ atMs }) => nowMs >= atMs + abandonedMs),
    );
    if (nowMs >= keptMs) this.#begin(`tokens ${group}`, () => this.#forget(group, nowMs - keptMs));
  }

  /**
   * Recovers transactions round-robin: new ones and failed attempts join the end of the queue.
   * Otherwise those that wait for an unavailable group would starve the rest.
   */
  #recover(group: number, abandoned: readonly Listed[]): void {
    const queue = this.#queues.get(group) ?? [];
    const entries = new Map(abandoned.map((entry) => [entry.stamp, entry]));
    const waiting = [...new Set([...queue, ...entries.keys()])].filter(
      (stamp) => entries.has(stamp) && !this.#tasks.has(stamp),
    );
    const room = recoveriesMax - (entries.size - waiting.length);
    for (const stamp of waiting.splice(0, room))
      this.#begin(stamp, () => this.#end(entries.get(stamp)!));
    this.#queues.set(group, waiting);
  }

  async #end(entry: Listed): Promise<void> {
    await this.#o.coordinator.recover(entry);
    this.recovered += 1;
  }

  async #running(group: number): Promise<readonly Listed[]> {
    const found: Listed[] = [];
    const range = { group, until: runningPrefix + afterAll, isEventual: false, itemsMax: atOnce };
    for (let isCut = true; isCut;) {
      const from = `${runningPrefix}${found.at(-1)?.token ?? ''}\0`;
      const page = await this.#o.items.range({ ...range, from });
      found.push(...page.items.map((text) => JSON.parse(text) as Listed));
      isCut = page.isCut;
    }
    return found;
  }

  async #aged(group: number, until: string, itemsMax: number): Promise<readonly string[]> {
    const range = { group, from: agedPrefix, until, isEventual: false, itemsMax };
    return (await this.#o.items.range(range)).items;
  }

  async #advance(group: number): Promise<number> {
    const { steps, clock } = this.#o;
    const last = this.#times.get(group);
    const byMs = last === undefined ? 0 : clock.nowMs() - last.toldMs;
    const { nowMs } = await steps.ask(
      { is: 'advance', fromMs: last?.fromMs ?? 0, byMs },
      () => group,
    );
    this.#times.set(group, { fromMs: nowMs, toldMs: clock.nowMs() });
    return nowMs;
  }

  async #forget(group: number, lastMs: number): Promise<void> {
    for (let isMore = true; isMore;) {
      const tokens = await this.#aged(group, agedKey(lastMs + 1), atOnce);
      await Promise.all(tokens.map((token) => this.#o.ledger.ask({ is: 'forget', token })));
      isMore = tokens.length === atOnce;
    }
  }

  /**
   * Releases an orphaned lock. A point-in-time restore cuts each group by its own clock, so it may
   * leave a lock whose transaction the ledger has not begun or has already finished. In any other
   * case such a lock is gone by now, and the release has no effect.
   */
  async #unlock(part: Part, by: Holder): Promise<void> {
    const { entry } = await this.#o.ledger.ask({ is: 'look', token: by.token });
    if (entry?.stamp !== by.stamp) await this.#o.coordinator.release(by, part, 'cancel');
    else if (entry.state === 'done') await this.#o.coordinator.release(by, part, 'commit');
    // A client is waiting for the item, so the transaction skips the queue.
    else if ([...this.#queues.values()].some((queue) => queue.includes(by.stamp)))
      this.#begin(entry.stamp, () => this.#end(entry));
  }
}
