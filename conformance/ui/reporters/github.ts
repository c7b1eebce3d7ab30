/**
 * Formats an outcome for GitHub Actions: as workflow commands, which GitHub shows as annotations on
 * a change, and as Markdown for the job summary.
 *
 * Invariant: text from a spec, a history or an error can never end a workflow command, start
 * another, or break out of its place in the summary.
 */
import { isAbsolute, relative, resolve, sep } from 'node:path';
import { findGitRoot } from '../../base/io/findUpwards.ts';
import {
  establishedOf,
  establishedTitle,
  gapAdvice,
  gapSentence,
  type Concluded,
} from '../../report/text/conclusionText.ts';
import type { Outcome } from '../../report/outcomes/outcome.ts';
import { plainVerdict } from '../../results/verify/protocolChecks.ts';
import { verdictWordOf } from '../../report/text/outcomeText.ts';
import { withoutControlCharacters } from '../../report/text/terminalText.ts';
import { figureTitles, type Overview, type ProtocolView } from '../../report/views/reportPage.ts';
import { listedProblems, type ListedProblem } from '../../report/outcomes/listedProblems.ts';
import { problemTextWithAdvice } from '../../report/text/problemText.ts';
import { annotationsOf, type Annotation } from './annotations.ts';
import { isFailure, pageOf, shownCases, titleOf, type ShownCase } from './shownCases.ts';
import { baselineLines } from '../../report/text/baselineText.ts';

/** Returns one workflow command per line. GitHub shows one without a file on the job itself. */
export function githubAnnotations(outcome: Outcome, workspace?: Workspace): string {
  return withinLimit(annotationsOf(outcome))
    .map((annotation) => {
      const command = annotation.severity === 'note' ? 'notice' : annotation.severity;
      const text = escapeData(
        truncateAnnotation([annotation.summary, ...annotation.details].join('\n')),
      );
      return `::${command} ${annotationProperties(annotation, workspace)}::${text}\n`;
    })
    .join('');
}

/** GitHub shows this many annotations of each severity for a step, and silently drops the rest. */
const annotationsMax = 10;
const annotationLengthMax = 4_000;
const failuresInSummaryMax = 20;
/** The runner discards the whole summary if it exceeds 1 MiB. */
const detailsLengthMax = 20_000;
const bulletsMax = 100;
const bulletLengthMax = 1_000;
const namesInSummaryMax = 20;

function withinLimit(annotations: readonly Annotation[]): Annotation[] {
  return [...Map.groupBy(annotations, (each) => each.severity)].flatMap(([severity, alike]) => {
    if (alike.length <= annotationsMax) return alike;
    const shown = alike.slice(0, annotationsMax - 1);
    const summary = `${alike.length - shown.length} more ${severity}s`;
    const details = [`GitHub shows only ${annotationsMax}. --reporter editor lists them all.`];
    return [...shown, { severity, title: 'bisim', summary, details, place: {} }];
  });
}

function annotationProperties({ title, place }: Annotation, workspace?: Workspace): string {
  const { line, column, endLine = line, endColumn } = place;
  const file = place.file && workspace ? repositoryPath(place.file, workspace) : place.file;
  const location = file === undefined ? [] : [`file=${escapeProperty(file)}`];
  if (file !== undefined && line !== undefined) {
    location.push(`line=${line}`);
    // GitHub accepts columns only within one line.
    if (endLine !== line) location.push(`endLine=${endLine}`);
    else if (column !== undefined)
      location.push(`col=${column}`, `endColumn=${endColumn ?? column}`);
  }
  return [...location, `title=${escapeProperty(title)}`].join(',');
}

function truncateAnnotation(text: string): string {
  if (text.length <= annotationLengthMax) return text;
  return `${text.slice(0, annotationLengthMax)}\n… see the report for the full text`;
}

function escapeData(text: string): string {
  return withoutControlCharacters(
    text.replaceAll('%', '%25').replaceAll('\r', '%0D').replaceAll('\n', '%0A'),
  );
}

function escapeProperty(text: string): string {
  return escapeData(text).replaceAll(':', '%3A').replaceAll(',', '%2C');
}

/** Markdown for $GITHUB_STEP_SUMMARY. */
export function githubSummary(outcome: Outcome): string {
  const { report, exitCode, ending } = outcome;
  const { title, facts, overview } = pageOf(outcome);
  const cases = shownCases(outcome);
  const failed = cases.filter(isFailure);
  const groups = Map.groupBy(cases, (it) =>
    it.verdict === 'passed' ? 'ok' : plainVerdict(it.verdict),
  );
  const counts = [...groups].map(([word, { length }]) => `${length} ${word}`).join(', ');
  const verdict = [verdictWordOf(exitCode, outcome.isExplanation), ...(overview?.scope ?? [])].join(
    ', ',
  );
  const lines = [
    `### ${escapeMarkdown(title)}: ${escapeMarkdown(verdict)}`,
    ...(ending ? ['', escapeMarkdown(ending.summary.slice(0, bulletLengthMax))] : []),
    ...factTable([['Checks', counts], ...facts]),
    ...(overview ? overviewLines(overview) : []),
    ...listedProblems(outcome).flatMap(warningLines),
    ...failed.slice(0, failuresInSummaryMax).flatMap(failureLines),
  ];
  if (failed.length > failuresInSummaryMax)
    lines.push('', `… and ${failed.length - failuresInSummaryMax} more`);
  return `${[...lines, ...conclusionLines(report)].join('\n')}\n`;
}

function conclusionLines(report: Concluded): string[] {
  const established = establishedOf(report, namesInSummaryMax).map(
    (each) => `${establishedTitle(each)}: ${each.lines.join('; ')}`,
  );
  const gaps = (report.gaps ?? []).map(
    (gap) => `${gap.id}: ${gapSentence(gap)} (${gapAdvice(gap)})`,
  );
  return [
    ...bulletList('Established', established),
    ...bulletList('Gaps', gaps),
    ...bulletList('Baseline', baselineLines(report)),
  ];
}

function bulletList(title: string, items: readonly string[]): string[] {
  if (items.length === 0) return [];
  const listed = items
    .slice(0, bulletsMax)
    .map((text) => `- ${escapeMarkdown(text.slice(0, bulletLengthMax))}`);
  const more = items.length > bulletsMax ? [`- … and ${items.length - bulletsMax} more`] : [];
  return ['', `**${title}**`, '', ...listed, ...more];
}

const figureLabels = { ...figureTitles, models: 'Exhaustive models', sampled: 'Sampled' };

/** Says what the run covered and what it left out, as the first screen of the HTML report does. */
function overviewLines({ lead, protocols, notChecked }: Overview): string[] {
  const omissions = notChecked.map(
    ({ text, command }) => `Not checked: ${text}${command === undefined ? '' : ` Run ${command}`}`,
  );
  return [
    ...[lead, ...omissions].flatMap((text) => ['', escapeMarkdown(text)]),
    ...protocols.flatMap(protocolLines),
  ];
}

function protocolLines({ title, verdict, figures, facts, unchecked = '' }: ProtocolView): string[] {
  const rows = Object.entries(figureLabels).map(([key, label]) => {
    const texts = figures[key as keyof typeof figures].map(({ value, note = '' }) =>
      `${value} ${note}`.trim(),
    );
    return [label, texts.join(', ')] as const;
  });
  return [
    '',
    `**${escapeMarkdown(title)}**: ${escapeMarkdown(plainVerdict(verdict))}`,
    ...factTable([...rows, ['Not checked', unchecked], ...facts]),
  ];
}

function warningLines({ problem, reportCase }: ListedProblem): string[] {
  if (problem.severity !== 'warning') return [];
  const text = escapeMarkdown(problemTextWithAdvice(problem));
  return ['', `${escapeMarkdown(titleOf(reportCase))}: warning: ${text}`];
}

function factTable(facts: readonly (readonly [string, string])[]): string[] {
  const rows = facts
    .filter(([, value]) => value !== '')
    .map(([label, value]) => `| ${escapeMarkdown(label)} | ${escapeMarkdown(value)} |`);
  return rows.length === 0 ? [] : ['', '| | |', '| --- | --- |', ...rows];
}

function failureLines(reportCase: ShownCase): string[] {
  const { message, details } = reportCase;
  const body = details.slice(0, detailsLengthMax);
  const truncationNote =
    details.length > body.length ? ['(truncated: see the report for the full text)'] : [];
  const title = escapeMarkdown(titleOf(reportCase));
  const text = body === '' ? [] : ['', ...codeBlock(body)];
  return ['', `#### ${title}`, '', escapeMarkdown(message), ...text, ...truncationNote];
}

// Wraps text in a code fence that is longer than any run of backticks in it, so it cannot end
// early.
function codeBlock(text: string): string[] {
  const runs = text.match(/`+/g) ?? [];
  const fence = '`'.repeat(runs.reduce((longest, run) => Math.max(longest, run.length + 1), 3));
  return [fence, text, fence];
}

// Replaces each character that Markdown or HTML might interpret with a character reference.
function escapeMarkdown(text: string): string {
  return text.replace(/[^\p{L}\p{N} .,;/()%='-]/gu, (c) =>
    /\s/.test(c) ? ' ' : `&#${c.codePointAt(0)};`,
  );
}

interface Workspace {
  /** The directory that paths are relative to. */
  readonly cwd: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
}

/**
 * GitHub annotates a line only if its path is relative to the repository's root. A path outside the
 * repository is returned unchanged.
 */
function repositoryPath(file: string, { cwd, environment }: Workspace): string {
  const root = findGitRoot(cwd) ?? environment['GITHUB_WORKSPACE'];
  if (root === undefined || root === '') return file;
  const path = relative(root, resolve(cwd, file));
  const isInside = path !== '' && !path.startsWith('..') && !isAbsolute(path);
  return isInside ? path.split(sep).join('/') : file;
}
