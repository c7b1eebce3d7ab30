import { expect, it } from 'vitest';
import { shorten, shortenFront } from '../../../conformance/base/text/shorten.ts';

it.each([
  [5, 'abcde', 'abcde'],
  [4, 'abc…', '…cde'],
  [1, '…', '…'],
])('shortens to at most %i characters, including the ellipsis', (lengthMax, start, end) => {
  expect([shorten('abcde', lengthMax), shortenFront('abcde', lengthMax)]).toEqual([start, end]);
});
