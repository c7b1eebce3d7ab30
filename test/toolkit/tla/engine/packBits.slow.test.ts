import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  packBits,
  recordLengthMax,
  unpackBits,
} from '../../../../conformance/tla/engine/flat/packBits.ts';

const anyWord = fc.oneof(
  { arbitrary: fc.constant(0), weight: 3 },
  { arbitrary: fc.integer(), weight: 1 },
);

function pack(words: readonly number[]): Int32Array {
  const record = new Int32Array(recordLengthMax(words.length)).fill(7);
  return record.slice(0, packBits(Int32Array.from(words), words.length, record));
}

it('packs a vector reversibly, and alike however many unused words follow', async () => {
  const anyVector = fc.array(anyWord, { maxLength: 120, size: 'max' });
  const property = fc.property(anyVector, fc.nat(70), (words, unused) => {
    const longer = [...words, ...new Array<number>(unused).fill(0)];
    const record = pack(words);
    expect(pack(longer)).toEqual(record);
    const unpacked = new Int32Array(longer.length).fill(7);
    unpackBits(record, record.length, unpacked, longer.length);
    expect([...unpacked]).toEqual(longer);
  });
  await fc.assert(property, { seed: 1, numRuns: 300 });
});
