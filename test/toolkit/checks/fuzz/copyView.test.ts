import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { copyView } from '../../../../conformance/checks/fuzz/copyView.ts';

const value = fc.anything({
  key: fc.constantFrom('a', 'b', '0', 'length'),
  values: [fc.constantFrom(0, 1, NaN, 'a', true, null, undefined, new Date(0))],
  maxDepth: 2,
  maxKeys: 2,
});

it('equals a round trip through JSON, whatever the previous copy was', async () => {
  const property = fc.property(value, value, (before, after) => {
    const copy = copyView([after], copyView([before], undefined));
    expect(copy).toStrictEqual(JSON.parse(JSON.stringify([after])));
    expect(copyView([after], copy)).toBe(copy);
  });
  await fc.assert(property, { numRuns: 1_000 });
});

it('is not affected by later changes of the node', () => {
  const view = { log: [{ term: 1 }] };
  const first = copyView(view, undefined);
  view.log[0]!.term = 2;
  expect([first, copyView(view, first)]).toEqual([{ log: [{ term: 1 }] }, view]);
});
