/** Lists the problems of an outcome with their places, for GitHub, editors and the HTML report. */
import { relative } from 'node:path';
import { detailLines, type Diagnostic, type Excerpt } from '../../base/errors/diagnostic.ts';
import { preventsPass } from '../../base/verdict/conclude.ts';
import { exitCodes } from '../../base/verdict/exitCodes.ts';
import type { Outcome, ReportCase } from '../../report/outcomes/outcome.ts';
import { gapAdvice, gapSentence, type Concluded } from '../../report/text/conclusionText.ts';
import {
  listedProblems,
  needsAttention,
  ownProblems,
  placesOf,
  type ListedProblem,
} from '../../report/outcomes/listedProblems.ts';
import { caseText } from '../../report/text/caseText.ts';
import { adviceLines, problemParts } from '../../report/text/problemText.ts';
import { isError } from '../../results/problem.ts';

export interface Annotation {
  readonly severity: Diagnostic['severity'];
  readonly title: string;
  /** Its first line is a summary. */
  readonly text: string;
  /** Its `file` is relative to the working directory, or absent for a problem of the whole run. */
  readonly place: Excerpt;
}

const skippedListedMax = 10;

export type ShownCase = Omit<ReportCase, 'verdict'> & {
  verdict: ReportCase['verdict'] | 'unknown';
};

/** Cases have JUnit's verdicts, in which an inconclusive or a blocked check is an error too. */
export function shownCases({ cases, exitCode }: Outcome): ShownCase[] {
  const error = exitCode === exitCodes.inconclusive ? 'unknown' : 'error';
  const described = cases.map((each) => {
    const { message, details } = caseText(each);
    return { ...each, ...(message && { message }), ...(details && { details }) };
  });
  return described.map(({ verdict, warnings = [], ...each }) => ({
    ...each,
    verdict: verdict !== 'error' ? verdict : each.isBlocked ? 'skipped' : error,
    warnings: warnings.filter((text) => text !== each.constraintNote),
  }));
}

export const pageOf = ({ page, report }: Outcome): NonNullable<Outcome['page']> =>
  page ?? { title: `bisim ${report.schema.split('.')[1]}`, facts: [] };

export function annotationsOf(outcome: Outcome): Annotation[] {
  const cases = shownCases(outcome);
  const listed = listedProblems(outcome).filter(needsAttention);
  const unconverted = cases.filter((_, i) => !ownProblems(outcome.cases[i]!).some(isError));
  return [
    ...listed.filter(({ problem }) => isError(problem)).map(problemAnnotation),
    ...unconverted.filter(isFailure).map(failureAnnotation),
    ...skippedAnnotations(cases),
    ...gapAnnotations(outcome.report),
    ...listed.filter(({ problem }) => !isError(problem)).map(problemAnnotation),
    ...cases.flatMap(warningAnnotations),
    ...cases.flatMap(diagnosticAnnotations),
  ];
}

function problemAnnotation(listed: ListedProblem): Annotation {
  const { problem, reportCase } = listed;
  const lines = [problem.summary, ...problemParts(problem).body, ...adviceLines(problem)];
  const [place = {}] = placesOf(listed);
  return { severity: problem.severity, title: titleOf(reportCase), text: lines.join('\n'), place };
}

export function isFailure({ verdict }: ShownCase): boolean {
  return verdict !== 'passed' && verdict !== 'skipped';
}

export const titleOf = ({ group, name }: ShownCase): string =>
  group === name ? name : `${group}: ${name}`;

/** The diagnostic that locates the failure of a case, and so needs no annotation of its own. */
function failureDiagnostic(reportCase: ShownCase): Diagnostic | undefined {
  if (!isFailure(reportCase)) return undefined;
  return reportCase.diagnostics?.find(
    ({ severity, file }) => severity === 'error' && file !== undefined,
  );
}

function failureAnnotation(reportCase: ShownCase): Annotation {
  const title = titleOf(reportCase);
  const text = withDetails(reportCase.message ?? '', reportCase.details) || title;
  // A failed replay has no line of its own, but cites and quotes the spec below its summary.
  const cited = reportCase.line ? null : /^.*\n(.*)\n +\d+ \| /.exec(reportCase.details ?? '');
  const place = failureDiagnostic(reportCase) ?? placeIn(cited?.[1]) ?? quotedFrame(text);
  return { severity: 'error', title, text, place: place ?? reportCase };
}

/** The place of an exception, whose stack frame is followed by its source line. */
function quotedFrame(text: string): Excerpt | undefined {
  const frame = /^ *(?:at|thrown by) (?:async |.{1,200}? \()??(\/.*):(\d+)\)?\n +\2 \| /m;
  const [, file, line] = frame.exec(text) ?? [];
  return file ? { file: relative('.', file), line: Number(line), column: 1 } : undefined;
}

/** Details usually start with the message, which is then not repeated. */
function withDetails(message: string, details = ''): string {
  if (details.split('\n', 1)[0]!.endsWith(`error: ${message}`) || details.startsWith(message))
    return details;
  return [message, details].filter((part) => part !== '').join('\n');
}

function skippedAnnotations(cases: readonly ShownCase[]): Annotation[] {
  const skipped = cases.filter(({ verdict }) => verdict === 'skipped');
  if (skipped.length === 0) return [];
  const list = skipped.slice(0, skippedListedMax).map(({ name, message }) => `${name}: ${message}`);
  const more = skipped.length > list.length ? [`and ${skipped.length - list.length} more`] : [];
  const text = [`${skipped.length} skipped`, ...list, ...more].join('\n');
  return [{ severity: 'note', title: 'bisim', text, place: {} }];
}

/** Accepted gaps need no attention, so they get no annotation. */
function gapAnnotations({ gaps = [], strict = false }: Concluded): Annotation[] {
  return gaps
    .filter(({ accepted }) => accepted === undefined)
    .map((gap) => ({
      severity: preventsPass(gap, strict) ? 'error' : 'warning',
      title: `${gap.isNote ? 'note' : 'gap'}: ${gap.id}`,
      text: `${gapSentence(gap)}\n${gapAdvice(gap)}`,
      place: gap.location ?? {},
    }));
}

/** Reports store warnings and failures as text. A line about a place in a spec starts with it. */
function placeIn(text = ''): Excerpt | undefined {
  const [, file, line, column] = /^(\S.*?\.tla):(\d+):(\d+): /.exec(text) ?? [];
  return file ? { file, line: Number(line), column: Number(column) } : undefined;
}

function warningAnnotations(reportCase: ShownCase): Annotation[] {
  const base = { severity: 'warning', title: titleOf(reportCase) } as const;
  const { warnings = [] } = reportCase;
  return warnings.map((text) => ({ ...base, text, place: placeIn(text) ?? reportCase }));
}

function diagnosticAnnotations(reportCase: ShownCase): Annotation[] {
  const failure = failureDiagnostic(reportCase);
  return (reportCase.diagnostics ?? [])
    .filter((each) => each !== failure && each.file !== undefined)
    .map((diagnostic) => {
      const { severity, message, fix } = diagnostic;
      const lines = [message, ...detailLines(diagnostic), ...(fix ? [`next: ${fix}`] : [])];
      return { severity, title: titleOf(reportCase), text: lines.join('\n'), place: diagnostic };
    });
}
