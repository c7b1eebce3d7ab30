import { expect, it } from 'vitest';
import { entriesOf } from '../../../conformance/base/verdict/baseline.ts';
import { gap } from '../../../conformance/base/verdict/findings.ts';
import { gapsText } from '../../../conformance/report/text/conclusionText.ts';

it.each([
  ['fast', 'bisim verify'],
  ['long', 'bisim verify --tier long'],
] as const)('a run of the tier %s advises changing the baseline with %s', (tier, command) => {
  const gaps = [gap('false-premise', 'new')];
  const stale = entriesOf([gap('ineffective-formula', 'old')]);
  const baseline = { file: 'bisim.baseline.json', entries: 1, carried: 0, stale };
  const text = gapsText({ schema: 'bisim.verify.1', strict: true, tier, gaps, baseline });
  expect(text).toContain(`${command} --baseline`);
  expect(text).toContain(`${command} --prune-baseline`);
});

const file = 'bisim.baseline.json';

it('names each kind of known gap', () => {
  const known = [
    { id: 'surviving-mutant', name: 'logic@a.ts#1', count: 2 },
    { id: 'unrun-code', name: 'a.ts', content: 'f#1', count: 16 },
    { id: 'no-schedule-bound', count: 1 },
    { id: 'ineffective-formula', count: 1 },
  ];
  expect(gapsText({ strict: true, baseline: { file, entries: 4, carried: 4, known } })).toBe(
    `Known and unchecked (${file}): 16 branches, 1 gap [ineffective-formula], 1 unfinished search for races and 2 surviving mutants.\n`,
  );
});

it('says nothing of a baseline that accepts nothing', () => {
  expect(gapsText({ baseline: { file, entries: 4, carried: 0, known: [] } })).toBe('');
});

it('shows the diff of a survivor that is now killed', () => {
  const text = 'a bug planted at a.ts:1 survived\n- a && b\n+ a || b';
  const entry = { id: 'surviving-mutant', name: 'logic@a.ts#1', count: 1, text };
  const stale = [{ ...entry, cause: 'checked' as const }];
  expect(gapsText({ baseline: { file, entries: 1, carried: 0, stale } }).split('\n')).toEqual([
    '1 known gap is now checked. Run bisim verify --prune-baseline to remove it:',
    '  [surviving-mutant] logic@a.ts#1',
    '    - a && b',
    '    + a || b',
    '',
  ]);
});
