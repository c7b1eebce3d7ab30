/** Tests that failures from the same bug are grouped into one cause. */
import { expect, it } from 'vitest';
import { groupByCause, causesFirst } from '../../../conformance/replay/causes.ts';

const failure = (kind: string, action: string, steps: number, summary = kind) => ({
  ...{ kind, action, summary },
  path: new Array<string>(steps).fill(''),
});

it('groups the forbidden and missing steps of an action, shortest first, and groups errors by message', () => {
  const [longPath, shortPath] = [failure('forbidden', 'Grant', 3), failure('missing', 'Grant', 1)];
  const other = failure('missing', 'Ask', 2);
  const errors = ['Ask', 'Grant'].map((action) => failure('threw', action, 1, 'no holder'));
  const all = [longPath, shortPath, other, ...errors];
  const causes = groupByCause(all);
  expect(causes.map(({ first }) => first)).toEqual([shortPath, other, errors[0]]);
  expect(causes.map(({ failures }) => failures.length)).toEqual([2, 1, 2]);
  expect(causesFirst(all)).toEqual([shortPath, other, errors[0], longPath, errors[1]]);
});
