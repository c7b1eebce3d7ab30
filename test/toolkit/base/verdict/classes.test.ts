import { expect, it } from 'vitest';
import config from '../../../../bisim.config.ts';
import { conclude, unusedAcceptances } from '../../../../conformance/base/verdict/conclude.ts';
import { gap, type Claim } from '../../../../conformance/base/verdict/findings.ts';
import { gapsText } from '../../../../conformance/report/text/conclusionText.ts';

const claims: Claim[] = [
  { kind: 'property', name: 'Safe', subject: 'Lock', evidence: 1, scope: 'exhaustive' },
];

it.each([
  ['a fact', gap('unchecked-action', 'text'), 'unknown', 'Gaps that prevent a pass'],
  ['a note', gap('tlc-only', 'text'), 'ok', 'Notes'],
  ['declared scope', gap('hidden-variable', 'text'), 'ok', 'Accepted gaps'],
])('concludes and shows %s in a strict project', (_, found, verdict, title) => {
  const conclusion = conclude({ claims, gaps: [found] }, { strict: true });
  expect([conclusion.verdict, gapsText(conclusion).split(/,| \(/)[0]]).toEqual([verdict, title]);
});

it("keeps a project's reason for declared scope, and misses only acceptances of facts", () => {
  const accept = { 'no-spec': 'mine', 'tlc-only:A': 'a', 'suspect-input': 'b', 'no-property': 'c' };
  const { gaps } = conclude({ claims, gaps: [gap('no-spec', 'text')] }, { accept });
  expect(gaps).toMatchObject([{ accepted: 'mine' }]);
  expect(unusedAcceptances([], { accept })).toEqual(['no-property']);
});

it('accepts a gap of this repository only by name', () => {
  expect(config.gaps?.strict).toBe(true);
  expect(Object.keys(config.gaps?.accept ?? {}).filter((key) => !key.includes(':'))).toEqual([]);
});
