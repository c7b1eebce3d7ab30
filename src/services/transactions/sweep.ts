/**
 * Ends the transactions whose coordinators have gone, and lets old request tokens go. What must hold: any
 * number of sweeps may run, beside coordinators that are only slow; what one cannot end holds up no other.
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

/** A transaction that has run for so long is taken for abandoned. */
const abandonedMs = 5_000;
const atOnce = 1_000;
/** Of each group of the ledger, so many are recovered at a time. */
const recoveriesMax = 500;
/** Of locks that wait to be looked at. */
const suspectsMax = 100;
const afterAll = '\u007f';

export interface SweepOptions {
  readonly items: Pick<ItemClient, 'range'>;
  readonly steps: StepClient;
  readonly ledger: Ledger;
  readonly coordinator: Coordinator;
  readonly clock: Clock;
  /** The next pass tries it again. */
  readonly failed: (error: unknown) => void;
}

export class Sweep {
  /** So many transactions it has ended. */
  recovered = 0;
  readonly #o: SweepOptions;
  readonly #tasks = new Set<string>();
  /** Of each group: its time, and when that was told by the clock here. */
  readonly #times = new Map<number, { readonly fromMs: number; readonly toldMs: number }>();
  /** Of each group: the stamps of those that wait for their turn to be recovered. */
  readonly #queues = new Map<number, readonly string[]>();
  readonly #suspects = new Map<string, { readonly part: Part; readonly by: Holder }>();

  constructor(o: SweepOptions) {
    this.#o = o;
  }

  /** A request was refused for this lock. */
  suspect(part: Part, by: Holder): void {
    if (this.#suspects.size < suspectsMax) this.#suspects.set(part.key, { part, by });
  }

  /** Begins what is due; to be called every second or so. */
  async pass(): Promise<void> {
    for (const group of await this.#o.ledger.groups())
      this.#begin(`group ${group}`, () => this.#sweep(group));
    for (const { part, by } of this.#suspects.values())
      this.#begin(part.key, () => this.#unlock(part, by));
    this.#suspects.clear();
  }

  /** Ends all that have begun on the table with this id: those that are not decided yet are cancelled. */
  async endAllOf(id: string): Promise<void> {
    const running = await this.running();
    const own = running.filter(({ parts }) => parts.some(({ key }) => tableOfKey(key) === id));
    await Promise.all(own.map((entry) => this.#o.coordinator.recover(entry)));
  }

  /** All that have begun, and have not ended. */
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
    // A ledger at rest writes nothing.
    if (running.length + aged.length === 0) return void this.#times.delete(group);
    const nowMs = await this.#advance(group);
    this.#recover(
      group,
      running.filter(({ atMs }) => nowMs >= atMs + abandonedMs),
    );
    if (nowMs >= keptMs) this.#begin(`tokens ${group}`, () => this.#forget(group, nowMs - keptMs));
  }

  /** In one queue, at whose end stand new ones and who has had a turn: those of a group that is away stay long. */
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
   * A restore to a second takes each group as it was by its own clock, and may leave a lock whose transaction
   * the ledger has not begun, or has ended. Anywhere else that lock is gone by now, and nothing changes.
   */
  async #unlock(part: Part, by: Holder): Promise<void> {
    const { entry } = await this.#o.ledger.ask({ is: 'look', token: by.token });
    if (entry?.stamp !== by.stamp) await this.#o.coordinator.release(by, part, 'cancel');
    else if (entry.state === 'done') await this.#o.coordinator.release(by, part, 'commit');
    // Somebody wants its item: it does not wait for its turn.
    else if ([...this.#queues.values()].some((queue) => queue.includes(by.stamp)))
      this.#begin(entry.stamp, () => this.#end(entry));
  }
}
