/**
 * Tests that replay failures from the same bug are grouped into one cause. A 'forbidden' step is
 * one that only the code can take, and a 'missing' step is one that only the model can take.
 */
import { expect, it } from 'vitest';
import { groupByCause, causesFirst } from '../../../../conformance/results/replay/causes.ts';

const failure = (kind: string, action: string, pathLength: number, message?: string) => ({
  kind,
  action,
  ...(message !== undefined && { error: { message } }),
  path: new Array<string>(pathLength).fill(''),
});

it('groups the forbidden and missing steps of an action, shortest first, and groups errors by message', () => {
  const [longPath, shortPath] = [failure('forbidden', 'Grant', 3), failure('missing', 'Grant', 1)];
  const otherActionFailure = failure('missing', 'Ask', 2);
  const errors = ['Ask', 'Grant'].map((action) => failure('threw', action, 1, 'no holder'));
  const failures = [longPath, shortPath, otherActionFailure, ...errors];
  const causes = groupByCause(failures);
  expect(causes.map(({ first }) => first)).toEqual([shortPath, otherActionFailure, errors[0]]);
  expect(causes.map(({ failures }) => failures.length)).toEqual([2, 1, 2]);
  expect(causesFirst(failures)).toEqual([
    shortPath,
    otherActionFailure,
    errors[0],
    longPath,
    errors[1],
  ]);
});

it('keeps exceptions with different messages apart', () => {
  const errors = ['no holder', 'no key'].map((message) => failure('threw', 'Ask', 1, message));
  expect(groupByCause(errors)).toHaveLength(2);
});
