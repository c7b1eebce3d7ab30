/** Generators of attribute values for property tests. */
import * as fc from 'fast-check';
import { composeNumber, normalizeNumber } from '../../../src/item/number.ts';
import type { KeyValue } from '../../../src/item/keyText.ts';
import type { Attributes, Value } from '../../../src/item/value.ts';
import { anyCodePoint } from '../../anyCodePoint.ts';

const digits = fc
  .tuple(
    fc.integer({ min: 1, max: 9 }),
    fc.array(fc.integer({ min: 0, max: 9 }), { maxLength: 37 }),
  )
  .map(([first, rest]) => [first, ...rest].join(''));

export const numbers: fc.Arbitrary<string> = fc.oneof(
  fc.integer({ min: -20, max: 20 }).map(String),
  fc
    .tuple(fc.constantFrom('', '-'), digits, fc.integer({ min: -130, max: 125 }))
    .map(([sign, mantissa, exponent]) => normalizeNumber(composeNumber(sign, mantissa, exponent))),
);

/** Includes control characters and surrogate pairs. */
export const texts = fc.string({ unit: anyCodePoint, maxLength: 6 });
export const bytes = fc
  .uint8Array({ maxLength: 8 })
  .map((array) => [...array].map((byte) => String.fromCharCode(byte)).join(''));
const names = fc.oneof(fc.constantFrom('a', 'b', '__proto__', 'constructor', ''), texts);

const setOf = (elements: fc.Arbitrary<string>): fc.Arbitrary<readonly string[]> =>
  fc.uniqueArray(elements, { minLength: 1, maxLength: 4 });

const { value } = fc.letrec<{ value: Value }>((tie) => ({
  value: fc.oneof(
    { depthSize: 'small', withCrossShrink: true },
    fc.record({ type: fc.constant('S' as const), value: texts }),
    fc.record({ type: fc.constant('N' as const), value: numbers }),
    fc.record({ type: fc.constant('B' as const), value: bytes }),
    fc.record({ type: fc.constant('BOOL' as const), value: fc.boolean() }),
    fc.constant<Value>({ type: 'NULL', value: true }),
    fc.record({ type: fc.constant('SS' as const), value: setOf(texts) }),
    fc.record({ type: fc.constant('NS' as const), value: setOf(numbers) }),
    fc.record({ type: fc.constant('BS' as const), value: setOf(bytes) }),
    fc.record({
      type: fc.constant('L' as const),
      value: fc.array(tie('value'), { maxLength: 4 }),
    }),
    fc.record({
      type: fc.constant('M' as const),
      value: fc
        .array(fc.tuple(names, tie('value')), { maxLength: 4 })
        .map((entries) => new Map(entries)),
    }),
  ),
}));

export const values: fc.Arbitrary<Value> = value;
export const items: fc.Arbitrary<Attributes> = fc
  .array(fc.tuple(names, values), { maxLength: 5 })
  .map((entries) => new Map(entries));

export const keysOf = (type: KeyValue['type']): fc.Arbitrary<KeyValue> =>
  ({ S: texts, N: numbers, B: bytes })[type].map((key) => ({ type, value: key }));
