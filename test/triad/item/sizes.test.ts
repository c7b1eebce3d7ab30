import { describe, expect, it } from 'vitest';
import { valueBytes } from '../../../src/item/size.ts';

describe('the size of a number', () => {
  it.each([
    ['0', 1],
    ['5', 2],
    ['12', 2],
    ['123', 3],
    ['-123', 4],
    ['123.4', 4],
    ['12.34', 3],
    ['0.05', 2],
    ['1000000', 2],
  ])(
    'of %s is %i: one byte per pair of digits, aligned at the decimal point, plus one',
    (value, bytes) => {
      expect(valueBytes({ type: 'N', value })).toBe(bytes);
    },
  );
});
