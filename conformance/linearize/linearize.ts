/**
 * Checks history files for `bisim linearize`.
 *
 * Invariants: the worst file decides the exit code, an unknown verdict is never a pass, and a file
 * that cannot be read completely gets no verdict.
 */
import { resolve } from 'node:path';
import { consistencyNamed, isOfTransactions } from '../history/consistency.ts';
import { exitCodeOf, headText, together, type FileResult } from '../history/linearizeFiles.ts';
import { HistoryError } from '../history/operation.ts';
import type { Outcome, ReportCase } from '../report/outcome.ts';
import { shellWord } from '../sources/shellWord.ts';
import { UsageError } from '../sources/usageError.ts';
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
  readonly drawn?: boolean;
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
  const repeat = (named: readonly string[]): string =>
    repeatCommand({
      files: named,
      specFlags,
      consistency,
      recover,
      ...(limit && { limit }),
      ...(model && { model }),
      ...(init && { init }),
    });
  const timed = limit === undefined ? {} : { limitMs: await limitOf(limit) };
  const asked = asUsage(() => consistencyNamed(consistency));
  const isDrawn = request.html !== undefined || request.drawn === true;
  const drawn = isDrawn ? { timeline: { bands: await bands(request) } } : {};
  const results = await failing(() =>
    checkFiles({
      ...request,
      ...timed,
      ...drawn,
      specFlags,
      consistency: asked,
      named: consistency,
      repeat,
    }),
  );
  const all = together(results);
  if (request.html !== undefined) await write(resolve(request.cwd, request.html), results);
  const exitCode = exitCodeOf(all.verdict);
  const held = model ?? [...new Set(results.map((each) => each.model))].join(', ');
  const common = { schema: 'bisim.linearize.1', exitCode, model: held, consistency } as const;
  const { files: each, ...summary } = all;
  const shown = each.map(({ timeline: _timeline, ...rest }) => rest);
  const again = repeat(files);
  const textOf = exitCode === 0 ? headText : await wholeText();
  const report = { ...common, ...summary, files: shown, repeat: again };
  return {
    exitCode,
    report,
    text: results.map(textOf).join('') + (exitCode === 0 ? '' : `To repeat: ${again}\n`),
    cases: results.map((result) => caseOf(result, textOf(result), repeat([result.file]))),
    page: {
      title: 'bisim linearize',
      verdict: all.verdict,
      facts: [
        ['consistency', consistency],
        ['model', held],
        ['operations', String(all.operations)],
      ],
      histories: results.map(({ file, verdict, reason, timeline = '' }) => {
        return { title: file, verdict, timeline, ...(reason === undefined ? {} : { reason }) };
      }),
    },
  };
}

async function bands({ faults, cwd }: LinearizeRequest) {
  if (faults === undefined) return [];
  const { readBands } = await import('./bands.ts');
  return readBands(resolve(cwd, faults));
}

function asUsage<T>(work: () => T): T {
  try {
    return work();
  } catch (cause) {
    throw usage(cause);
  }
}

async function failing<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (cause) {
    throw usage(cause);
  }
}

/** An unreadable history is a usage error. */
function usage(cause: unknown): unknown {
  if (!(cause instanceof HistoryError)) return cause;
  const next = 'Correct the file or the command; no verdict was reached.';
  return new UsageError('bad-history', cause.message, next, cause);
}

async function write(path: string, results: readonly FileResult[]): Promise<void> {
  const { writeReport } = await import('../report/reportFile.ts');
  const shown = results.find(({ verdict }) => verdict !== 'ok') ?? results[0];
  writeReport(path, shown?.timeline ?? '');
}

async function limitOf(text: string): Promise<number> {
  const { durationMs } = await import('./duration.ts');
  return durationMs(text);
}

/** Loaded only for a violation, so that a passing check starts faster. */
async function wholeText(): Promise<(result: FileResult) => string> {
  const { linearizeText } = await import('../history/why/linearizeText.ts');
  return linearizeText;
}

function caseOf(result: FileResult, text: string, repeat: string): ReportCase {
  const { file, verdict, seconds, reason } = result;
  const passed = verdict === 'ok' ? 'passed' : verdict === 'violation' ? 'failed' : 'error';
  const details = `${text}To repeat: ${repeat}\n`;
  const told = reason === undefined ? {} : { message: reason, details, file };
  return { group: 'linearize', name: file, verdict: passed, seconds, ...told };
}

interface Repeated {
  readonly files: readonly string[];
  readonly model?: string;
  readonly specFlags?: SpecFlags;
  readonly init?: string;
  readonly consistency: string;
  readonly limit?: string;
  readonly recover: boolean;
}

/** The shell command that repeats a check. */
function repeatCommand(o: Repeated): string {
  const parts = ['bisim', 'linearize', ...o.files.map(shellWord)];
  if (o.model !== undefined && !isOfTransactions(o.consistency)) {
    parts.push('--model', shellWord(o.model));
  }
  parts.push(...specArguments(o.specFlags ?? {}).map(shellWord));
  if (o.init !== undefined) parts.push('--init', shellWord(o.init));
  if (o.consistency !== 'linearizable') parts.push('--consistency', shellWord(o.consistency));
  if (o.limit !== undefined) parts.push('--limit', shellWord(o.limit));
  if (o.recover) parts.push('--recover');
  return parts.join(' ');
}
