/**
 * Propagates writes from tables to their global secondary indexes. Each write leaves a mark, a
 * record of the index entries that may have to change. A feeder is the loop that processes the
 * marks of one replication group. Spec: specs/indexes/IndexFeed.tla.
 *
 * A mark has its own key (`mark`), the item's key (`key`), the indexes (`global`), and the item's
 * index key attributes before and after the write (`items`).
 *
 * A delayed update could resurrect a deleted entry, so each index group keeps a version per source
 * group. The feeder reads that version before the items, and its write fails if the version has
 * changed.
 *
 * Invariants:
 * - A mark is removed only after all of its index updates have been written.
 * - If two feeders read the same version, one of them writes and the other starts again.
 * - Groups that split from the same original group (their root) count as one source, because a mark
 *   may be in one of them while its item has moved to another.
 * - Marks that wait for an unavailable group do not block other marks.
 */
import { encodeMultiWrite } from '../../item/change.ts';
import type { MultiWrite } from '../../item/change.ts';
import { buildIndexEntry, hasEntry } from '../../item/indexes.ts';
import type { Mark } from '../../item/indexes.ts';
import { decodeStoredItem, encodeStoredItem } from '../../item/storedText.ts';
import { isUnanswered } from '../../services/requests/requestErrors.ts';
import {
  keyInGroup,
  partitionPrefix,
  configuredGroupsMax,
  tableIdLength,
} from '../../services/requests/keyLayout.ts';
import type { ItemClient } from '../../services/requests/itemClient.ts';
import type { Clock } from '../../platform/clock.ts';
import { UnavailableGroups } from './unavailableGroups.ts';
import type { GroupOutage } from './unavailableGroups.ts';
import { entryKey, marksRange } from './entries.ts';

const markBatchSize = 50;
/** Entries are added to an index write until their total length reaches this limit. */
const writeLengthMax = 1 << 18;
/** How often to poll for marks left by writes through other endpoints. */
const pollIntervalMs = 1_000;
/**
 * The pseudo table id under which shared groups (those of the region's config) store index
 * versions. No real table has this id. Its text is arbitrary, but is part of stored keys.
 */
const versionsTableId = 'places'.padEnd(tableIdLength, '-');

/** One key and value. A multi-write atomically writes its main key and those in `also`. */
type Write = MultiWrite['also'][number];

/**
 * Returns the writes that make the index entries named by one item's marks match the stored item.
 * An index's `held` lists the attributes that it projects.
 */
export function entryWritesFor(
  marks: readonly Mark[],
  storedItem: string | null,
): readonly Write[] {
  const item = storedItem === null ? undefined : decodeStoredItem(storedItem);
  const valueByEntryKey = new Map<string, string | null>();
  for (const { key, global, items } of marks) {
    for (const index of global) {
      const currentKey = hasEntry(index, item) ? entryKey(index, item, key) : undefined;
      for (const affectedKey of items.map((text) => entryKey(index, decodeStoredItem(text), key))) {
        if (affectedKey === undefined) continue;
        valueByEntryKey.set(
          affectedKey,
          affectedKey === currentKey
            ? encodeStoredItem(buildIndexEntry(index, index.held, item!))
            : null,
        );
      }
    }
  }
  return [...valueByEntryKey].map(([key, value]) => ({ key, value }));
}

function splitIntoBatches(writes: readonly Write[]): readonly (readonly Write[])[] {
  const batches: Write[][] = [];
  let length = Infinity;
  for (const write of writes) {
    if (length >= writeLengthMax) {
      batches.push([]);
      length = 0;
    }
    batches.at(-1)!.push(write);
    length += write.key.length + (write.value?.length ?? 0);
  }
  return batches;
}

type Items = Pick<
  ItemClient,
  'groupOf' | 'rootOf' | 'get' | 'change' | 'range' | 'routeIndexWithTable'
>;

/** How far a feeder has skipped past marks that wait for unavailable groups. */
interface SkipCursor {
  /** The key of the last mark that the feeder has examined. */
  readonly lastMarkKey: string;
  /** The outages that the skipped marks are waiting for. */
  readonly outages: ReadonlySet<GroupOutage>;
}

export class IndexFeed {
  /** Called with the group of each write, so that a missing feeder can be started. */
  onWrite: ((group: number) => void) | undefined;
  readonly #items: Items;
  readonly #clock: Clock;
  readonly #newVersion: () => string;
  readonly #unavailableGroups: UnavailableGroups;
  /**
   * By group. Marks accumulate during an outage, and this cursor avoids rereading them on every
   * step.
   */
  readonly #skipCursors = new Map<number, SkipCursor>();
  readonly #keyCache = new Map<string, string>();
  /** The time of the oldest write that still has a mark, by group. */
  readonly #oldestMarkMs = new Map<number, number>();
  readonly #wakeCallbacks = new Map<number, () => void>();
  readonly #groupsWithNewWrites = new Set<number>();
  /**
   * Serializes the index writes from each source group, because one of two concurrent writes would
   * fail its version check and have to start again.
   */
  readonly #writeQueues = new Map<number, Promise<unknown>>();

  /** `newVersion` must return a version string that no feeder has written before. */
  constructor(items: Items, clock: Clock, newVersion: () => string) {
    this.#newVersion = newVersion;
    this.#items = items;
    this.#clock = clock;
    this.#unavailableGroups = new UnavailableGroups(items);
  }

  /** How far the indexes lag behind their tables. */
  lagMs(nowMs: number): number {
    return [...this.#oldestMarkMs.values()].reduce(
      (largest, atMs) => Math.max(largest, nowMs - atMs),
      0,
    );
  }

  /** Call after writing an item that has entries in global indexes. */
  wake(key: string): void {
    const group = this.#items.groupOf(key);
    this.#groupsWithNewWrites.add(group);
    this.#wakeCallbacks.get(group)?.();
    this.onWrite?.(group);
  }

  /** Applies all writes reported to `wake`. For an endpoint that does not call `run`. */
  async drain(): Promise<void> {
    for (const group of this.#groupsWithNewWrites) {
      this.#groupsWithNewWrites.delete(group);
      try {
        while (await this.step(group));
      } catch (error) {
        this.#groupsWithNewWrites.add(group);
        throw error;
      }
    }
  }

  /** Runs the feeder of a group until the signal aborts. */
  async run(group: number, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      this.#groupsWithNewWrites.delete(group);
      let hasMore = false;
      try {
        hasMore = await this.step(group);
      } catch (error) {
        // The marks remain, so the next step retries them.
        if (!isUnanswered(error)) throw error;
      }
      if (!hasMore && !this.#groupsWithNewWrites.has(group) && !signal.aborted)
        await this.#waitForWrites(group, signal);
    }
    this.#oldestMarkMs.delete(group);
    this.#skipCursors.delete(group);
    this.#unavailableGroups.markAvailable(group);
  }

  #waitForWrites(group: number, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const finish = (): void => {
        timer.cancel();
        signal.removeEventListener('abort', finish);
        this.#wakeCallbacks.delete(group);
        resolve();
      };
      const timer = this.#clock.after(pollIntervalMs, finish);
      signal.addEventListener('abort', finish);
      this.#wakeCallbacks.set(group, finish);
    });
  }

  /**
   * Processes the group's oldest marks that have not been skipped. Returns false if there are none.
   */
  async step(group: number): Promise<boolean> {
    if (this.#unavailableGroups.has(group)) {
      // Probe with a write. If a group that serves only reads were marked available, the other
      // feeders would block on it again.
      await this.#deleteMarks(group, []);
      this.#unavailableGroups.markAvailable(group);
    }
    const blockingOutages = this.#skipCursors.get(group)?.outages ?? [];
    if ([...blockingOutages].some(({ isOver }) => isOver)) this.#skipCursors.delete(group);
    const outages = new Set(this.#skipCursors.get(group)?.outages);
    const marks = await this.#nextMarks(group);
    if (marks.length === 0) return false;
    const restrictedMarks = marks.map((mark) => this.#restrictToAvailableIndexes(mark, outages));
    const writableMarks = restrictedMarks.filter(({ global }) => global.length > 0);
    if (!(await this.#enqueueWrite(this.#items.rootOf(group), writableMarks))) return true;
    const finishedMarks = marks.filter((mark, i) => restrictedMarks[i] === mark);
    if (finishedMarks.length > 0) await this.#deleteMarks(group, finishedMarks);
    if (finishedMarks.length < marks.length || this.#skipCursors.has(group))
      this.#skipCursors.set(group, { lastMarkKey: marks.at(-1)!.mark, outages });
    return true;
  }

  async #nextMarks(group: number): Promise<readonly Mark[]> {
    const cursor = this.#skipCursors.get(group);
    const from = cursor === undefined ? marksRange.from : `${cursor.lastMarkKey}\0`;
    const range = { ...marksRange, from, group, isEventual: false, itemsMax: markBatchSize };
    const marks = (await this.#items.range(range)).items.map((text) => JSON.parse(text) as Mark);
    // The oldest mark is among those that were skipped, so the lag is unchanged.
    if (cursor !== undefined) return marks;
    if (marks.length === 0) this.#oldestMarkMs.delete(group);
    else this.#oldestMarkMs.set(group, marks[0]!.atMs);
    return marks;
  }

  /**
   * Restricts a mark to the indexes whose groups are available, and returns the mark itself if all
   * are. Adds the outages that block the other indexes to `outages`.
   */
  #restrictToAvailableIndexes(mark: Mark, outages: Set<GroupOutage>): Mark {
    if (this.#unavailableGroups.isEmpty) return mark;
    const global = mark.global.filter((index) => {
      this.#items.routeIndexWithTable(index.id, mark.key);
      const neededRecords = [mark, ...entryWritesFor([{ ...mark, global: [index] }], null)];
      const blockingOutages = neededRecords.flatMap(
        ({ key }) => this.#unavailableGroups.outageFor(key) ?? [],
      );
      for (const outage of blockingOutages) outages.add(outage);
      return blockingOutages.length === 0;
    });
    return global.length === mark.global.length ? mark : { ...mark, global };
  }

  async #deleteMarks(group: number, marks: readonly Mark[]): Promise<void> {
    const deletes = marks.map(({ mark }) => ({ key: mark, value: null }));
    await this.#items.change(
      this.#bookkeepingKey(group, 'marks'),
      encodeMultiWrite({ value: null, also: deletes }),
    );
  }

  /** Backfills index entries from synthetic marks, for items that no write has marked. */
  async backfill(marks: readonly Mark[]): Promise<void> {
    const items = this.#items;
    const sources = Map.groupBy(marks, ({ key }) => items.rootOf(items.groupOf(key)));
    for (const [source, sourceMarks] of sources)
      while (!(await this.#enqueueWrite(source, sourceMarks)));
  }

  /**
   * Writes the index updates of the marks. Returns false if another feeder or a split interfered,
   * in which case the caller must retry.
   */
  #enqueueWrite(source: number, marks: readonly Mark[]): Promise<boolean> {
    const previous = this.#writeQueues.get(source) ?? Promise.resolve();
    const result = previous.then(() => this.#write(source, marks));
    this.#writeQueues.set(
      source,
      result.catch(() => undefined),
    );
    return result;
  }

  async #write(source: number, marks: readonly Mark[]): Promise<boolean> {
    const items = this.#items;
    for (const { key, global } of marks)
      for (const { id } of global) items.routeIndexWithTable(id, key);
    const affectedEntries = marks.flatMap((mark) => entryWritesFor([mark], null));
    const groups = [...new Set(affectedEntries.map(({ key }) => items.groupOf(key)))];
    // The versions must be read before the items, or a newer entry could be overwritten.
    const versions = await Promise.all(
      groups.map((group) => this.#read(this.#bookkeepingKey(group, `from ${source}`))),
    );
    const byItem = Map.groupBy(marks, ({ key }) => key);
    const writes = await Promise.all(
      [...byItem].map(async ([key, itemMarks]) => entryWritesFor(itemMarks, await this.#read(key))),
    );
    const byGroup = Map.groupBy(writes.flat(), ({ key }) => items.groupOf(key));
    // An index group has split meanwhile, and the new group's version was not read before the
    // items.
    if ([...byGroup.keys()].some((group) => !groups.includes(group))) return false;
    const writeResults = await Promise.all(
      groups.map((group, i) =>
        this.#writeIfVersionMatches(
          this.#bookkeepingKey(group, `from ${source}`),
          versions[i]!,
          byGroup.get(group) ?? [],
        ),
      ),
    );
    return writeResults.every((isDone) => isDone);
  }

  #read(key: string): Promise<string | null> {
    return this.#unavailableGroups.callIfAvailable(key, () => this.#items.get(key, false));
  }

  async #writeIfVersionMatches(
    versionKey: string,
    version: string | null,
    writes: readonly Write[],
  ): Promise<boolean> {
    let expected = version;
    for (const batch of splitIntoBatches(writes)) {
      const value = this.#newVersion();
      const change = encodeMultiWrite({ expected, value, also: batch });
      const { isDone } = await this.#unavailableGroups.callIfAvailable(versionKey, () =>
        this.#items.change(versionKey, change),
      );
      if (!isDone) return false;
      expected = value;
    }
    return true;
  }

  /**
   * Returns a key that belongs to `group`, for bookkeeping such as its version for one source. A
   * shared group is chosen by a hash of the key, so candidates are tried until one lands in it.
   */
  #bookkeepingKey(group: number, name: string): string {
    const cacheKey = `${group} ${name}`;
    if (group > configuredGroupsMax) return keyInGroup(group, name);
    let matchingKey = this.#keyCache.get(cacheKey);
    for (let i = 0; matchingKey === undefined; i += 1) {
      const key = partitionPrefix(versionsTableId, `${cacheKey} ${i}`);
      if (this.#items.groupOf(key) === group) matchingKey = key;
    }
    this.#keyCache.set(cacheKey, matchingKey);
    return matchingKey;
  }
}
