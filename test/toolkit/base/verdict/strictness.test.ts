import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { conclude, concludeAgain } from '../../../../conformance/base/verdict/conclude.ts';
import { gap, type Findings } from '../../../../conformance/base/verdict/findings.ts';
import { gapKinds, type GapId } from '../../../../conformance/base/verdict/gapKinds.ts';
import { gapPolicySchema } from '../../../../conformance/config.ts';
import { rejectInvalidOptions } from '../../../../conformance/project/config/libraryOptions.ts';
import { gapsText } from '../../../../conformance/report/text/conclusionText.ts';

const added = {
  newer: { meaning: '', next: 'Close it.', strictSince: '0.4' },
  retired: { meaning: '', next: '', isRetired: true },
};
beforeAll(() => void Object.assign(gapKinds, added));
afterAll(() => Object.keys(added).forEach((id) => Reflect.deleteProperty(gapKinds, id)));

const passWith = (...ids: string[]): Findings => ({
  claims: [{ kind: 'property', name: 'Inv', subject: 'M', evidence: 1, scope: 'exhaustive' }],
  gaps: ids.map((id) => gap(id as GapId, 'skipped')),
});

it.each([
  [false, 0, 0],
  [true, 4, 0],
  ['0.3', 4, 0],
  ['0.4', 4, 4],
  ['0.5', 4, 4],
] as const)(
  'strict: %j exits with %i on a gap of 0.3.0, and %i on a newer one',
  (strict, ...codes) => {
    const conclusions = ['symmetry-assumed', 'newer'].map((id) =>
      conclude(passWith(id), { strict }),
    );
    expect(conclusions.map(({ exitCode }) => exitCode)).toEqual(codes);
    expect(conclusions.map((each) => concludeAgain(each, each.strict))).toEqual(conclusions);
    expect(conclusions[0]!.strict).toBe(strict !== false);
  },
);

it.each([
  ['symmetry-assumed', '0.4', [0, 4, 4]],
  ['symmetry-assumed', '0.5', [0, 0, 4]],
  ['newer', '0.5', [0, 0, 4]],
  ['newer', '0.3', [0, 4, 4]],
] as const)('fails on %s from a check of %s only from the later version on', (id, since, codes) => {
  const findings = { ...passWith(), gaps: [gap(id as GapId, 'skipped', { since })] };
  const exitCodes = (['0.3', '0.4', '0.5'] as const).map(
    (strict) => conclude(conclude(findings, { strict: true }), { strict }).exitCode,
  );
  expect(exitCodes).toEqual(codes);
});

it('fails on the gap of an old check, although a newer one reports the same words', () => {
  const gaps = [
    gap('symmetry-assumed', 'skipped'),
    gap('symmetry-assumed', 'skipped', { since: '0.5' }),
  ];
  expect(conclude({ ...passWith(), gaps }, { strict: true }).exitCode).toBe(4);
});

describe('a gap that is newer than the policy', () => {
  it('is shown with the version that would fail on it, after those that do fail', () => {
    expect(gapsText(conclude(passWith('newer'), { strict: true }))).toBe(
      [
        'Gaps that do not fail this run (bisim explain ID says more)',
        '  [newer] skipped',
        '    next: Close it.',
        "    It will fail the run once you set gaps.strict to '0.4'.\n",
      ].join('\n'),
    );
    const { gaps } = conclude(passWith('newer', 'symmetry-assumed'), { strict: true });
    expect(gaps.map(({ id }) => id)).toEqual(['symmetry-assumed', 'newer']);
  });

  it('fails once the policy is raised, unless it is accepted', () => {
    const passed = conclude(passWith('newer'), { strict: true });
    expect(conclude(passed, { strict: '0.4' }).exitCode).toBe(4);
    expect(conclude(passed, { strict: '0.4', accept: { newer: 'safe' } }).exitCode).toBe(0);
  });
});

it('keeps a retired id valid in a config', () => {
  expect(gapPolicySchema.safeParse({ accept: { 'retired:M': 'safe' } }).success).toBe(true);
});

it('accepts a gap by its former id', () => {
  const policy = gapPolicySchema.parse({ strict: true, accept: { 'bypassed-override': 'meant' } });
  expect(conclude(passWith('partial-override'), { strict: true }).exitCode).toBe(4);
  expect(conclude(passWith('partial-override'), policy).exitCode).toBe(0);
});

describe('a fatal gap that rests on a guess', () => {
  const accept = { 'bypassed-override': 'meant' };

  it.each([false, true])('fails with strict: %s unless it is accepted', (strict) => {
    const failed = conclude(passWith('bypassed-override'), { strict });
    expect(failed.exitCode).toBe(4);
    expect(conclude(failed, { strict, accept })).toMatchObject({
      exitCode: 0,
      gaps: [{ isFatal: false, accepted: 'meant' }],
    });
  });

  it('does not excuse a run without evidence', () => {
    const findings = { ...passWith('bypassed-override'), claims: [] };
    expect(conclude(findings, { accept }).exitCode).toBe(4);
  });
});

it.each(['0.9', '0.4.0', 0.4, 'true'])('refuses strict: %j, and lists the versions', (strict) => {
  const known = "false, true and the strings '0.3', '0.4', '0.5', '0.6'";
  expect(() => gapPolicySchema.parse({ strict })).toThrow(known);
  expect(() => rejectInvalidOptions('verify', { gaps: { strict } })).toThrow(known);
  expect(() => conclude(passWith(), { strict } as never)).toThrow(known);
});
