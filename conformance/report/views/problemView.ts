/** Turns a problem into the steps that the HTML report and the explorer show. */
import type { Problem } from '../../results/problem.ts';
import { toBehaviourView } from './behaviourView.ts';
import type { BehaviourView } from './reportPage.ts';
import { clusterView } from './clusterView.ts';
import { toCounterexampleView } from '../text/proofText.ts';
import { failureView } from '../replay/failureView.ts';
import { rejectionView } from './rejectionView.ts';

/** Undefined if the problem has no steps to show. */
export function counterexampleOf(problem: Problem): BehaviourView | undefined {
  const { places, next, repeat, origin } = problem;
  const view = viewOf(problem);
  return view && { ...view, places, next, origin, ...(repeat !== undefined && { repeat }) };
}

function viewOf({ detail }: Problem): BehaviourView | undefined {
  switch (detail?.type) {
    case 'search':
      return detail.failure.trace?.length ? toBehaviourView(detail.failure, detail) : undefined;
    case 'rejection':
      return rejectionView(detail);
    case 'cluster':
      return clusterView(detail.report, detail.failure);
    case 'obligation': {
      const { counterexample } = detail.obligation;
      return counterexample?.confirmed ? toCounterexampleView(counterexample) : undefined;
    }
    case 'replay':
      return failureView(detail.failure);
    default:
      return undefined;
  }
}
