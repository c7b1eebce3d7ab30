import { expect, it } from 'vitest';
import { mutantDiffText } from '../../../../conformance/results/mutantDiff.ts';

it.each([
  ['drop-statement', 'n += 1;', ';', '(the statement is removed)'],
  ['drop-statement', 'if (a) n += 1;', 'if (a) ;', 'if (a) ;  (the statement is removed)'],
  ['drop-field', 'n: a,', '...{},', '(the field is removed)'],
  ['logic', 'a && b', 'a || b', 'a || b'],
])('shows what %s makes of %s', (operator, before, after, shown) => {
  expect(mutantDiffText({ kind: 'code', operator, before, after })).toBe(`- ${before}\n+ ${shown}`);
});
