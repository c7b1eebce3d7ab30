import { expect, it } from 'vitest';
import { witnessOrder } from '../../../../conformance/checks/modelCheck/lint/scanOrder.ts';

it.each([0, 1, 64, 65, 500, 501, 3_000])('scans each of %i states', (count) => {
  const scanned = [...new Set(witnessOrder(count))].sort((a, b) => a - b);
  expect(scanned).toEqual(Array.from({ length: count }, (_, index) => index));
});

it('reaches the last state of a large search early', () => {
  expect([...witnessOrder(100_000)].indexOf(99_999)).toBeLessThan(1_000);
});
