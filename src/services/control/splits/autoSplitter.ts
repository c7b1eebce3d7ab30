/**
 * Splits the groups of tables automatically when they grow too large or receive too much traffic.
 *
 * Invariants:
 * - A split that has started is completed, even if the process that started it has exited.
 * - A group that cannot split is left unchanged.
 */
import type { Logger } from 'pino';
import type { Clock, Timer } from '../../../platform/clock.ts';
import { Metadata } from '../../metadata/metadata.ts';
import { TableRecords } from '../../metadata/tableRecords.ts';
import type { TableRoutingRecord } from '../../metadata/tableRecords.ts';
import type { ItemClient } from '../../requests/itemClient.ts';
import { DueSplits } from './dueSplits.ts';
import { SplitRefused } from './splitter.ts';
import type { PolledStatuses } from '../polledStatuses.ts';
import type { Splitter } from './splitter.ts';

export interface AutoSplitterOptions {
  readonly items: ItemClient;
  readonly splitter: Splitter;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The size in bytes at which a group splits. */
  readonly splitBytes: number;
}

/** DynamoDB's partition size limit. */
export const defaultSplitBytes = 10 * 2 ** 30;
const intervalMsMin = 5_000;
/** The pause after a pass is this many times as long as the pass took. */
const pauseFactor = 9;
/**
 * Caps the pause, because a pass that merely waited for an unresponsive node or group caused no
 * load.
 */
const intervalMsMax = 30_000;

export class AutoSplitter {
  readonly #options: AutoSplitterOptions;
  readonly #metadata: Metadata;
  readonly #tables: TableRecords;
  readonly #dueSplits: DueSplits;
  #timer: Timer | undefined;
  #currentPass: Promise<void> = Promise.resolve();
  #isFailing = false;
  /** Whether a group has split since the table records were last read. */
  #hasSplit = false;
  #isClosed = false;
  /** The last measured size of each partition, by table ID and group. */
  readonly #partitionBytes = new Map<string, Map<number, number>>();
  /** The table records as they were last read. */
  tables: readonly TableRoutingRecord[] = [];

  constructor(options: AutoSplitterOptions) {
    this.#options = options;
    this.#metadata = new Metadata(options.items);
    this.#tables = new TableRecords(options.items);
    this.#dueSplits = new DueSplits(options.splitBytes);
    this.#scheduleNextPass();
  }

  /** The approximate size of one replica on disk; undefined until it has been measured. */
  bytesOf(table: string, group: number): number | undefined {
    return this.#partitionBytes.get(table)?.get(group);
  }

  #scheduleNextPass(lastPassMs = 0): void {
    if (this.#isClosed) return;
    const { clock } = this.#options;
    this.#timer = clock.after(
      Math.min(intervalMsMax, Math.max(intervalMsMin, pauseFactor * lastPassMs)),
      () => {
        const startedMs = clock.nowMs();
        this.#currentPass = this.#runPass()
          .then(
            () => (this.#isFailing = false),
            (err: unknown) => this.#logFailure(err),
          )
          .then(() => this.#scheduleNextPass(clock.nowMs() - startedMs));
      },
    );
  }

  /** Logs only the first of several consecutive failures. */
  #logFailure(err: unknown): void {
    if (this.#isClosed || this.#isFailing) return;
    this.#isFailing = true;
    this.#options.logger.warn({ err }, 'cannot split table partitions yet; will retry');
  }

  async #readTables(): Promise<void> {
    const previousTables = this.tables;
    this.tables = await this.#tables.listAll();
    this.#hasSplit = false;
    const ids = new Set(this.tables.map(({ id }) => id));
    this.#dueSplits.retainOnly([...ids]);
    for (const id of this.#partitionBytes.keys()) if (!ids.has(id)) this.#partitionBytes.delete(id);
    this.#options.items.forgetTable(
      previousTables.map(({ id }) => id).filter((id) => !ids.has(id)),
    );
  }

  async #runPass(): Promise<void> {
    if (!(await this.#metadata.find())) return;
    await this.#readTables();
    // Only a table with dedicated groups has `parts`, its initial partitions.
    const activeTables = this.tables.filter(({ status, parts }) => status === 'ACTIVE' && parts);
    if (activeTables.length === 0) return;
    // Poll once for all tables, because a poll waits for every unresponsive node.
    const statuses = await this.#options.splitter.statuses();
    // A table or group without a leader must not prevent the others from splitting.
    const errors: unknown[] = [];
    const onError = (error: unknown): unknown =>
      error instanceof SplitRefused || errors.push(error);
    for (const table of activeTables) {
      if (this.#isClosed) return;
      await this.#splitDueGroups(table, statuses, onError).catch(onError);
    }
    // Refresh the records now, because operators see them and a pass that has split is followed by
    // a long pause.
    if (this.#hasSplit) await this.#readTables();
    if (errors.length > 0) throw errors[0];
  }

  async #splitDueGroups(
    table: TableRoutingRecord,
    statuses: PolledStatuses,
    onError: (error: unknown) => unknown,
  ): Promise<void> {
    const { splitter, splitBytes, logger, clock } = this.#options;
    await splitter.resumeSplits(table, statuses);
    const loads = await splitter.measureGroups(table, splitBytes, statuses);
    const measured = loads.map(({ range, bytes }) => [range.group, bytes] as const);
    this.#partitionBytes.set(
      table.id,
      new Map([...(this.#partitionBytes.get(table.id) ?? []), ...measured]),
    );
    for (const { range, at, why } of this.#dueSplits.find(table.id, loads, clock.nowMs())) {
      if (this.#isClosed) return;
      await splitter.splitMeasured(table, range, at).then((result) => {
        this.#hasSplit = true;
        logger.info({ ...result, why }, 'a group has split');
      }, onError);
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    await this.#currentPass;
  }
}
