/** `bisim explain` describes the saved `--json` output of a command in words, or else a gap. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { requireFile } from '../../../project/config/specFiles.ts';
import { isOpen } from '../../../base/verdict/conclude.ts';
import { exitCodes } from '../../../base/verdict/exitCodes.ts';
import type { Outcome, ReportCase } from '../../../report/outcomes/outcome.ts';
import type { ReportVerdict } from '../../../results/status.ts';
import {
  isReportingCommand,
  reportSchema,
  type ReportingCommand,
} from '../../../results/reportSchemas.ts';
import type { ExplainReport, Finding } from '../../../results/schemas/explainReport.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import { readDecompressed } from '../../../base/io/gzip.ts';
import { decodeText } from '../../../base/io/utf8.ts';
import { problemTextWithAdvice } from '../../../report/text/problemText.ts';
import { isError, type Problem } from '../../../results/problem.ts';
import type { SavedProblem } from '../../../results/schemas/problem.ts';
import { explainGap, parseGapReference } from './explainGap.ts';
import { describeVerdict, overviewOf } from './explanations.ts';
import { repeatOf } from './repeatCommands.ts';

const findingsMax = 10;

export async function runExplain(idOrPath: string, { cwd }: { cwd: string }): Promise<Outcome> {
  const path = resolve(cwd, idOrPath);
  const isFile = existsSync(path) && !statSync(path).isDirectory();
  const gap = isFile ? undefined : parseGapReference(idOrPath);
  return gap === undefined ? explainResult(await readResult(idOrPath, cwd)) : explainGap(gap);
}

function explainResult(result: ReadResult): Outcome {
  const { commandName, report } = result;
  const explainedCommand = commandName === 'error' ? String(report.verb) : commandName;
  const verdict = report.verdict as ReportVerdict;
  const errors = problemsOf(result).filter(isError);
  const shown = errors.slice(0, findingsMax);
  const { summary, next: remarks = [] } = overviewOf(commandName, report);
  const next = [...new Set([...shown.flatMap((error) => error.next ?? []), ...remarks])];
  if (errors.length > shown.length)
    next.push(`The result contains ${errors.length - shown.length} more.`);
  const explanation: ExplainReport = {
    schema: 'bisim.explain.1',
    of: explainedCommand,
    verdict,
    summary,
    findings: shown.map(findingOf),
    next,
  };
  const cases = shown.map((error): ReportCase => ({
    group: explainedCommand,
    name: findingOf(error).title,
    verdict: verdict === 'violation' ? 'failed' : 'error',
    problems: [error],
  }));
  const { gaps = [], strict } = report as Partial<Outcome['report']>;
  const lacksAdvice = verdict !== 'ok' && next.length === 0 && !gaps.some(isOpen);
  const ending = {
    summary: `a saved report of ${explainedCommand}, in which ${describeVerdict(verdict)}`,
    next: lacksAdvice ? 'Correct what is reported above, and repeat that run.' : next,
    listed: { gaps, strict },
  };
  const text = `${[`${explainedCommand}: ${summary}`, ...shown.map(paragraphOf)].join('\n\n')}\n`;
  return { exitCode: exitCodes.ok, isExplanation: true, report: explanation, text, ending, cases };
}

function problemsOf({ commandName, report }: ReadResult): Problem[] {
  const saved = (report.problemDetails ?? []) as SavedProblem[];
  return saved.map(({ text, ...problem }) => ({
    ...problem,
    detail: { type: 'saved', text },
    repeat: problem.repeat ?? repeatOf(commandName, report, problem.subject),
  }));
}

function findingOf({ subject, summary, detail, repeat }: Problem): Finding {
  return {
    title: subject === undefined ? summary : `${subject}: ${summary}`,
    text: detail !== undefined && 'text' in detail ? detail.text : summary,
    repeat: repeat ?? null,
  };
}

/** The ending has the advice, which many errors share. */
function paragraphOf(error: Problem): string {
  const text = problemTextWithAdvice({ ...error, next: [] });
  return error.subject === undefined ? text : `In ${error.subject}:\n${text}`;
}

const bytesMax = 128 << 20;
const stdinDescriptor = 0;
const traceAdvice = 'Replay a trace: bisim replay BINDING --trace FILE.';
const defaultAdvice = 'Pass the saved JSON output of a subcommand: bisim check SPEC --json > FILE.';
const repeatAdvice = 'Repeat its command with --json, and explain that output.';

interface ReadResult {
  readonly commandName: ReportingCommand;
  /** Valid according to the command's schema. */
  readonly report: Readonly<Record<string, unknown>>;
}

/**
 * Reads a report, which must be valid according to the schema that it names. `-` is standard input.
 */
async function readResult(path: string, cwd: string): Promise<ReadResult> {
  const name = path === '-' ? 'the standard input' : path;
  const json = parse(readResultText(path, cwd), name);
  const schemaName = schemaNameOf(json);
  const [, commandName = '', version] = /^bisim\.([a-z]+)\.(\d+)$/.exec(schemaName ?? '') ?? [];
  if (schemaName === undefined && isTrace(json))
    return rejectInput(name, 'a trace, not the result of a subcommand', traceAdvice);
  if (schemaName === undefined) return rejectInput(name, 'not a bisim result');
  if (!isReportingCommand(commandName))
    return rejectInput(
      name,
      `in the unsupported schema ${JSON.stringify(schemaName.slice(0, 60))}`,
    );
  const schema = await reportSchema(commandName);
  const { success, data, error } = schema.safeParse(json);
  if (success && isUnexplainedFailure(data))
    return rejectInput(name, 'a report of a failure without `problemDetails`', repeatAdvice);
  if (success) return { commandName, report: data };
  const { path: issuePath = [], message = '' } = error.issues[0] ?? {};
  const location = issuePath.length === 0 ? '' : ` at ${issuePath.map(String).join('.')}`;
  return rejectInput(
    name,
    `not a valid bisim.${commandName}.${version} report${location}: ${message}`,
  );
}

function readResultText(path: string, cwd: string): string {
  if (path === '-') return decodeText(readFileSync(stdinDescriptor), 'the standard input');
  const file = requireFile(resolve(cwd, path), 'result', defaultAdvice);
  if (statSync(file).size > bytesMax) rejectInput(path, 'too large to be a result');
  return decodeText(readDecompressed(file, path), path);
}

function isUnexplainedFailure({ verdict, problemDetails }: ReadResult['report']): boolean {
  return (verdict === 'violation' || verdict === 'error') && problemDetails === undefined;
}

function parse(text: string, name: string): unknown {
  if (text.trim() === '') return rejectInput(name, 'empty');
  try {
    return JSON.parse(text);
  } catch (cause) {
    const message = (cause as Error).message.replaceAll(/\s+/g, ' ').slice(0, 160);
    return rejectInput(name, `not one JSON object: ${message}`);
  }
}

function schemaNameOf(json: unknown): string | undefined {
  if (typeof json !== 'object' || json === null || !('schema' in json)) return undefined;
  return typeof json.schema === 'string' ? json.schema : undefined;
}

function isTrace(json: unknown): boolean {
  return typeof json === 'object' && json !== null && 'states' in json && 'vars' in json;
}

function rejectInput(name: string, problem: string, advice = defaultAdvice): never {
  throw new UsageError('bad-result', `${name} is ${problem}`, advice);
}
