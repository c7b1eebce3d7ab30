/** Converts the report on a cluster to the cases and the page that the reporters consume. */
import type { StepText } from '../../tla/value/stepText.ts';
import { formatSeconds } from '../../base/text/quantities.ts';
import { concludeAgain } from '../../base/verdict/conclude.ts';
import {
  eventsText,
  fuzzEnding,
  fuzzProblems,
  fuzzSummary,
  fuzzText,
  fuzzWork,
} from '../text/fuzzText.ts';
import type { Outcome, ReportCase } from './outcome.ts';
import type { BehaviourView, ReportPage, StepView } from '../views/reportPage.ts';
import type { FuzzFailure, FuzzReport } from '../../results/schemas/fuzzReport.ts';
import { entryTables } from '../views/entryTables.ts';
import { toStepViews } from '../views/stepView.ts';

const caseVerdicts = { ok: 'passed', violation: 'failed', unknown: 'error' } as const;
const stepsShownMax = 500;

export function fuzzOutcome(report: FuzzReport, isInterrupted = false, verbose = false): Outcome {
  const { cluster, seconds, claims = [], gaps = [], strict } = report;
  const page: ReportPage = {
    title: `bisim fuzz: ${cluster}`,
    facts: [
      ['Search (not exhaustive)', fuzzWork(report)],
      ['Events', eventsText(report) || 'none'],
      ['Seconds', formatSeconds(seconds)],
    ],
    counterexamples: fuzzCounterexamples(report),
  };
  const cases = [fuzzCase(report)];
  const { exitCode } = concludeAgain({ claims, gaps, isInterrupted }, strict);
  const text = fuzzText(report, verbose);
  return { exitCode, report, text, ending: fuzzEnding(report), cases, page };
}

export function fuzzCase(report: FuzzReport, name = report.cluster): ReportCase {
  const { verdict, failure, reason, seconds, shard } = report;
  return {
    group: 'fuzz',
    name: shard === null ? name : `${name} ${shard}`,
    verdict: caseVerdicts[verdict],
    message: failure?.summary ?? reason ?? fuzzSummary(report),
    details: [...fuzzProblems(report), fuzzSummary(report)].join('\n'),
    seconds,
  };
}

export function fuzzCounterexamples(report: FuzzReport): BehaviourView[] {
  const { cluster, failure } = report;
  if (failure === undefined) return [];
  const { summary, details = [], notes, schedule, repeat, falseConjunct } = failure;
  return [
    {
      title: `${cluster}: ${summary}`,
      reason: [summary, details, notes].flat().join('\n'),
      ...(falseConjunct && { falseConjunct }),
      entryTables: entryTables(failure),
      steps: numberedSteps(stepsOf(failure)),
      schedule,
      fuzzReport: report,
      ...(repeat !== undefined && { repeat }),
    },
  ];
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
