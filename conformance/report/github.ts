/**
 * Formats an outcome for GitHub Actions: as workflow commands, which GitHub shows as annotations on
 * a change, and as Markdown for the job summary.
 *
 * Invariant: text from a spec, a history or an error can never end a workflow command, start
 * another, or break out of its place in the summary.
 */
import { existsSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import type { Outcome, ReportCase } from './outcome.ts';

/** Returns one workflow command per line. GitHub shows a case without a file on the job itself. */
export function githubAnnotations(outcome: Outcome, workspace?: Workspace): string {
  const cases = outcome.cases.map((one) => {
    const { file } = one;
    const isMoved = file !== undefined && workspace !== undefined;
    return isMoved ? { ...one, file: repositoryPath(file, workspace) } : one;
  });
  const failed = cases.filter(isFailure).map(annotation);
  const skipped = cases.filter(({ verdict }) => verdict === 'skipped');
  if (skipped.length > 0) {
    const list = skipped.slice(0, skippedMax).map(({ name, message }) => `${name}: ${message}`);
    const more = skipped.length > skippedMax ? [`and ${skipped.length - skippedMax} more`] : [];
    const text = [`${skipped.length} skipped`, ...list, ...more].join('\n');
    failed.push(`::notice title=bisim::${data(text)}`);
  }
  return [...failed, ...cases.flatMap(warnings)].map((line) => `${line}\n`).join('');
}

function warnings(one: ReportCase): string[] {
  return (one.warnings ?? []).map((text) => {
    return `::warning ${placeAndTitle(one)}::${data(shortened(text))}`;
  });
}

const skippedMax = 10;
const annotationMax = 4_000;
const detailsMax = 20;
/** The runner discards the whole summary if it exceeds 1 MiB. */
const detailsLengthMax = 20_000;

function isFailure({ verdict }: ReportCase): boolean {
  return verdict === 'failed' || verdict === 'error';
}

function annotation(one: ReportCase): string {
  const text = shortened(withDetails(one.message ?? '', one.details));
  return `::error ${placeAndTitle(one)}::${data(text || titleOf(one))}`;
}

const titleOf = ({ group, name }: ReportCase): string =>
  group === name ? name : `${group}: ${name}`;

function placeAndTitle(one: ReportCase): string {
  const { file, line } = one;
  const place = file === undefined ? [] : [`file=${property(file)}`];
  if (file !== undefined && line !== undefined) place.push(`line=${line}`);
  return [...place, `title=${property(titleOf(one))}`].join(',');
}

/**
 * Joins message and details. Details usually start with the message, which is then not repeated.
 */
function withDetails(message: string, details = ''): string {
  if (details.startsWith(message)) return details;
  return [message, details].filter((part) => part !== '').join('\n');
}

function shortened(text: string): string {
  if (text.length <= annotationMax) return text;
  return `${text.slice(0, annotationMax)}\n… see the report for the full text`;
}

function data(text: string): string {
  return text.replaceAll('%', '%25').replaceAll('\r', '%0D').replaceAll('\n', '%0A');
}

function property(text: string): string {
  return data(text).replaceAll(':', '%3A').replaceAll(',', '%2C');
}

/** Markdown for $GITHUB_STEP_SUMMARY. */
export function githubSummary({ report, cases, page }: Outcome): string {
  const count = (wanted: ReportCase['verdict']): number =>
    cases.filter(({ verdict }) => verdict === wanted).length;
  const failed = cases.filter(isFailure);
  const verb = report.schema.split('.')[1] ?? '';
  const lines = [
    `### ${plain(page?.title ?? `bisim ${verb}`)}: ${plain(report.verdict)}`,
    '',
    `${count('passed')} passed, ${failed.length} failed, ${count('skipped')} skipped`,
    ...factTable(page?.facts ?? []),
    ...cases.flatMap(warningLines),
    ...failed.slice(0, detailsMax).flatMap(failureLines),
  ];
  if (failed.length > detailsMax) lines.push('', `… and ${failed.length - detailsMax} more`);
  return `${lines.join('\n')}\n`;
}

function warningLines(one: ReportCase): string[] {
  return (one.warnings ?? []).flatMap((text) => [
    '',
    `${plain(titleOf(one))}: warning: ${plain(text)}`,
  ]);
}

function factTable(facts: readonly (readonly [string, string])[]): string[] {
  if (facts.length === 0) return [];
  const rows = facts.map(([label, value]) => `| ${plain(label)} | ${plain(value)} |`);
  return ['', '| | |', '| --- | --- |', ...rows];
}

function failureLines(one: ReportCase): string[] {
  const { message = '', details = '' } = one;
  const body = details.slice(0, detailsLengthMax);
  const cut = details.length > body.length ? ['(truncated: see the report for the full text)'] : [];
  const title = plain(titleOf(one));
  const text = body === '' ? [] : fenced(body);
  return ['', `#### ${title}`, '', plain(message), ...(text.length ? ['', ...text] : []), ...cut];
}

// Wraps text in a code fence that is longer than any run of backticks in it, so it cannot end
// early.
function fenced(text: string): string[] {
  const runs = text.match(/`+/g) ?? [];
  const fence = '`'.repeat(runs.reduce((longest, run) => Math.max(longest, run.length + 1), 3));
  return [fence, text, fence];
}

// Replaces each character that Markdown or HTML might interpret with a character reference.
function plain(text: string): string {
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
  const root = rootAbove(cwd) ?? environment['GITHUB_WORKSPACE'];
  if (root === undefined || root === '') return file;
  const path = relative(root, resolve(cwd, file));
  const isInside = path !== '' && !path.startsWith('..') && !isAbsolute(path);
  return isInside ? path.split(sep).join('/') : file;
}

function rootAbove(folder: string): string | undefined {
  if (existsSync(join(folder, '.git'))) return folder;
  const above = dirname(folder);
  return above === folder ? undefined : rootAbove(above);
}
