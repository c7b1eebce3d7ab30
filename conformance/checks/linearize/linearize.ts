/**
 * Checks history files for `bisim linearize`.
 *
 * Invariants: the worst file decides the exit code, an unknown verdict is never a pass, and a file
 * that cannot be read completely gets no verdict.
 */
import { dirname, resolve } from 'node:path';
import { consistencyNamed, isIsolationLevel } from './consistency.ts';
import { concluded } from './evidence.ts';
import { formatFileSummary, combineFileResults, type FileResult } from './linearizeFiles.ts';
import { HistoryError } from '../../base/errors/historyError.ts';
import { readGapPolicy } from '../../project/config/readGapPolicy.ts';
import { counted } from '../../report/text/columns.ts';
import type { Outcome, ReportCase } from '../../report/outcomes/outcome.ts';
import { shellWord } from '../../base/text/shellWord.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { conclude } from '../../base/verdict/conclude.ts';
import { checkFiles } from './checkFiles.ts';
import { specArguments, specFlagsOf, type SpecFlags } from './specFlags.ts';

export interface LinearizeRequest extends SpecFlags {
  readonly files: readonly string[];
  readonly model?: string;
  readonly init?: string;
  readonly consistency: string;
  readonly limit?: string;
  readonly recover: boolean;
  /** Whether results include the order that was found. */
  readonly order?: boolean;
  /** The file for the timeline of the first failing history, or else of the first history. */
  readonly html?: string;
  /** Whether to render timelines, because a reporter shows them. */
  readonly rendersTimelines?: boolean;
  /** The path of a file of faults to highlight in timelines. */
  readonly faults?: string;
  /** The number of threads for several files. Default: one per core. */
  readonly workers?: number;
  readonly cwd: string;
  readonly signal: AbortSignal;
}

export async function linearize(request: LinearizeRequest): Promise<Outcome> {
  const { files, model, init, consistency, recover, limit } = request;
  if (files.length === 0) {
    throw new UsageError(
      'no-file',
      'no history file was specified',
      'bisim linearize history.jsonl',
    );
  }
  const specFlags = specFlagsOf(request);
  const repeatCommandFor = (paths: readonly string[]): string =>
    repeatCommand({
      files: paths,
      specFlags,
      consistency,
      recover,
      ...(limit && { limit }),
      ...(model && { model }),
      ...(init && { init }),
    });
  const limitOption = limit === undefined ? {} : { limitMs: await parseLimit(limit) };
  const consistencyModel = await withUsageErrors(() => consistencyNamed(consistency));
  const needsTimeline = request.html !== undefined || request.rendersTimelines === true;
  const timelineOption = needsTimeline ? { timeline: { bands: await loadBands(request) } } : {};
  // A history is often a temporary file, and the project that checks it must stay strict.
  const policy = await readGapPolicy(dirname(resolve(request.cwd, files[0]!)), request.cwd);
  const checked = await withUsageErrors(() =>
    checkFiles({
      ...request,
      ...limitOption,
      ...timelineOption,
      specFlags,
      consistency: consistencyModel,
      consistencyName: consistency,
      repeat: repeatCommandFor,
    }),
  );
  const results = checked.map((result) => concluded(result, policy));
  const combined = combineFileResults(results, policy);
  if (request.html !== undefined) await writeTimeline(resolve(request.cwd, request.html), results);
  const { exitCode, strict } = conclude(
    { ...combined, isInterrupted: request.signal.aborted },
    policy,
  );
  const modelName =
    model ?? [...new Set(results.map((each) => each.model))].filter(Boolean).join(', ');
  const common = { schema: 'bisim.linearize.1', exitCode, model: modelName, consistency } as const;
  const { files: fileResults, ...summary } = combined;
  const fileReports = fileResults.map(
    ({ timeline: _timeline, claims: _claims, gaps: _gaps, activity: _activity, ...rest }) => rest,
  );
  const commandForAllFiles = repeatCommandFor(files);
  const format = exitCode === 0 ? formatFileSummary : await loadFullFormatter();
  const formatResult = (result: FileResult): string => format(withoutGapTexts(result));
  const report = { ...common, ...summary, strict, files: fileReports, repeat: commandForAllFiles };
  return {
    exitCode,
    report,
    text: results.map(formatResult).join(''),
    ending: {
      summary: `${counted(results.length, 'history', 'histories')}, ${counted(combined.operations, 'operation')}`,
      ...(combined.verdict === 'violation' && {
        next: 'Find out why the system returned these results.',
      }),
      ...(exitCode !== 0 && { repeat: commandForAllFiles }),
    },
    cases: results.map((result) =>
      toReportCase(result, formatResult(result), repeatCommandFor([result.file])),
    ),
    page: {
      title: 'bisim linearize',
      verdict: combined.verdict,
      facts: [
        ['consistency', consistency],
        ['model', modelName],
        ['operations', String(combined.operations)],
      ],
      histories: results.map(({ file, verdict, reason, timeline = '' }) => {
        return { title: file, verdict, timeline, ...(reason === undefined ? {} : { reason }) };
      }),
    },
  };
}

/** The text lists gaps at its end, and so omits the reason and the notes that repeat them. */
function withoutGapTexts({ reason, notes = [], ...result }: FileResult): FileResult {
  const isGap = (text: string): boolean => result.gaps.some((each) => each.text === text);
  const reasonField = reason === undefined || isGap(reason) ? {} : { reason };
  return { ...result, ...reasonField, notes: notes.filter((note) => !isGap(note)) };
}

async function loadBands({ faults, cwd }: LinearizeRequest) {
  if (faults === undefined) return [];
  const { readBands } = await import('./bands.ts');
  return readBands(resolve(cwd, faults));
}

/** An unreadable history is a usage error. */
async function withUsageErrors<T>(work: () => T | Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (cause) {
    if (!(cause instanceof HistoryError)) throw cause;
    const advice = 'Correct the file or the command; no verdict was reached.';
    throw new UsageError('bad-history', cause.message, advice, cause);
  }
}

async function writeTimeline(path: string, results: readonly FileResult[]): Promise<void> {
  const { writeReport } = await import('../../report/reportFile.ts');
  const selected = ['violation', 'unknown', 'ok']
    .map((wanted) => results.find(({ verdict }) => verdict === wanted))
    .find((each) => each !== undefined);
  writeReport(path, selected?.timeline ?? '');
}

async function parseLimit(text: string): Promise<number> {
  const { durationMs } = await import('./duration.ts');
  return durationMs(text);
}

/**
 * The full formatter is loaded only if the check does not pass, so that a passing check starts
 * faster.
 */
async function loadFullFormatter(): Promise<(result: FileResult) => string> {
  const { linearizeText } = await import('./explain/linearizeText.ts');
  return linearizeText;
}

function toReportCase(result: FileResult, text: string, repeat: string): ReportCase {
  const { file, verdict, seconds, reason } = result;
  const caseVerdict = verdict === 'ok' ? 'passed' : verdict === 'violation' ? 'failed' : 'error';
  const details = `${text}To repeat: ${repeat}\n`;
  const last = result.operationsInvolved?.at(-1) ?? result.longestPrefix?.refused[0]?.operation;
  const place = last?.sourceLocation ?? { file };
  const failureFields = reason === undefined ? {} : { message: reason, details, ...place };
  return { group: 'linearize', name: file, verdict: caseVerdict, seconds, ...failureFields };
}

interface RepeatOptions {
  readonly files: readonly string[];
  readonly model?: string;
  readonly specFlags?: SpecFlags;
  readonly init?: string;
  readonly consistency: string;
  readonly limit?: string;
  readonly recover: boolean;
}

/** The shell command that repeats a check. */
function repeatCommand(options: RepeatOptions): string {
  const words = ['bisim', 'linearize', ...options.files.map(shellWord)];
  if (options.model !== undefined && !isIsolationLevel(options.consistency)) {
    words.push('--model', shellWord(options.model));
  }
  words.push(...specArguments(options.specFlags ?? {}).map(shellWord));
  if (options.init !== undefined) words.push('--init', shellWord(options.init));
  if (options.consistency !== 'linearizable')
    words.push('--consistency', shellWord(options.consistency));
  if (options.limit !== undefined) words.push('--limit', shellWord(options.limit));
  if (options.recover) words.push('--recover');
  return words.join(' ');
}
