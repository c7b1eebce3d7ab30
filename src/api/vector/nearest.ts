/**
 * Finds the entries of a vector index that are nearest to a query vector, by exhaustive search. An
 * approximate graph could be added without changing stored data.
 *
 * Invariants: Memory holds at most one page and the best entries so far. Among equally near
 * entries, the one that was read first wins.
 */
import type { KeyValue } from '../../item/keyText.ts';
import { readStored } from '../../item/storedText.ts';
import type { Attributes } from '../../item/value.ts';
import { measures, unpack } from '../../item/vectors.ts';
import { readUnits } from '../capacity/capacity.ts';
import type { Context } from '../context.ts';
import { RangeMeter } from '../capacity/metering.ts';
import { Source } from '../items/readSource.ts';
import type { Table, VectorIndex } from '../table/table.ts';

const entriesAtOnce = 1_000;

export interface Search {
  readonly table: Table;
  readonly index: VectorIndex;
  readonly vector: Float32Array;
  readonly topK: number;
  /** The partition key value to search under, or undefined to search the whole index. */
  readonly hash: KeyValue | undefined;
  readonly matches: (entry: Attributes) => boolean;
}

export interface Found {
  readonly entry: Attributes;
  readonly score: number;
}

/** Reads the entries page by page, each from the group that owns its key hashes at that time. */
async function* entriesOf(
  { items }: Context,
  { table, index, hash }: Search,
  meter: RangeMeter,
): AsyncGenerator<readonly Attributes[]> {
  const source = new Source(table, index.name, 'SearchVectors');
  const parts = hash ? [source.whole(items, [hash])] : source.between(items, '', undefined);
  for (const part of parts) {
    let { from } = part;
    for (;;) {
      // Reads are strongly consistent, so a search never sees older data than an earlier search
      // did.
      const page = await meter.range({ ...part, from, isEventual: false, itemsMax: entriesAtOnce });
      const entries = page.items.map(readStored);
      yield entries;
      const last = entries.at(-1);
      if (!page.isCut || last === undefined) break;
      from = `${source.place(items, last).text}\u0000`;
    }
  }
}

/** Returns the `topK` nearest entries, nearest first, and the total size of the vectors read. */
export async function nearest(
  context: Context,
  search: Search,
): Promise<{ readonly found: readonly Found[]; readonly bytes: number }> {
  const { table, index, vector, topK, matches } = search;
  const measure = measures[index.vector.distance];
  const meter = new RangeMeter(context, { table, index, kind: 'read' }, readUnits(0, false));
  const other = new Float32Array(vector.length);
  const found: Found[] = [];
  let bytes = 0;
  for await (const entries of entriesOf(context, search, meter)) {
    bytes += entries.length * vector.byteLength;
    for (const entry of entries) {
      if (!matches(entry) || !unpack(entry.get(index.vector.attribute), other)) continue;
      const score = measure.score(vector, other);
      const at = found.findLastIndex((each) => !measure.isNearer(score, each.score)) + 1;
      if (at === topK) continue;
      // Copy the entry, because its substrings would keep their whole page in memory.
      found.splice(at, 0, { entry: structuredClone(entry), score });
      found.splice(topK);
    }
  }
  meter.settle(readUnits(bytes, false));
  return { found, bytes };
}
