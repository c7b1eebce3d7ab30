/** Shows a rejected trace: the state before the rejected event, and then that event with its recorded values. */
import type { RejectionDetail } from '../../results/problem.ts';
import { rejectionLines } from '../text/rejectionText.ts';
import type { BehaviourView, StepView } from './reportPage.ts';

export function rejectionView({
  trace,
  rejection,
  matched,
  modelSteps,
}: RejectionDetail): BehaviourView {
  const { event, lastMatched, state, differences, falseGuard } = rejection;
  // Events count from 1, after the initial state.
  const callOf = (recorded: typeof event, number: number): Omit<StepView, 'state' | 'changed'> => ({
    number,
    ...(recorded ? { action: recorded.actions.join(' then ') } : { label: 'Initial state' }),
    args: Object.entries(recorded?.args ?? {}).map(([key, value]) => ({ name: key, value })),
  });
  const before = state && event ? [{ ...callOf(lastMatched, matched), state, changed: [] }] : [];
  const recordedValues = Object.fromEntries(
    differences.map((each) => [each.variable, each.recorded]),
  );
  const rejectedStep = {
    ...callOf(event, event ? matched + 1 : 0),
    state: { ...state, ...recordedValues },
    changed: Object.keys(recordedValues),
    problem: 'The spec rejects the run here.',
  };
  const reason = rejectionLines(rejection).join('\n');
  return { title: trace, reason, falseGuard, steps: [...before, rejectedStep], modelSteps };
}
