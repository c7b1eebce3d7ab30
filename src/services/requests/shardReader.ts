/**
 * Reads and trims the records of one stream; see src/protocol/streams.ts.
 *
 * Invariants: A page contains only records of its own shard. It follows the previous page without a
 * gap, or the read reports that records were trimmed.
 */
import { encodeMultiWrite } from '../../item/change.ts';
import {
  writeIndexMax,
  decodeStreamRecord,
  formatSequenceNumber,
} from '../../item/streamRecord.ts';
import type { StreamRecord } from '../../item/streamRecord.ts';
import { shards } from '../../protocol/streams.ts';
import type { Shard } from '../../protocol/streams.ts';
import { fenceOf, keyInTable, itemKeyPrefix, tableIdLength } from '../../storage/placement.ts';
import type { ItemClient } from './itemClient.ts';
import { lineageOf } from './lineage.ts';

/**
 * The key prefix of the records of the stream with this ID. These keys have no key hash, so they
 * stay in their group when it splits.
 */
export const recordsPrefix = (stream: string): string =>
  itemKeyPrefix + 'stream'.padEnd(tableIdLength, '-') + stream;

/** A shard, with the generation that its group had when the shard was listed. */
export type ListedShard = Shard & { readonly generation: number };

export interface Cursor extends Omit<ListedShard, 'parent' | 'last'> {
  readonly last?: number | undefined;
  /** The sequence number that the reader has passed. Reading continues after it. */
  readonly passed: string;
}

export interface ShardPage {
  readonly records: readonly StreamRecord[];
  readonly next: Cursor;
  readonly isCut: boolean;
}

export interface OldestRecords extends Omit<ShardPage, 'next'> {
  readonly group: number;
  /** The group's trim horizon when the records were read. */
  readonly horizon: string | null;
}

/** The operations that a stream's readers need, wherever its records are stored. */
export type Shards = Pick<ShardReader, 'shards' | 'horizon' | 'latest' | 'read'>;

const trimBatchSize = 1_000;

/** A sequence number after those of all records up to `slot`. */
export const endOfSlot = (slot = Number.MAX_SAFE_INTEGER): string =>
  formatSequenceNumber(slot, writeIndexMax);

export class ShardReader {
  readonly #items: ItemClient;
  readonly #table: string;
  readonly #keyPrefix: string;
  /** The key that stores the trim horizon: the sequence number of a group's last trimmed record. */
  readonly #horizonKey: string;

  constructor(items: ItemClient, ids: { readonly table: string; readonly stream: string }) {
    this.#items = items;
    this.#table = ids.table;
    this.#keyPrefix = recordsPrefix(ids.stream);
    this.#horizonKey = fenceOf(keyInTable('', ids.stream));
  }

  async shards(): Promise<readonly ListedShard[]> {
    const groups = await lineageOf(this.#items, this.#table);
    const generations = new Map(groups.map(({ group, generation }) => [group, generation]));
    return shards(groups).map((shard) => ({ ...shard, generation: generations.get(shard.group)! }));
  }

  async #readPage(
    { group, passed, last }: Pick<Cursor, 'group' | 'passed' | 'last'>,
    itemsMax: number,
    isReverse = false,
  ): Promise<Omit<ShardPage, 'next'>> {
    const [from, until] = [`${this.#keyPrefix}${passed}\0`, this.#keyPrefix + endOfSlot(last)];
    const { items, isCut } = await this.#items.range({
      group,
      from,
      until,
      itemsMax,
      isReverse,
      isEventual: false,
    });
    return { records: items.map(decodeStreamRecord), isCut };
  }

  /** The position just before the shard's oldest remaining record. */
  async horizon({ group, after, last }: Omit<Cursor, 'passed'>): Promise<string> {
    const trimmed = (await this.#items.get(this.#horizonKey, false, group)) ?? '';
    return [endOfSlot(after), trimmed, endOfSlot(last)].sort()[1]!;
  }

  /** The position just before the shard's next record. */
  async latest(shard: ListedShard): Promise<string> {
    const { records } = await this.#readPage({ ...shard, passed: endOfSlot(shard.after) }, 1, true);
    return records[0]?.sequence ?? this.horizon(shard);
  }

  /**
   * Reads the next page. Returns 'trimmed' if unread records were trimmed, or 'unknown' if there is
   * no such shard.
   */
  async read(cursor: Cursor, max: number): Promise<ShardPage | 'trimmed' | 'unknown'> {
    if (!this.#items.groupsOf(this.#table).includes(cursor.group))
      return this.#refreshAndRead(cursor, max);
    const page = await this.#readPage(cursor, max);
    // Read these after the records, so that they reveal any split or trim that affected the page.
    const [range, horizon] = await Promise.all([
      this.#items.fetchRange(cursor.group),
      this.horizon(cursor),
    ]);
    if (cursor.last === undefined && (range?.generation ?? 1) !== cursor.generation)
      return this.#refreshAndRead(cursor, max);
    if (cursor.passed < horizon) return 'trimmed';
    return { ...page, next: { ...cursor, passed: page.records.at(-1)?.sequence ?? cursor.passed } };
  }

  async #refreshAndRead(
    { group, after, passed }: Cursor,
    max: number,
  ): ReturnType<ShardReader['read']> {
    const shard = (await this.shards()).find(
      (each) => each.group === group && each.after === after,
    );
    return shard === undefined ? 'unknown' : this.read({ ...shard, passed }, max);
  }

  /** Reads a group's oldest remaining records, across all its shards. */
  async oldest(group: number, max: number): Promise<OldestRecords> {
    const horizon = await this.#items.get(this.#horizonKey, false, group);
    return { ...(await this.#readPage({ group, passed: horizon ?? '' }, max)), group, horizon };
  }

  /**
   * Deletes the first `count` of these records, at least one. Returns false if a concurrent trim
   * came first.
   */
  async drop(
    { records, group, horizon: expected }: OldestRecords,
    count: number,
  ): Promise<boolean> {
    const expiredRecords = records.slice(0, count);
    const deletions = expiredRecords.map(({ sequence }) => ({
      key: this.#keyPrefix + sequence,
      value: null,
    }));
    const change = encodeMultiWrite({
      expected,
      value: expiredRecords.at(-1)!.sequence,
      also: deletions,
    });
    return (await this.#items.change(this.#horizonKey, change, group)).isDone;
  }

  /**
   * Deletes a batch of a group's records older than `beforeMs`. Returns false if no more remain.
   */
  async trim(group: number, beforeMs: number): Promise<boolean> {
    const oldest = await this.oldest(group, trimBatchSize);
    const firstRetained = oldest.records.findIndex(({ atMs }) => atMs >= beforeMs);
    const count = firstRetained < 0 ? oldest.records.length : firstRetained;
    if (count === 0) return false;
    return !(await this.drop(oldest, count)) || (firstRetained < 0 && oldest.isCut);
  }
}
