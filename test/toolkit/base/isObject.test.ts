import { expect, it } from 'vitest';
import { isObject } from '../../../conformance/base/collections/isObject.ts';

it('accepts only the objects among the values of JSON', () => {
  expect([{}, [], null, 'text', 1, true, { a: [] }].filter(isObject)).toEqual([{}, { a: [] }]);
});
