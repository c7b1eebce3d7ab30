/**
 * Words the failures of `bisim verify`. One bug usually fails several models, each on many paths, so
 * the terminal shows one counterexample, and a line for each other violated action or property.
 */
import { groupedBy } from '../../base/collections/groupBy.ts';
import { listOf } from '../../base/text/quantities.ts';
import { isError, quoting, type Problem } from '../../results/problem.ts';
import type { FailedCase } from '../outcomes/failuresByCause.ts';
import type { Ending, ReportCase } from '../outcomes/outcome.ts';
import { adviceLines, problemParts, problemText } from './problemText.ts';

export interface Failures {
  /** All cases, starting with those of `causes`. */
  readonly cases: readonly ReportCase[];
  readonly causes: readonly (readonly FailedCase[])[];
}

/** A failure with more lines is shown in full only if it is the first such. */
const briefLinesMax = 12;
/** A check's further problems are shown in full only if they are this short. */
const remarkLinesMax = 2;
const namesMax = 5;

const named = ({ subject }: Problem, text: string): string =>
  subject === undefined ? text : `${subject}: ${text}`;

const lineCount = (problem: Problem): number => problemText(problem).split('\n').length;

const failuresOf = ({ problems = [] }: ReportCase): Problem[] =>
  problems.filter((each) => isError(each) || each.kind === 'similar-failures');

/** The heading of an error in the input also says where it is. */
function headline({ error, violated }: FailedCase): string {
  const text = violated.length > 0 ? error.summary : problemParts(error).heading;
  return named(error, quoting(text).summary);
}

/** The ending has the advice for the first failure. */
function fullText(problem: Problem, hasAdvice: boolean): string {
  const advice = hasAdvice ? adviceLines({ next: problem.next }) : [];
  return [named(problem, problemText(problem)), ...advice].join('\n');
}

/** The first problem and the short remarks of one check. */
const shownOf = ({ reportCase }: FailedCase): Problem[] =>
  failuresOf(reportCase).filter((each, i) => i === 0 || lineCount(each) <= remarkLinesMax);

/** Many paths may fail at one action, and many histories in the same way. */
function faultOf({ kind, summary, detail }: Problem): unknown {
  if (detail?.type === 'replay') return [kind, detail.failure.action];
  return kind === 'history' || kind === 'harness' ? kind : summary;
}

function caseLines(failure: FailedCase, isFirst: boolean): string[] {
  const shown = shownOf(failure);
  const omitted = groupedBy(failuresOf(failure.reportCase), faultOf).filter(
    (group) => !group.some((each) => shown.includes(each)),
  );
  return [
    ...shown.map((each, index) => fullText(each, !isFirst && index === 0)),
    ...omitted.map(([each]) => `Also: ${each!.summary}`),
  ];
}

/** Empty if nothing failed. */
export function failuresText({ cases, causes }: Failures, verbose: boolean): string {
  const all = cases.flatMap(failuresOf);
  if (verbose) return all.map((each, index) => fullText(each, index > 0)).join('\n\n');
  const leads = causes.map(([lead]) => lead!);
  const abridged = leads.filter(({ error }) => lineCount(error) > briefLinesMax).slice(1);
  const texts = leads.map((lead, index) => {
    const lines = abridged.includes(lead) ? [headline(lead)] : caseLines(lead, index === 0);
    const names = causes[index]!.slice(1).map(
      ({ error, reportCase }) => error.subject ?? reportCase.name,
    );
    if (names.length > 0) lines.push(`Likewise: ${listOf(names, namesMax)}`);
    return lines.join('\n');
  });
  const shown = leads.filter((lead) => !abridged.includes(lead)).flatMap(shownOf);
  if (shown.length < all.length)
    texts.push('--verbose shows every failure in full, and any mutants that could not be judged.');
  return texts.join('\n\n');
}

/** Undefined if nothing failed. The gaps of an inconclusive run already say what to do. */
export function failuresEnding({ causes }: Failures, isInconclusive: boolean): Ending | undefined {
  const [first, ...others] = causes.flat();
  if (first === undefined) return undefined;
  const { next = [], repeat } = first.error;
  const more = others.length === 0 ? '' : `; ${others.length} more did not pass`;
  return {
    // Counts and the exit code follow, so the closing punctuation is removed.
    summary: headline(first).replace(/[.:]$/, '') + more,
    next: next.length > 0 || isInconclusive ? next : 'Correct the first failure above.',
    repeat,
  };
}
