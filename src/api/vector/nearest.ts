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
import { readUnits } from '../capacity/capacity.ts';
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
   * The value of the search schema's `HASH` attribute (the index's partition key) to search under,
   * or undefined to search the whole index.
   */
  readonly hash: KeyValue | undefined;
  readonly matches: (entry: Attributes) => boolean;
}

export interface ScoredEntry {
  readonly entry: Attributes;
  readonly score: number;
}

/** Reads the entries page by page, each from the group that owns its key hashes at that time. */
async function* readEntryPages(
  { items }: Context,
  { table, index, hash }: VectorSearch,
  meter: RangeMeter,
): AsyncGenerator<readonly Attributes[]> {
  const source = new ReadSource(table, index.name, 'SearchVectors');
  const ranges = hash
    ? [source.partitionRange(items, [hash])]
    : source.hashRanges(items, '', undefined);
  for (const range of ranges) {
    let { from } = range;
    for (;;) {
      // Reads are strongly consistent, so a search never sees older data than an earlier search
      // did.
      const page = await meter.range({
        ...range,
        from,
        isEventual: false,
        itemsMax: entriesPerPage,
      });
      const entries = page.items.map(decodeStoredItem);
      yield entries;
      const last = entries.at(-1);
      if (!page.isCut || last === undefined) break;
      from = `${source.locate(items, last).text}\u0000`;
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
  const meter = new RangeMeter(context, { table, index, kind: 'read' }, readUnits(0, false));
  const candidate = new Float32Array(vector.length);
  const found: ScoredEntry[] = [];
  let bytes = 0;
  for await (const entries of readEntryPages(context, search, meter)) {
    bytes += entries.length * vector.byteLength;
    for (const entry of entries) {
      if (!matches(entry) || !unpackVector(entry.get(index.vector.attribute), candidate)) continue;
      const score = measure.score(vector, candidate);
      const rank = found.findLastIndex((each) => !measure.isNearer(score, each.score)) + 1;
      if (rank === topK) continue;
      // Copy the entry, because its substrings would keep their whole page in memory.
      found.splice(rank, 0, { entry: structuredClone(entry), score });
      found.splice(topK);
    }
  }
  meter.settle(readUnits(bytes, false));
  return { found, bytes };
}
