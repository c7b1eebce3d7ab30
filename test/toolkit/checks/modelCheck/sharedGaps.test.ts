import { expect, it } from 'vitest';
import { gap } from '../../../../conformance/base/verdict/findings.ts';
import { gapsOfAllModels } from '../../../../conformance/checks/modelCheck/sharedGaps.ts';

const names = ['Small', 'Large'];
const shared = names.map((subject) => ({
  gap: gap('action-never-taken', 'Crash was never taken', { subject, name: 'Crash' }),
  key: 'Crash',
  models: 2,
  names,
}));

it.each(names)('a gap of all models can be accepted by the name %s', (subject) => {
  const accept = { [`action-never-taken:${subject}`]: 'crashes are switched off' };
  expect(gapsOfAllModels(shared, new Set(), { accept })).toMatchObject([{ subject }]);
});
