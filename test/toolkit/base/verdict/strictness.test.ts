import { describe, expect, it } from 'vitest';
import { conclude, concludeAgain } from '../../../../conformance/base/verdict/conclude.ts';
import { gap, type Findings } from '../../../../conformance/base/verdict/findings.ts';
import {
  gapKinds,
  type GapId,
  type GapKind,
} from '../../../../conformance/base/verdict/gapKinds.ts';
import { acceptanceProblem } from '../../../../conformance/base/verdict/gapPolicy.ts';
import { gapPolicySchema } from '../../../../conformance/config.ts';
import { rejectInvalidOptions } from '../../../../conformance/project/config/libraryOptions.ts';

const passWith = (...ids: string[]): Findings => ({
  claims: [{ kind: 'property', name: 'Inv', subject: 'M', evidence: 1, scope: 'exhaustive' }],
  gaps: ids.map((id) => gap(id as GapId, 'skipped')),
});

it.each([
  [false, 0],
  [true, 4],
  ['0.6', 4],
] as const)('strict: %j exits with %i on every kind of fact', (strict, exitCode) => {
  const facts = Object.entries<GapKind>(gapKinds).filter(([, kind]) => kind.class === 'fact');
  for (const [id] of facts) {
    const conclusion = conclude(passWith(id), { strict });
    expect(conclusion.exitCode, id).toBe(exitCode);
    expect(conclusion.strict).toBe(strict !== false);
    expect(concludeAgain(conclusion, conclusion.strict)).toEqual(conclusion);
  }
});

it('refuses to accept an id that does not exist', () => {
  const accept = { 'order-of-sets': 'safe' };
  expect(() => gapPolicySchema.parse({ accept })).toThrow('there is no gap');
  expect(() => conclude(passWith(), { accept })).toThrow('there is no gap');
});

it.each([
  ['tautology:Inv', 'it is now part of "ineffective-formula"'],
  ['no-restarts', 'part of "event-never-happened", with the name "restart"'],
  ['repeated-constant', 'is now an error, so delete this key'],
])('refuses to accept the former id %s, and says what to write', (key, advice) => {
  expect(acceptanceProblem(key)).toContain(advice);
  expect(() => conclude(passWith(), { accept: { [key]: 'safe' } })).toThrow(advice);
});

it('is inconclusive without a config on every kind of blocking gap, until it is accepted', () => {
  const blocking = Object.entries<GapKind>(gapKinds).filter(
    ([, kind]) => kind.class === 'blocking',
  );
  for (const [id] of blocking) {
    expect(conclude(passWith(id)).exitCode, id).toBe(4);
    expect(conclude(passWith(id), { strict: true, accept: { [id]: 'meant' } }).exitCode, id).toBe(
      0,
    );
  }
});

it('accepts a gap only by its own id', () => {
  const policy = gapPolicySchema.parse({ strict: true, accept: { 'bypassed-override': 'meant' } });
  expect(conclude(passWith('replaced-definition'), policy).exitCode).toBe(4);
});

describe('a blocking gap', () => {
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

it.each(['0.3', '0.4', '0.5', '0.7', 0.6, 'true', null])(
  'refuses strict: %j, and says what to write',
  (strict) => {
    const advice = 'write true in place of a version';
    expect(() => gapPolicySchema.parse({ strict })).toThrow(advice);
    expect(() => rejectInvalidOptions('verify', { gaps: { strict } })).toThrow(advice);
    expect(() => conclude(passWith(), { strict } as never)).toThrow(advice);
  },
);
