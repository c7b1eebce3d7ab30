import { expect, it } from 'vitest';
import { shorten } from '../../../conformance/base/text/shorten.ts';

it.each([
  [5, 'abcde'],
  [4, 'abc…'],
  [1, '…'],
])('shortens to at most %i characters, including the ellipsis', (lengthMax, start) => {
  expect(shorten('abcde', lengthMax)).toBe(start);
});
