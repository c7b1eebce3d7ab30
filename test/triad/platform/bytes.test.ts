/**
 * Tests that strings of any length and alphabet round-trip when several writers are used at the
 * same time.
 */
import * as fc from 'fast-check';
import { expect } from 'vitest';
import { ByteReader, ByteWriter } from '../../../src/platform/bytes.ts';
import { forAll } from '../../forAll.ts';
import { isLong } from '../../tier.ts';
import { anyCodePoint } from '../../anyCodePoint.ts';

const seed = Number(process.env['BISIM_SEED'] ?? 1);
const text = fc.oneof(
  fc.string({ maxLength: 90 }),
  fc.string({ unit: anyCodePoint, maxLength: 90 }),
  fc.string({ minLength: 5_000, maxLength: 40_000 }),
);
// In each step, one of four writers appends a text, and may then hand out its finished buffer.
const step = fc.record({ writer: fc.nat(3), text, finishesBuffer: fc.boolean() });

forAll([fc.array(step, { maxLength: 60 })], { seed, numRuns: isLong ? 200 : 60 })(
  'writers that share a buffer never overwrite each other’s bytes',
  (steps) => {
    const writers = Array.from({ length: 4 }, () => new ByteWriter());
    const pending: string[][] = writers.map(() => []);
    const finishedBuffers: { readonly bytes: Buffer; readonly texts: readonly string[] }[] = [];
    const take = (writer: number): void => {
      finishedBuffers.push({ bytes: writers[writer]!.take(), texts: pending[writer]! });
      pending[writer] = [];
    };
    for (const each of steps) {
      writers[each.writer]!.text(each.text);
      pending[each.writer]!.push(each.text);
      if (each.finishesBuffer) take(each.writer);
    }
    for (const writer of writers.keys()) take(writer);
    for (const { bytes, texts } of finishedBuffers) {
      const reader = new ByteReader(bytes);
      expect(texts.map(() => reader.text())).toEqual(texts);
      reader.end();
    }
  },
);
