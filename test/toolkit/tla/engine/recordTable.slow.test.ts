import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { LimitReached } from '../../../../conformance/tla/engine/errors.ts';
import {
  missingRecord,
  RecordOverlay,
  RecordTable,
  RecordView,
  type RecordSet,
} from '../../../../conformance/tla/engine/search/recordTable.ts';
import { TableMemory } from '../../../../conformance/tla/engine/search/tableMemory.ts';
import { ValueCodec } from '../../../../conformance/tla/engine/search/valueCodec.ts';
import { fromPairs } from '../../../../conformance/tla/engine/value/functions.ts';
import { interval } from '../../../../conformance/tla/engine/value/sets.ts';
import {
  model,
  setOf,
  show,
  string,
  tuple,
  type Value,
} from '../../../../conformance/tla/engine/value/value.ts';
import { Int32List } from '../../../../conformance/base/collections/int32List.ts';

const seed = Number(process.env['BISIM_SEED'] ?? 1);

const add = (table: RecordSet, words: readonly number[]): number =>
  table.add(Int32Array.from(words), 0, words.length);

function read(table: RecordSet, index: number): number[] {
  const words = new Int32List(1);
  table.read(index, words);
  return [...words.toArray()];
}

const anyWord = fc.oneof(fc.constantFrom(0, 1, -1, -(2 ** 31), 2 ** 31 - 1), fc.integer());
const anyRecord = fc.array(anyWord, { maxLength: 4 });

describe(`a record table, with BISIM_SEED=${seed}`, () => {
  it.each([
    ['their own hashes', 5_000, undefined],
    ['equal hashes', 600, 7],
  ])('numbers records with %s as a Map does', async (_, numRuns, hash) => {
    const table = new RecordTable();
    const indexes = new Map<string, number>();
    const records = await fc.sample(anyRecord, { seed, numRuns });
    for (const record of records)
      if (!indexes.has(record.join())) indexes.set(record.join(), indexes.size);
    const added = records.map((each) => table.add(Int32Array.from(each), 0, each.length, hash));
    expect(added).toEqual(records.map((each) => indexes.get(each.join())));
    expect(added.map((index) => read(table, index))).toEqual(records);
  });

  it('stores a record that is longer than a segment', () => {
    const table = new RecordTable();
    const long = Array.from({ length: 1_100_000 }, (_, i) => 2 ** 30 + i);
    expect([[1], long, [2], long, [2]].map((each) => add(table, each))).toEqual([0, 1, 2, 1, 2]);
    expect(read(table, 1).every((word, i) => word === long[i])).toBe(true);
  });

  it('hides from a snapshot what is added later', () => {
    const table = new RecordTable(new TableMemory(Infinity, true));
    const overlay = new RecordOverlay();
    const position = { slotsLength: 0, addressesLength: 0, segmentCount: 0 };
    for (const size of [0, 10, 1_000, 30_000]) {
      overlay.rebase(table.snapshot(position));
      const sizeAtSnapshot = table.size;
      while (table.size < size + 5) add(table, [table.size]);
      expect(add(overlay, [sizeAtSnapshot + 1])).toBe(sizeAtSnapshot);
      expect([...overlay.log.toArray()]).toEqual([1, sizeAtSnapshot + 1]);
      for (let i = 0; i < sizeAtSnapshot; i += 7) expect(add(overlay, [i])).toBe(i);
    }
  });

  it('reports its memory limit before it allocates beyond it', () => {
    const table = new RecordTable(new TableMemory(1));
    expect(() => {
      while (table.size < 100_000) add(table, [table.size]);
    }).toThrow(LimitReached);
  });
});

describe('the value codec', () => {
  const createValues = (): Value[] => [
    false,
    true,
    0,
    1,
    -1,
    2 ** 28 - 1,
    2 ** 28,
    -(2 ** 28),
    2 ** 31 - 1,
    -(2 ** 31),
    string(''),
    string('a'),
    model('a'),
    string('é😀'),
    setOf([]),
    tuple([]),
    setOf([setOf([])]),
    setOf([1]),
    tuple([1]),
    tuple([true]),
    fromPairs([[0, 1]]),
    fromPairs([[string('a'), 1]]),
    fromPairs([[model('a'), 1]]),
    fromPairs([[tuple([2 ** 30]), setOf([model('a'), string('a')])]]),
    setOf(Array.from({ length: 3_000 }, (_, i) => tuple([i]))),
  ];

  it('gives different values different ids, and decodes them', () => {
    const codec = new ValueCodec(new RecordTable());
    const values = createValues();
    const ids = values.map((value) => codec.encode(value));
    expect(new Set(ids).size).toBe(values.length);
    expect(createValues().map((value) => codec.encode(value))).toEqual(ids);
    // The third round reads the cache.
    for (let round = 0; round < 3; round++)
      expect(ids.map((id) => show(codec.decode(id)))).toEqual(values.map(show));
  });

  it('finds the ids of another thread, but cannot add a value', () => {
    const table = new RecordTable();
    const view = new RecordView();
    const id = new ValueCodec(table).encode(tuple([1]));
    view.load(table.snapshot({ slotsLength: 0, addressesLength: 0, segmentCount: 0 }));
    const codec = new ValueCodec(view);
    expect(codec.encode(tuple([1]))).toBe(id);
    expect(() => codec.encode(tuple([2]))).toThrow(missingRecord);
  });

  it('gives a value one id, however it was built', () => {
    const codec = new ValueCodec(new RecordTable());
    expect(codec.encode(interval(1, 3))).toBe(codec.encode(setOf([3, 1, 2])));
    expect(codec.encode(fromPairs([[1, 5]]))).toBe(codec.encode(tuple([5])));
    expect(codec.encode(-0)).toBe(codec.encode(0));
  });
});
