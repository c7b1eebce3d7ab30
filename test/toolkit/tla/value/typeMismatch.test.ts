import { expect, test } from 'vitest';
import { findTypeMismatch } from '../../../../conformance/tla/value/typeMismatch.ts';
import { modelValue, type TlaValue } from '../../../../conformance/tla/value/value.ts';

test.each<[TlaValue, TlaValue, string | undefined]>([
  [['7'], [7], 'string, number'],
  [{ a: 1 }, new Map([[modelValue('a'), 1]]), 'string, model value'],
  [true, 'TRUE', 'boolean, string'],
  [[], new Set(), 'sequence, set'],
  [0, false, 'number, boolean'],
  [[], { a: 1 }, undefined],
  [['1'], ['2'], undefined],
  [1, false, undefined],
])('%o against %o differs in the types %s', (left, right, expected) => {
  const pair = { at: 'x', left, right };
  const found = findTypeMismatch(pair, [pair]);
  expect(found && `${found.code}, ${found.model}`).toBe(expected);
});
