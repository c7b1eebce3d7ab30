/** Tests how the answer to a query is read from TLC's printed lines. */
import { expect, it } from 'vitest';
import { parsePrintedRecords } from '../../../../conformance/tla/spec/arguments.ts';

it('joins the lines of a value, and ignores what the spec prints after it', () => {
  const ofSpec = ['<< "debug",', '   3 >>'];
  const prints = [
    '"@bisim 0"',
    '"@bisim value"',
    '{ 1,',
    '  2 }',
    ...ofSpec,
    '"@bisim value"',
    'a',
  ];
  expect(parsePrintedRecords([...prints, ...ofSpec])).toEqual([
    { heading: '0', values: ['{ 1,   2 }', 'a'] },
  ]);
});
