import { expect, it } from 'vitest';
import { entriesOf } from '../../../conformance/base/verdict/baseline.ts';
import { gap } from '../../../conformance/base/verdict/findings.ts';
import { gapsText } from '../../../conformance/report/text/conclusionText.ts';

it.each([
  ['fast', 'bisim verify'],
  ['long', 'bisim verify --tier long'],
] as const)('a run of the tier %s advises changing the baseline with %s', (tier, command) => {
  const gaps = [gap('false-premise', 'new')];
  const stale = entriesOf([gap('tautology', 'old')]);
  const baseline = { file: 'bisim.baseline.json', entries: 1, carried: 0, stale };
  const text = gapsText({ schema: 'bisim.verify.1', strict: true, tier, gaps, baseline });
  expect(text).toContain(`${command} --baseline`);
  expect(text).toContain(`${command} --prune-baseline`);
});
