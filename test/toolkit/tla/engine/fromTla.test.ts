/**
 * Tests converting plain JavaScript values to engine values. `fromTla` optionally takes the
 * previous engine value and the input that it came from, and reuses their unchanged parts.
 */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { fromTla } from '../../../../conformance/tla/engine/fromTla.ts';
import { EvaluationError } from '../../../../conformance/tla/engine/errors.ts';
import { hashOf, show } from '../../../../conformance/tla/engine/value/value.ts';
import type { TlaValue } from '../../../../conformance/tla/value/value.ts';
import { anyValue } from '../value/valueArbitrary.ts';

const tryConvert = (value: TlaValue): ReturnType<typeof fromTla> | undefined => {
  try {
    return fromTla(value);
  } catch (error) {
    // Skip values that the engine rejects: sets of incomparable elements, and large numbers.
    if (error instanceof EvaluationError || (error as Error).name === 'ValueError')
      return undefined;
    throw error;
  }
};

it(
  'converts a value in the same way whatever the previous value was',
  { tags: 'slow' },
  async () => {
    const pairs = fc.tuple(anyValue, anyValue);
    await fc.assert(
      fc.property(pairs, ([value, before]) => {
        const [converted, previous] = [tryConvert(value), tryConvert(before)];
        if (converted === undefined || previous === undefined) return;
        const reconverted = fromTla(value, previous);
        expect(show(reconverted)).toBe(show(converted));
        expect(hashOf(reconverted)).toBe(hashOf(converted));
        expect(fromTla(value, reconverted)).toBe(reconverted);
        expect(show(fromTla(value, previous, before))).toBe(show(converted));
      }),
      { numRuns: 1_000 },
    );
  },
);

it('does not reread an object that is identical to the one in the previous value', () => {
  let readCount = 0;
  const entry = {
    get slot() {
      return (readCount += 1);
    },
  };
  const previousInput = { r1: [entry], r2: [entry] };
  const before = fromTla(previousInput);
  const after = fromTla({ r1: [entry, 'x'], r2: previousInput.r2 }, before, previousInput);
  expect(show(after)).toBe(show(fromTla({ r1: [{ slot: 1 }, 'x'], r2: [{ slot: 2 }] })));
});

it('reads a field only once even if a later field differs from the previous value', () => {
  let readCount = 0;
  const counted = {
    get slot() {
      return (readCount += 1);
    },
  };
  const nested = (last: string, inner: TlaValue): TlaValue =>
    Array.from({ length: 10 }).reduce<TlaValue>((next) => ({ next, [last]: 0 }), inner);
  const after = fromTla(nested('b', counted), fromTla(nested('a', { slot: 0 })));
  expect(show(after)).toBe(show(fromTla(nested('b', { slot: 1 }))));
});

it('reuses each part that has not changed', () => {
  const [one, two, three] = [
    { bal: 1, to: 'a' },
    { bal: 2, to: 'b' },
    { bal: 3, to: 'c' },
  ];
  const before = fromTla({ log: ['x', 'y'], msgs: new Set([one, two, three]) });
  const equalInput = {
    msgs: new Set([{ ...three }, { ...one }, { to: 'b', bal: 2 }]),
    log: ['x', 'y'],
  };
  expect(fromTla(equalInput, before)).toBe(before);
  const { values } = fromTla({ log: ['x', 'y'], msgs: new Set([three]) }, before) as never;
  expect(values).toContain((before as unknown as { values: readonly unknown[] }).values[0]);
});

it('refuses a Map with two equal keys', () => {
  const duplicateKeys = new Map<TlaValue, TlaValue>([
    [[1, 2], 'bad'],
    [[1, 2], 'good'],
  ]);
  expect(() => fromTla(duplicateKeys)).toThrow('the same argument twice');
});
