import Big from 'big.js';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { normalizeNumber, decomposeNumber } from '../../../src/item/number.ts';

const seed = Number(process.env['BISIM_SEED'] ?? 1);

it(`formats and decomposes numbers as big.js does (seed ${seed})`, async () => {
  const mantissa = fc.stringMatching(/^-?[1-9]\.\d{1,37}$/, { size: 'max' });
  const matchesBigJs = fc.property(
    mantissa,
    fc.integer({ min: -130, max: 125 }),
    (digits, exponent) => {
      const big = new Big(`${digits}e${exponent}`);
      expect(normalizeNumber(`${digits}e${exponent}`)).toBe(big.toFixed());
      expect(decomposeNumber(big.toFixed())).toEqual({
        sign: big.s,
        digits: big.c.join(''),
        exponent,
      });
    },
  );
  await fc.assert(matchesBigJs, { seed, numRuns: 3_000 });
});
