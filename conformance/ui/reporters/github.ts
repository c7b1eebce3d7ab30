/**
 * Formats an outcome for GitHub Actions: as workflow commands, which GitHub shows as annotations on
 * a change, and as Markdown for the job summary.
 *
 * Invariant: text from a spec, a history or an error can never end a workflow command, start
 * another, or break out of its place in the summary.
 */
import { isAbsolute, relative, resolve, sep } from 'node:path';
import { detailLines, type Diagnostic, type Excerpt } from '../../base/errors/diagnostic.ts';
import { findGitRoot } from '../../base/io/gitRoot.ts';
import { preventsPass } from '../../base/verdict/conclude.ts';
import {
  establishedOf,
  establishedTitle,
  gapAdvice,
  gapSentence,
  type Concluded,
} from '../../report/text/conclusionText.ts';
import type { Outcome, ReportCase } from '../../report/outcomes/outcome.ts';
import { withoutControlCharacters } from '../../report/text/terminalText.ts';
import type { Overview, ProtocolView } from '../../report/views/reportPage.ts';

/** Returns one workflow command per line. GitHub shows a case without a file on the job itself. */
export function githubAnnotations(outcome: Outcome, workspace?: Workspace): string {
  const rebased = <Item extends Excerpt>(item: Item): Item =>
    item.file === undefined || workspace === undefined
      ? item
      : { ...item, file: repositoryPath(item.file, workspace) };
  const cases = outcome.cases.map((reportCase) => ({
    ...rebased(reportCase),
    diagnostics: (reportCase.diagnostics ?? []).map(rebased),
  }));
  const commands = cases.filter(isFailure).map(errorAnnotation);
  const skipped = cases.filter(({ verdict }) => verdict === 'skipped');
  if (skipped.length > 0) {
    const list = skipped
      .slice(0, skippedListedMax)
      .map(({ name, message }) => `${name}: ${message}`);
    const more =
      skipped.length > skippedListedMax ? [`and ${skipped.length - skippedListedMax} more`] : [];
    const text = [`${skipped.length} skipped`, ...list, ...more].join('\n');
    commands.push(`::notice title=bisim::${escapeData(text)}`);
  }
  const warnings = cases.flatMap((reportCase) => warningAnnotations(reportCase, rebased));
  commands.push(...gapAnnotations(outcome.report, rebased));
  commands.push(...warnings, ...cases.flatMap(diagnosticAnnotations));
  return commands.map((line) => `${line}\n`).join('');
}

/** Accepted gaps need no attention, so only the job summary lists them. */
function gapAnnotations(
  { gaps = [], strict = false }: Concluded,
  rebased: (place: Excerpt) => Excerpt,
): string[] {
  return gaps
    .filter(({ accepted }) => accepted === undefined)
    .map((gap) => {
      const { column, ...line } = gap.location ?? {};
      const place = rebased({ ...line, ...(column !== undefined && { column }) });
      const properties = annotationProperties({ group: 'gap', name: gap.id }, place);
      const text = truncateAnnotation(`${gapSentence(gap)}\n${gapAdvice(gap)}`);
      return `::${preventsPass(gap, strict) ? 'error' : 'warning'} ${properties}::${escapeData(text)}`;
    });
}

/** The diagnostic that locates the failure of a case, and so needs no annotation of its own. */
function failureDiagnostic(reportCase: ReportCase): Diagnostic | undefined {
  if (!isFailure(reportCase)) return undefined;
  return reportCase.diagnostics?.find(
    ({ severity, file }) => severity === 'error' && file !== undefined,
  );
}

function diagnosticAnnotations(reportCase: ReportCase): string[] {
  const failure = failureDiagnostic(reportCase);
  const others = (reportCase.diagnostics ?? []).filter(
    (each) => each !== failure && each.file !== undefined,
  );
  return others.map((diagnostic) => {
    const { severity, message, fix } = diagnostic;
    const lines = [message, ...detailLines(diagnostic), ...(fix ? [`next: ${fix}`] : [])];
    const command = severity === 'note' ? 'notice' : severity;
    const properties = annotationProperties(reportCase, diagnostic);
    return `::${command} ${properties}::${escapeData(truncateAnnotation(lines.join('\n')))}`;
  });
}

/** Reports and recorded graphs store warnings as text. One about a place in a spec starts with it. */
function warningAnnotations(
  reportCase: ReportCase,
  rebased: (place: Excerpt) => Excerpt,
): string[] {
  return (reportCase.warnings ?? []).map((text) => {
    const [, file, line, column] = /^(.+?\.tla):(\d+):(\d+): /.exec(text) ?? [];
    const place = file ? rebased({ file, line: Number(line), column: Number(column) }) : reportCase;
    return `::warning ${annotationProperties(reportCase, place)}::${escapeData(truncateAnnotation(text))}`;
  });
}

const skippedListedMax = 10;
const annotationLengthMax = 4_000;
const failuresInSummaryMax = 20;
/** The runner discards the whole summary if it exceeds 1 MiB. */
const detailsLengthMax = 20_000;
const bulletsMax = 100;
const bulletLengthMax = 1_000;
const namesInSummaryMax = 20;

function isFailure({ verdict }: ReportCase): boolean {
  return verdict === 'failed' || verdict === 'error';
}

function errorAnnotation(reportCase: ReportCase): string {
  const text = truncateAnnotation(withDetails(reportCase.message ?? '', reportCase.details));
  const properties = annotationProperties(reportCase, failureDiagnostic(reportCase));
  return `::error ${properties}::${escapeData(text || titleOf(reportCase))}`;
}

type Titled = Pick<ReportCase, 'group' | 'name' | 'file' | 'line'>;

const titleOf = ({ group, name }: Titled): string => (group === name ? name : `${group}: ${name}`);

function annotationProperties(reportCase: Titled, place: Excerpt = reportCase): string {
  const { file, line, column, endLine = line, endColumn } = place;
  const location = file === undefined ? [] : [`file=${escapeProperty(file)}`];
  if (file !== undefined && line !== undefined) {
    location.push(`line=${line}`);
    // GitHub accepts columns only within one line.
    if (endLine !== line) location.push(`endLine=${endLine}`);
    else if (column !== undefined)
      location.push(`col=${column}`, `endColumn=${endColumn ?? column}`);
  }
  return [...location, `title=${escapeProperty(titleOf(reportCase))}`].join(',');
}

/**
 * Joins message and details. Details usually start with the message, which is then not repeated.
 */
function withDetails(message: string, details = ''): string {
  if (details.split('\n', 1)[0]!.endsWith(`error: ${message}`) || details.startsWith(message))
    return details;
  return [message, details].filter((part) => part !== '').join('\n');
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
export function githubSummary({ report, cases, page }: Outcome): string {
  const count = (wanted: ReportCase['verdict']): number =>
    cases.filter(({ verdict }) => verdict === wanted).length;
  const failed = cases.filter(isFailure);
  const command = report.schema.split('.')[1] ?? '';
  const verdict = [report.verdict, ...(page?.overview?.scope ?? [])].join(', ');
  const lines = [
    `### ${escapeMarkdown(page?.title ?? `bisim ${command}`)}: ${escapeMarkdown(verdict)}`,
    '',
    `${count('passed')} passed, ${failed.length} failed, ${count('skipped')} skipped`,
    ...factTable(page?.facts ?? []),
    ...(page?.overview ? overviewLines(page.overview) : []),
    ...cases.flatMap(warningLines),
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
  return [...bulletList('Established', established), ...bulletList('Gaps', gaps)];
}

function bulletList(title: string, items: readonly string[]): string[] {
  if (items.length === 0) return [];
  const listed = items
    .slice(0, bulletsMax)
    .map((text) => `- ${escapeMarkdown(text.slice(0, bulletLengthMax))}`);
  const more = items.length > bulletsMax ? [`- … and ${items.length - bulletsMax} more`] : [];
  return ['', `**${title}**`, '', ...listed, ...more];
}

const figureLabels: Readonly<Record<keyof ProtocolView['figures'], string>> = {
  models: 'Models searched exhaustively',
  states: 'States',
  checkers: 'Safety checked by',
  replayed: 'Edges replayed',
  schedules: 'Schedules',
  proofs: 'Proofs',
  sampled: 'Sampled',
  mutants: 'Mutants killed',
};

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

function protocolLines({ title, verdict, figures, facts }: ProtocolView): string[] {
  const rows = Object.entries(figureLabels).flatMap(([key, label]) => {
    const texts = figures[key as keyof typeof figures].map(({ value, note = '' }) =>
      `${value} ${note}`.trim(),
    );
    return texts.length === 0 ? [] : [[label, texts.join(', ')] as const];
  });
  return [
    '',
    `**${escapeMarkdown(title)}**: ${escapeMarkdown(verdict)}`,
    ...factTable([...rows, ...facts]),
  ];
}

function warningLines(reportCase: ReportCase): string[] {
  return (reportCase.warnings ?? []).flatMap((text) => [
    '',
    `${escapeMarkdown(titleOf(reportCase))}: warning: ${escapeMarkdown(text)}`,
  ]);
}

function factTable(facts: readonly (readonly [string, string])[]): string[] {
  if (facts.length === 0) return [];
  const rows = facts.map(
    ([label, value]) => `| ${escapeMarkdown(label)} | ${escapeMarkdown(value)} |`,
  );
  return ['', '| | |', '| --- | --- |', ...rows];
}

function failureLines(reportCase: ReportCase): string[] {
  const { message = '', details = '' } = reportCase;
  const body = details.slice(0, detailsLengthMax);
  const truncationNote =
    details.length > body.length ? ['(truncated: see the report for the full text)'] : [];
  const title = escapeMarkdown(titleOf(reportCase));
  const text = body === '' ? [] : codeBlock(body);
  return [
    '',
    `#### ${title}`,
    '',
    escapeMarkdown(message),
    ...(text.length ? ['', ...text] : []),
    ...truncationNote,
  ];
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
