import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { configSchema } from '../../../../conformance/config.ts';
import { conclude, unusedAcceptances } from '../../../../conformance/base/verdict/conclude.ts';
import { claimKinds, gap, type Claim } from '../../../../conformance/base/verdict/findings.ts';
import { gapKinds, type GapId } from '../../../../conformance/base/verdict/gapKinds.ts';
import { isAccepted } from '../../../../conformance/base/verdict/gapPolicy.ts';

const safe: Claim = {
  kind: 'property',
  name: 'Safe',
  subject: 'Lock',
  evidence: 9,
  scope: 'exhaustive',
};
const unchecked: Claim = { ...safe, kind: 'action', name: 'Steal', evidence: 0 };
const violated: Claim = { ...safe, name: 'Live', violation: 'it starves' };
const timeLimit = gap('unfinished', 'the time ran out');

describe('conclude', () => {
  it.each([
    ['evidence', { claims: [safe] }, 0, []],
    ['no claim', { claims: [] }, 4, ['nothing-checked']],
    ['no evidence', { claims: [unchecked] }, 4, ['nothing-checked', 'unchecked-action']],
    ['a forgotten action', { claims: [safe, unchecked] }, 0, ['unchecked-action']],
    [
      'a forgotten binding',
      { claims: [safe, { ...unchecked, kind: 'binding' }] },
      4,
      ['nothing-checked'],
    ],
    ['a limit', { claims: [safe, unchecked], gaps: [timeLimit] }, 4, ['unfinished']],
    ['an error', { claims: [safe], errors: ['usage', 'environment'] }, 3, []],
    [
      'a violation and then failures',
      { claims: [violated], gaps: [timeLimit], errors: ['usage'] },
      1,
      ['unfinished'],
    ],
    ['an interruption', { claims: [safe], isInterrupted: true }, 130, []],
  ] as const)('judges a run with %s', (_, findings, exitCode, ids) => {
    const conclusion = conclude({ gaps: [], ...findings });
    expect([conclusion.exitCode, conclusion.gaps.map(({ id }) => id)]).toEqual([exitCode, ids]);
  });

  it.each([
    [{}, 4],
    [{ 'unchecked-action': 'why' }, 0],
    [{ 'unchecked-action:Steal': 'why' }, 0],
    [{ 'unchecked-action:Lock': 'why' }, 0],
    [{ 'unchecked-action:Grant': 'why' }, 4],
    [{ 'unchecked-rule': 'why' }, 4],
  ])('in a strict project that accepts %j exits with %i', (accept, exitCode) => {
    const findings = { claims: [safe, unchecked], gaps: [] };
    expect(conclude(findings, { strict: true, accept }).exitCode).toBe(exitCode);
  });

  it('accepts no fatal gap', () => {
    const findings = { claims: [safe], gaps: [{ ...timeLimit, accepted: 'why' }] };
    expect(conclude(findings, { accept: { unfinished: 'why' } }).verdict).toBe('unknown');
  });

  it('never passes a claim that has neither evidence nor a gap', async () => {
    const name = fc.constantFrom('A', 'B');
    const claims = fc.array(
      fc.record({
        kind: fc.constantFrom(...claimKinds),
        name,
        subject: name,
        evidence: fc.nat(2),
        scope: fc.constant('sampled' as const),
      }),
    );
    const gaps = fc.array(
      fc
        .tuple(
          fc.constantFrom(...(Object.keys(gapKinds) as GapId[])),
          fc.record({ name, subject: name }),
        )
        .map(([id, details]) => gap(id, 'text', details)),
      { maxLength: 2 },
    );
    const property = fc.property(fc.record({ claims, gaps }), (findings) => {
      const conclusion = conclude(findings);
      if (conclusion.verdict !== 'ok') return;
      expect(findings.claims.some(({ evidence }) => evidence > 0)).toBe(true);
      for (const { name, subject } of findings.claims.filter(({ evidence }) => evidence === 0))
        expect(conclusion.gaps).toContainEqual(expect.objectContaining({ name, subject }));
    });
    await fc.assert(property, { seed: 1, numRuns: 500 });
  });
});

describe('the accepted gaps of a config', () => {
  const problemOf = (accept: Record<string, string>): string | undefined =>
    configSchema.safeParse({ gaps: { accept } }).error?.issues[0]?.message;

  it.each(['unchecked-acton', 'action-unchecked', 'uncheckedAction:Steal'])(
    'are refused with the near ids if one is %s',
    (key) => {
      expect(problemOf({ [key]: 'why' })).toMatch(/nearest ids are .*unchecked-action/);
    },
  );

  it('need a reason, and cannot be fatal', () => {
    expect(problemOf({ 'unchecked-action:Steal': 'why' })).toBeUndefined();
    expect(problemOf({ 'unchecked-action': ' ' })).toContain('needs a reason');
    expect(problemOf({ unfinished: 'why' })).toContain('cannot be accepted');
  });

  it('are unused if no gap matches them', () => {
    const { gaps } = conclude({ claims: [safe, unchecked], gaps: [] });
    const accept = { 'unchecked-action:Steal': 'why', 'unchecked-action:Grant': 'why' };
    expect(unusedAcceptances(gaps, { accept })).toEqual(['unchecked-action:Grant']);
  });
});

it.each([
  ['specs\\lock', 'unlisted-file:specs/lock'],
  ['specs/lock', 'unlisted-file:specs\\lock'],
])('accepts a gap in %s by the key %s', (subject, key) => {
  const found = gap('unlisted-file', 'Old.cfg was not checked', { subject });
  const policy = { accept: { [key]: 'unused' } };
  expect(isAccepted(found, policy)).toBe(true);
  expect(unusedAcceptances([found], policy)).toEqual([]);
});

it('does not accept a gap about a conjunction by the key of a disjunction', () => {
  const found = gap('unlisted-file', 'it was not checked', { subject: 'a /\\ b' });
  expect(isAccepted(found, { accept: { 'unlisted-file:a \\/ b': 'unused' } })).toBe(false);
});
