/** Presents the paths that the code alone can take as behaviours, for the HTML report and the explorer. */
import type { CodePath } from '../../results/replay/consequences.ts';
import type { Problem } from '../../results/problem.ts';
import type { BehaviourView } from '../views/reportPage.ts';
import { toStepViews } from '../views/stepView.ts';
import { codePathLines, historyLines, violationSummary } from './consequenceText.ts';
import { illegalHistorySummary } from '../../results/history/coverageText.ts';

export function consequenceViews({ detail, origin }: Problem): BehaviourView[] {
  const consequences = detail?.type === 'replay' ? detail.failure.consequences : undefined;
  if (consequences === undefined) return [];
  const { violations, history } = consequences;
  const views = [
    ...(history ? [pathView(history, illegalHistorySummary, historyLines(history))] : []),
    ...violations.map((each) => pathView(each, violationSummary(each), codePathLines(each, true))),
  ];
  return views.map((view) => ({ ...view, origin }));
}

function pathView(
  { initial, path, divergesAt }: CodePath,
  title: string,
  lines: string[],
): BehaviourView {
  const steps = [
    { state: initial },
    ...path.map(({ action, args, state }) => ({ action, args, state })),
  ];
  return {
    title,
    reason: [title, ...lines].join('\n'),
    hasSummaryInTitle: true,
    steps: toStepViews(steps).map((step, i) =>
      i + 1 === divergesAt ? { ...step, problem: 'The spec does not allow this step.' } : step,
    ),
    modelSteps: steps,
  };
}
