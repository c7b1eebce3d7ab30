/** Converts the failure of a cluster to a behaviour, for the HTML report and the explorer. */
import type { FuzzFailure, FuzzReport } from '../../results/schemas/fuzzReport.ts';
import type { StepText } from '../../tla/value/stepText.ts';
import { entryTables } from './entryTables.ts';
import type { BehaviourView, StepView } from './reportPage.ts';
import { toStepViews } from './stepView.ts';

const stepsShownMax = 500;

export function clusterView(report: FuzzReport, failure: FuzzFailure): BehaviourView {
  const { summary, details = [], notes, schedule, falseConjunct } = failure;
  return {
    title: `${report.cluster}: ${summary}`,
    hasSummaryInTitle: true,
    reason: [summary, details, notes].flat().join('\n'),
    ...(falseConjunct && { falseConjunct }),
    entryTables: entryTables(failure),
    steps: numberedSteps(stepsOf(failure)),
    schedule,
    fuzzReport: report,
  };
}

function numberedSteps(steps: ReadonlyMap<number, StepText>): StepView[] {
  const numbers = [...steps.keys()];
  return toStepViews([...steps.values()]).map((step, i) => ({ ...step, number: numbers[i]! }));
}

/** One step for the start and for each event, by its number, with a variable for each node's view. */
function stepsOf({ schedule: { lanes, events } }: FuzzFailure): Map<number, StepText> {
  const steps = new Map<number, StepText>();
  let state = Object.fromEntries(lanes.map(({ label }) => [label, 'None']));
  for (const { step, lane, shared, text, view } of events) {
    if (step > stepsShownMax) break;
    const { label } = lanes[lane]!;
    if (view !== undefined) state = { ...state, [label]: tlaText(view) };
    const actor = shared === true ? '' : `${label}: `;
    const action = steps.get(step)?.action ?? `${actor}${text}`;
    steps.set(step, { ...(step > 0 && { action }), args: [], state });
  }
  return steps;
}

/** The trace viewer compares TLA+ values. A fraction has no equivalent, and becomes a string. */
function tlaText(json: unknown): string {
  if (json === null) return 'None';
  if (typeof json === 'boolean') return json ? 'TRUE' : 'FALSE';
  if (typeof json === 'number') return Number.isSafeInteger(json) ? `${json}` : `"${json}"`;
  if (typeof json !== 'object') return JSON.stringify(json).replaceAll(/\\(.)/g, keepEscape);
  if (Array.isArray(json)) return `<<${json.map(tlaText).join(', ')}>>`;
  const entries = Object.entries(json);
  if (entries.length === 0) return '<<>>';
  return entries.every(([key]) => /^[a-z]\w*$/.test(key))
    ? `[${entries.map(([key, value]) => `${key} |-> ${tlaText(value)}`).join(', ')}]`
    : `(${entries.map(([key, value]) => `${tlaText(key)} :> ${tlaText(value)}`).join(' @@ ')})`;
}

/** TLA+ lacks JSON's escapes `\b` and `\u`, so they are shown literally. */
const keepEscape = (escape: string, letter: string): string =>
  'bu'.includes(letter) ? `\\${escape}` : escape;
