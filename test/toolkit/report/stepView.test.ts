import { expect, it } from 'vitest';
import { toStepViews } from '../../../conformance/report/views/stepView.ts';

it.each([
  ['<<[id |-> 1], [id |-> 2]>>', '<<[id |-> 2]>>', [['q[1]', '[id |-> 1]', undefined]]],
  ['[a |-> <<1, 2, 3>>]', '[a |-> <<1, 3>>]', [['q.a[2]', '2', undefined]]],
  ['<<1, 2>>', '<<0, 1, 2>>', [['q[1]', undefined, '0']]],
  [
    '<<1, 2>>',
    '<<3>>',
    [
      ['q[1]', '1', '3'],
      ['q[2]', '2', undefined],
    ],
  ],
])('shows the step from %s to %s without the elements that only move', (from, to, changes) => {
  const [, step] = toStepViews([{ state: { q: from } }, { state: { q: to } }]);
  expect(step!.changes!.map(({ at, before, after }) => [at, before, after])).toEqual(changes);
});

it('attributes a step without arguments to the only process at its label', () => {
  const state = { pc: '[client |-> "ask", server |-> "serve", a |-> "idle", b |-> "idle"]' };
  const steps = ['serve', 'ask', 'idle'].map((action) => ({ action, state }));
  const processes = toStepViews([{ state }, ...steps]).map(({ process }) => process);
  expect(processes).toEqual([undefined, '"server"', '"client"', undefined]);
});
