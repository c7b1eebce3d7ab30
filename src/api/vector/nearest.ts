/**
 * Finds the entries of a vector index that are nearest to a query vector, by exhaustive search. An
 * approximate graph could be added without changing stored data.
 *
 * Invariants: Memory holds at most one page and the best entries so far. Among equally near
 * entries, the one that was read first wins.
 */
import type { KeyValue } from '../../item/keyText.ts';
import { decodeStoredItem } from '../../item/storedText.ts';
import type { Attributes } from '../../item/value.ts';
import { distanceMeasures, unpackVector } from '../../item/vectors.ts';
import { readUnits } from '../../item/capacityUnits.ts';
import type { Context } from '../context.ts';
import { RangeMeter } from '../capacity/metering.ts';
import { ReadSource } from '../items/readSource.ts';
import type { Table, VectorIndex } from '../table/table.ts';

const entriesPerPage = 1_000;

export interface VectorSearch {
  readonly table: Table;
  readonly index: VectorIndex;
  readonly vector: Float32Array;
  readonly topK: number;
  /**
   * The value of the index's partition key to search under, or undefined to search the whole index.
   */
  readonly hash: KeyValue | undefined;
  /** The search's filter. Entries that fail it are not scored. */
  readonly matches: (entry: Attributes) => boolean;
}

export interface ScoredEntry {
  readonly entry: Attributes;
  readonly score: number;
}

/**
 * Reads the index's entries page by page. Each page comes from the replication group that currently
 * owns its key range.
 */
async function* readEntryPages(
  { items }: Context,
  { table, index, hash: partitionValue }: VectorSearch,
  meter: RangeMeter,
): AsyncGenerator<readonly Attributes[]> {
  const source = new ReadSource(table, index.name, 'SearchVectors');
  const ranges = partitionValue
    ? [source.partitionRange(items, [partitionValue])]
    : source.hashRanges(items, '', undefined);
  for (const range of ranges) {
    let { from } = range;
    for (;;) {
      // Reads are strongly consistent, so a search never sees older data than an earlier search
      // did.
      const page = await meter.rangeToEnd({
        ...range,
        from,
        isEventual: false,
        itemsMax: entriesPerPage,
      });
      const entries = page.items.map(decodeStoredItem);
      yield entries;
      const lastEntry = entries.at(-1);
      // If a size limit ended the page early, continue just after its last storage key.
      if (!page.isCut || lastEntry === undefined) break;
      from = `${source.locate(items, lastEntry).text}\u0000`;
    }
  }
}

/** Returns the `topK` nearest entries, nearest first, and the total size of the vectors read. */
export async function findNearest(
  context: Context,
  search: VectorSearch,
): Promise<{ readonly found: readonly ScoredEntry[]; readonly bytes: number }> {
  const { table, index, vector, topK, matches } = search;
  const measure = distanceMeasures[index.vector.distance];
  // The search is charged as an eventually consistent read of all the vectors that it examines.
  const meter = new RangeMeter(context, { table, index, kind: 'read' }, readUnits(0, false));
  const candidate = new Float32Array(vector.length);
  const nearest: ScoredEntry[] = [];
  let vectorBytes = 0;
  for await (const entries of readEntryPages(context, search, meter)) {
    vectorBytes += entries.length * vector.byteLength;
    for (const entry of entries) {
      if (!matches(entry) || !unpackVector(entry.get(index.vector.attribute), candidate)) continue;
      const score = measure.score(vector, candidate);
      const rank = nearest.findLastIndex((each) => !measure.isNearer(score, each.score)) + 1;
      if (rank === topK) continue;
      // Copy the entry, because its substrings would keep their whole page in memory.
      nearest.splice(rank, 0, { entry: structuredClone(entry), score });
      nearest.splice(topK);
    }
  }
  await meter.settle(readUnits(vectorBytes, false));
  return { found: nearest, bytes: vectorBytes };
}
