import { expect, it } from 'vitest';
import { entriesOf } from '../../../../conformance/base/verdict/baseline.ts';
import { conclude } from '../../../../conformance/base/verdict/conclude.ts';
import { gap, type Claim, type Gap } from '../../../../conformance/base/verdict/findings.ts';
import type { GapPolicy } from '../../../../conformance/base/verdict/gapPolicy.ts';
import { gapsOfAllModels } from '../../../../conformance/checks/modelCheck/sharedGaps.ts';

const claims: Claim[] = [
  { kind: 'property', name: 'Safe', subject: 'M', evidence: 1, scope: 'exhaustive' },
];
const verdictOf = (gaps: Gap[], policy: GapPolicy): string =>
  conclude({ claims, gaps }, { strict: true, ...policy }).verdict;
const listing = (...gaps: Gap[]): GapPolicy => ({
  baseline: { gaps: entriesOf(gaps), samples: [] },
});

it('carries a gap whatever its wording and its occurrences, but no second one', () => {
  const known = gap('excused-refusal', 'old words', { subject: 'M', name: 'Put' });
  const reworded = { ...known, text: 'new words', count: 9 };
  expect(verdictOf([reworded], listing(known))).toBe('ok');
  expect(verdictOf([known, reworded], listing(known))).toBe('unknown');
  expect(verdictOf([{ ...known, name: 'Get' }], listing(known))).toBe('unknown');
  expect(verdictOf([{ ...known, subject: 'N' }], listing(known))).toBe('unknown');
});

it('carries an item whose count shrinks, but not one whose count grows or that replaces it', () => {
  const untaken = (content: string, count: number): Gap =>
    gap('untaken-edges', '', { items: [{ content, count }] });
  const policy = listing(untaken('Put', 3));
  expect(verdictOf([untaken('Put', 2)], policy)).toBe('ok');
  expect(verdictOf([untaken('Put', 4)], policy)).toBe('unknown');
  expect(verdictOf([untaken('Get', 1)], policy)).toBe('unknown');
});

it.each(['unfinished', 'bypassed-override'] as const)('never carries the fatal gap %s', (id) => {
  const baseline = { gaps: [{ id, count: 1 }], samples: [] };
  expect(entriesOf([gap(id, '')])).toEqual([]);
  expect(verdictOf([gap(id, '')], { baseline })).toBe('unknown');
});

it('accepts a survivor by its content, and by the key with its line', () => {
  const names = { name: 'logic@a.ts:3', stableName: 'logic@a.ts#0123abcd' };
  for (const name of Object.values(names)) {
    const accept = { [`surviving-mutant:${name}`]: 'harmless' };
    expect(verdictOf([gap('surviving-mutant', '', names)], { accept })).toBe('ok');
  }
});

it('carries a gap of all models, whichever of them finishes first', () => {
  const names = ['Small', 'Large'];
  const shared = names.map((subject) => ({
    gap: gap('action-never-taken', '', { subject, name: 'Put' }),
    key: 'Put',
    models: 2,
    names,
  }));
  const policy = listing(...gapsOfAllModels(shared));
  expect(verdictOf(gapsOfAllModels(shared.toReversed(), new Set(), policy), policy)).toBe('ok');
});

it('never lists or carries a gap that blocks', () => {
  const blocking = gap('skipped-check', 'text', { subject: 'M' });
  const stored = { gaps: [{ id: blocking.id, subject: 'M', count: 1 }], samples: [] };
  expect(entriesOf([blocking])).toEqual([]);
  expect(verdictOf([blocking], { strict: false, baseline: stored })).toBe('unknown');
});
