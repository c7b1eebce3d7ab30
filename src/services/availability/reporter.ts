/**
 * Counts requests, and reports the totals every few seconds.
 *
 * Invariants:
 * - Counting never blocks.
 * - Undelivered batches are sent later with their age, up to a limit on their number, size and age.
 * - No timer runs while there is nothing to report.
 */
import type { Clock, Timer } from '../../world/clock.ts';
import { randomName } from '../../world/random.ts';
import { noCounts, wholeService } from './counts.ts';
import type { Count, Counts } from './counts.ts';
import { ageMsMax, batchesMax, rowsMax, tableName } from './report.ts';
import type { Batch, Report, Row } from './report.ts';
import type { Subject } from './subject.ts';

/** The limit for one batch. Requests to further tables count only toward the service. */
const tablesMax = 1_000;
/** The limit for all undelivered batches together. */
const waitingRowsMax = 20_000;

export interface ReporterOptions {
  readonly clock: Pick<Clock, 'nowMs' | 'after'>;
  readonly everyMs: number;
  /** Must settle within a bounded time. If it rejects, the same batches are sent again later. */
  readonly send: (report: Report) => Promise<void>;
}

interface Waiting extends Omit<Batch, 'ageMs'> {
  readonly atMs: number;
}

function note(count: Count, hasFailed: boolean): void {
  count.requests += 1;
  if (hasFailed) count.failed += 1;
}

export class Reporter {
  readonly name = randomName();
  readonly #o: ReporterOptions;
  readonly #tables = new Map<string, Counts>();
  #service: Counts | undefined;
  #waiting: Waiting[] = [];
  #number = 0;
  #timer: Timer | undefined;
  #sending: Promise<void> | undefined;
  #isClosed = false;

  constructor(o: ReporterOptions) {
    this.#o = o;
  }

  count({ kind, tables }: Subject, hasFailed: boolean): void {
    note(this.#begun()[kind], hasFailed);
    for (const table of tables) {
      const counts = this.#tables.get(table) ?? this.#add(table);
      if (counts !== undefined) note(counts[kind], hasFailed);
    }
  }

  /** Ensures that a report is sent, even if no request is counted. */
  wake(): void {
    this.#begun();
  }

  #begun(): Counts {
    if (this.#service === undefined) this.#plan();
    return (this.#service ??= noCounts());
  }

  #add(table: string): Counts | undefined {
    if (this.#tables.size >= tablesMax || !tableName.test(table)) return undefined;
    const counts = noCounts();
    this.#tables.set(table, counts);
    return counts;
  }

  #plan(): void {
    if (this.#timer !== undefined || this.#isClosed) return;
    this.#timer = this.#o.clock.after(this.#o.everyMs, () => {
      this.#timer = undefined;
      this.#cut();
      this.#sending ??= this.#send().finally(() => {
        this.#sending = undefined;
        if (this.#waiting.length > 0) this.#plan();
      });
    });
  }

  /**
   * Turns the current counts into a batch, and drops the oldest batches if the queue is too large.
   */
  #cut(): void {
    if (this.#service === undefined) return;
    const all = [[wholeService, this.#service] as const, ...this.#tables];
    const rows = all.map(([table, counts]): Row => ({ table, ...counts }));
    this.#service = undefined;
    this.#tables.clear();
    this.#waiting.push({ number: (this.#number += 1), atMs: this.#o.clock.nowMs(), rows });
    const newest = this.#waiting.slice(-batchesMax).reverse();
    this.#waiting = firstWithin(newest, waitingRowsMax).reverse();
  }

  async #send(): Promise<void> {
    for (;;) {
      const nowMs = this.#o.clock.nowMs();
      this.#waiting = this.#waiting.filter(({ atMs }) => nowMs - atMs <= ageMsMax);
      const sent = firstWithin(this.#waiting, rowsMax);
      if (sent.length === 0) return;
      const batches = sent.map(({ number, atMs, rows }) => ({ number, ageMs: nowMs - atMs, rows }));
      try {
        await this.#o.send({ reporter: this.name, batches });
      } catch {
        return;
      }
      this.#waiting = this.#waiting.filter((batch) => !sent.includes(batch));
    }
  }

  /** Stops the timer, and makes one last attempt to send the remaining counts. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    await this.#sending;
    this.#cut();
    await this.#send();
  }
}

function firstWithin(batches: readonly Waiting[], rows: number): Waiting[] {
  let left = rows;
  return batches.filter((batch) => (left -= batch.rows.length) >= 0);
}
