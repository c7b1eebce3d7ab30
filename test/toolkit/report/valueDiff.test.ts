// Tests how the viewer highlights the difference between two TLA+ values, which are given as text.

import * as fc from 'fast-check';
import { h } from 'preact';
import { renderToString } from 'preact-render-to-string';
import { describe, expect, it } from 'vitest';
import { Value } from '../../../conformance/report/viewer/value.tsx';
import type { Diff } from '../../../conformance/report/viewer/valueDiff.ts';
import { valueDiff } from '../../../conformance/report/viewer/valueDiff.ts';
import { ValueTable } from '../../../conformance/tla/value/table.ts';
import type { TlaValue } from '../../../conformance/tla/value/value.ts';

const renderValue = (props: Parameters<typeof Value>[0]): string =>
  renderToString(h(Value, props))
    .replace(/<\/?(span|code|button)[^>]*>/g, '')
    .replaceAll('&quot;', '"')
    .replaceAll('&lt;', '<');

/** Reconstructs the text of the old or the new value from their difference. */
function sideOf(diff: Diff, side: 'before' | 'after'): string {
  if (diff.kind === 'replaced') return diff[side];
  if (diff.kind !== 'nested') return diff.text;
  const entries = diff.entries
    .filter(({ value }) => value.kind !== (side === 'before' ? 'added' : 'removed'))
    .map(({ label, value }) => label + sideOf(value, side));
  return diff.open + entries.join(`${diff.separator} `) + diff.close;
}

describe('the difference of two values', () => {
  it.each([
    [
      '[a |-> "x", b |-> {1}]',
      '[a |-> "y", b |-> {1, 2}]',
      '[a |-> <del>"x"</del><ins>"y"</ins>, b |-> {1, <ins>2</ins>}]',
    ],
    ['{[id |-> 1], [id |-> 2]}', '{[id |-> 2]}', '{<del>[id |-> 1]</del>, [id |-> 2]}'],
    ['<<1, 2, 3>>', '<<2, 3>>', '<<<del>1</del>, 2, 3>>'],
    ['<<1>>', '<<1, 1>>', '<<1, <ins>1</ins>>>'],
    ['(a :> 1)', '(a :> 1 @@ <<1, 2>> :> "}, ")', '(a :> 1 @@ <ins><<1, 2>> :> "}, "</ins>)'],
    ['{1, 2 …', '{1, 3 …', '<del>{1, 2 …</del><ins>{1, 3 …</ins>'],
  ])('marks only what changed from %s to %s', (before, text, expected) => {
    expect(renderValue({ before, text })).toBe(expected);
  });

  it('highlights only the parts of a value that the value compared with it (`versus`) lacks', () => {
    expect(renderValue({ text: '{1, 2}', versus: '{2, 3}' })).toBe('{<mark>1</mark>, 2}');
  });

  it('abridges a large value without hiding its change', () => {
    const set = (length: number): string => `{${Array.from({ length }, (_, n) => n).join(', ')}}`;
    expect(renderValue({ before: set(5_000), text: set(5_001) })).toMatch(
      /39, <ins>5000<\/ins>, … 4960 more}$/,
    );
  });

  it('contains enough to reconstruct both values', async () => {
    const small = { maxLength: 3 };
    const { value } = fc.letrec<{ value: TlaValue }>((tie) => ({
      value: fc.oneof(
        { maxDepth: 3 },
        fc.constantFrom<TlaValue>(0, 1, '", ', '>>', '\\'),
        fc.array(tie('value'), small),
        fc.array(tie('value'), small).map((items) => new Set(items)),
        fc
          .array(fc.tuple(fc.constantFrom('a', 'b', ':>'), tie('value')), small)
          .map((pairs) => new Map(pairs)),
      ),
    }));
    const table = new ValueTable();
    const text = value.map((each) => table.format(table.intern(each)));
    await fc.assert(
      fc.property(text, text, (before, after) => {
        const diff = valueDiff(before, after);
        expect(sideOf(diff, 'after')).toBe(after);
        expect(table.format(table.parse(sideOf(diff, 'before')))).toBe(before);
      }),
      { seed: 1, numRuns: 500 },
    );
  });

  it('accepts malformed and deeply nested text', async () => {
    const text = fc.string({ unit: fc.constantFrom(...'{}[](),"\\1', '<<', '>>', '|->', '@@') });
    await fc.assert(
      fc.property(text, text, (a, b) => (valueDiff(a, b).kind === 'same') === (a === b)),
      { seed: 1 },
    );
    const nested = (core: string): string => '<<'.repeat(10_000) + core + '>>'.repeat(10_000);
    expect(valueDiff(nested('1'), nested('2')).kind).toBe('nested');
  });
});
