/** Lists the problems and gaps of an outcome, each at one place, for GitHub and editors. */
import type { Excerpt, Severity } from '../../base/errors/diagnostic.ts';
import { preventsPass } from '../../base/verdict/conclude.ts';
import type { Gap } from '../../base/verdict/findings.ts';
import {
  listedProblems,
  placesOf,
  type ListedProblem,
} from '../../report/outcomes/listedProblems.ts';
import type { Outcome } from '../../report/outcomes/outcome.ts';
import { gapAdvice, gapSentence } from '../../report/text/conclusionText.ts';
import { adviceLines, problemParts } from '../../report/text/problemText.ts';
import { isError } from '../../results/problem.ts';
import { shownCases, titleOf } from './shownCases.ts';

export interface Annotation {
  readonly severity: Severity;
  readonly title: string;
  readonly summary: string;
  readonly details: readonly string[];
  /** Its `file` is relative to the working directory, or absent for a problem of the whole run. */
  readonly place: Excerpt;
}

const skippedListedMax = 10;

export function annotationsOf(outcome: Outcome): Annotation[] {
  const { gaps = [], strict = false } = outcome.report;
  const listed = listedProblems(outcome).filter(needsAttention);
  return [
    ...listed.filter(({ problem }) => isError(problem)).map(problemAnnotation),
    ...skippedAnnotations(outcome),
    ...gaps.flatMap((gap) => gapAnnotations(gap, strict)),
    ...listed.filter(({ problem }) => !isError(problem)).map(problemAnnotation),
  ];
}

/** A note that concerns no line, such as that on a deliberate bound, asks nothing of the user. */
function needsAttention({ problem }: ListedProblem): boolean {
  return problem.severity !== 'note' || problem.places.some(({ line }) => line !== undefined);
}

function problemAnnotation(listed: ListedProblem): Annotation {
  const { problem, reportCase } = listed;
  return {
    severity: problem.severity,
    title: titleOf(reportCase),
    summary: problem.summary,
    details: [...problemParts(problem).body, ...adviceLines(problem)],
    place: placesOf(listed)[0] ?? {},
  };
}

function skippedAnnotations(outcome: Outcome): Annotation[] {
  const skipped = shownCases(outcome).filter(({ verdict }) => verdict === 'skipped');
  if (skipped.length === 0) return [];
  const details = skipped
    .slice(0, skippedListedMax)
    .map(({ name, message }) => `${name}: ${message}`);
  if (skipped.length > details.length) details.push(`and ${skipped.length - details.length} more`);
  const summary = `${skipped.length} skipped`;
  return [{ severity: 'note', title: 'bisim', summary, details, place: {} }];
}

/** Accepted gaps need no attention, so they get no annotation. */
function gapAnnotations(gap: Gap, strict: boolean): Annotation[] {
  if (gap.accepted !== undefined) return [];
  const [heading = '', ...body] = gapSentence(gap).split('\n');
  const whole: Annotation = {
    severity: preventsPass(gap, strict) ? 'error' : 'warning',
    title: `${gap.isNote ? 'note' : 'gap'}: ${gap.id}`,
    summary: gap.summary ?? heading,
    details: [...body, gapAdvice(gap)],
    place: gap.location ?? {},
  };
  if (!gap.locations?.length) return [whole];
  return gap.locations.map(({ text = whole.summary, ...place }) => ({
    ...whole,
    summary: text,
    details: [gapAdvice(gap)],
    place,
  }));
}
