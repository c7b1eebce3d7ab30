/**
 * Splits the groups of tables automatically when they grow too large or receive too much traffic.
 *
 * Invariants:
 * - A split that has started is completed, even if the process that started it has exited.
 * - A group that cannot split is left unchanged.
 */
import type { Logger } from 'pino';
import type { Clock, Timer } from '../../world/clock.ts';
import { Metadata } from '../metadata/metadata.ts';
import { TableRecords } from '../metadata/tableRecords.ts';
import type { PlacedRecord } from '../metadata/tableRecords.ts';
import type { ItemClient } from '../requests/itemClient.ts';
import { DueSplits } from './dueSplits.ts';
import { SplitRefused } from './splitter.ts';
import type { Seen, Splitter } from './splitter.ts';

export interface SplittingOptions {
  readonly items: ItemClient;
  readonly splitter: Splitter;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The size in bytes at which a group splits. */
  readonly enough: number;
}

/** DynamoDB's partition size limit. */
export const usualSplitBytes = 10 * 2 ** 30;
const lookMs = 5_000;
/** The pause after a pass is this many times as long as the pass took. */
const restShare = 9;
/**
 * Caps the pause, because a pass that merely waited for an unresponsive node or group caused no
 * load.
 */
const restMsMax = 30_000;

export class Splitting {
  readonly #o: SplittingOptions;
  readonly #metadata: Metadata;
  readonly #tables: TableRecords;
  readonly #due: DueSplits;
  #timer: Timer | undefined;
  #last: Promise<void> = Promise.resolve();
  #isTroubled = false;
  /** Whether a group has split since the table records were last read. */
  #hasSplit = false;
  #closed = false;
  /** The last measured size of each partition, by table ID and group. */
  readonly #bytes = new Map<string, Map<number, number>>();
  /** The table records as they were last read. */
  tables: readonly PlacedRecord[] = [];

  constructor(o: SplittingOptions) {
    this.#o = o;
    this.#metadata = new Metadata(o.items);
    this.#tables = new TableRecords(o.items);
    this.#due = new DueSplits(o.enough);
    this.#rest();
  }

  /** The approximate size of one replica on disk; undefined until it has been measured. */
  bytesOf(table: string, group: number): number | undefined {
    return this.#bytes.get(table)?.get(group);
  }

  #rest(tookMs = 0): void {
    if (this.#closed) return;
    const { clock } = this.#o;
    this.#timer = clock.after(Math.min(restMsMax, Math.max(lookMs, restShare * tookMs)), () => {
      const beganMs = clock.nowMs();
      this.#last = this.#look()
        .then(
          () => (this.#isTroubled = false),
          (err: unknown) => this.#failed(err),
        )
        .then(() => this.#rest(clock.nowMs() - beganMs));
    });
  }

  /** Logs only the first of several consecutive failures. */
  #failed(err: unknown): void {
    if (this.#closed || this.#isTroubled) return;
    this.#isTroubled = true;
    this.#o.logger.warn({ err }, 'cannot split table partitions yet; will retry');
  }

  async #read(): Promise<void> {
    const before = this.tables;
    this.tables = await this.#tables.all();
    this.#hasSplit = false;
    const ids = new Set(this.tables.map(({ id }) => id));
    this.#due.keep([...ids]);
    for (const id of this.#bytes.keys()) if (!ids.has(id)) this.#bytes.delete(id);
    this.#o.items.forget(before.map(({ id }) => id).filter((id) => !ids.has(id)));
  }

  async #look(): Promise<void> {
    if (!(await this.#metadata.find())) return;
    await this.#read();
    const placed = this.tables.filter(({ status, parts }) => status === 'ACTIVE' && parts);
    if (placed.length === 0) return;
    // Poll once for all tables, because a poll waits for every unresponsive node.
    const seen = await this.#o.splitter.statuses();
    // A table or group without a leader must not prevent the others from splitting.
    const errors: unknown[] = [];
    const failed = (error: unknown): unknown => error instanceof SplitRefused || errors.push(error);
    for (const table of placed) {
      if (this.#closed) return;
      await this.#splitWhere(table, seen, failed).catch(failed);
    }
    // Refresh the records now, because operators see them and a pass that has split is followed by
    // a long pause.
    if (this.#hasSplit) await this.#read();
    if (errors.length > 0) throw errors[0];
  }

  async #splitWhere(
    table: PlacedRecord,
    seen: Seen,
    failed: (error: unknown) => unknown,
  ): Promise<void> {
    const { splitter, enough, logger, clock } = this.#o;
    await splitter.goOn(table, seen);
    const loads = await splitter.loads(table, enough, seen);
    const measured = loads.map(({ range, bytes }) => [range.group, bytes] as const);
    this.#bytes.set(table.id, new Map([...(this.#bytes.get(table.id) ?? []), ...measured]));
    for (const { range, at, why } of this.#due.of(table.id, loads, clock.nowMs())) {
      if (this.#closed) return;
      await splitter.splitMeasured(table, range, at).then((done) => {
        this.#hasSplit = true;
        logger.info({ ...done, why }, 'a group has split');
      }, failed);
    }
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#timer?.cancel();
    await this.#last;
  }
}
