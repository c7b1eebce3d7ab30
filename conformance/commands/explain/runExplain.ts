/** `bisim explain RESULT` reads the `--json` output of a command, and describes it in words. */
import { readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { requireFile } from '../../model/specFiles.ts';
import { exitCodes } from '../../report/exitCodes.ts';
import type { Outcome, ReportVerdict } from '../../report/outcome.ts';
import {
  isReportingCommand,
  reportSchema,
  type ReportingCommand,
} from '../../report/reportSchemas.ts';
import type { ExplainReport } from '../../report/schemas/explainReport.ts';
import { savedText, unpackedFile } from '../../sources/savedText.ts';
import { UsageError } from '../../sources/usageError.ts';
import { explanationOf } from './explanations.ts';

export async function runExplain(path: string, { cwd }: { cwd: string }): Promise<Outcome> {
  const { verb, report } = await readResult(path, cwd);
  const explained = explanationOf(verb, report);
  const of = verb === 'error' ? String(report.verb) : verb;
  const verdict = report.verdict as ReportVerdict;
  const whole: ExplainReport = { schema: 'bisim.explain.1', of, verdict, ...explained };
  const cases = whole.findings.map(({ title, text, repeat }) => ({
    group: of,
    name: title,
    verdict: verdict === 'violation' ? ('failed' as const) : ('error' as const),
    message: text.split('\n', 1)[0] ?? '',
    details: repeat === null ? text : `${text}\nagain: ${repeat}`,
  }));
  return { exitCode: exitCodes.ok, report: whole, text: textOf(whole), cases };
}

function textOf({ of, summary, findings, next }: ExplainReport): string {
  const parts = findings.map(({ title, text, repeat }) => {
    const head = text.startsWith(title) ? text : `${title}\n${text}`;
    return repeat === null ? head : `${head}\nagain: ${repeat}`;
  });
  const then = next.length === 0 ? [] : [next.map((each) => `next: ${each}`).join('\n')];
  return `${[`${of}: ${summary}`, ...parts, ...then].join('\n\n')}\n`;
}

const bytesMax = 128 << 20;
const stdinFile = 0;
const next = 'Pass the saved JSON output of a subcommand: bisim check SPEC --json > FILE.';

interface ReadResult {
  readonly verb: ReportingCommand;
  /** Valid according to the command's schema. */
  readonly report: Readonly<Record<string, unknown>>;
}

/**
 * Reads a report, which must be valid according to the schema that it names. `-` is standard input.
 */
async function readResult(path: string, cwd: string): Promise<ReadResult> {
  const name = path === '-' ? 'the standard input' : path;
  const json = parse(readText(path, cwd), name);
  const said = schemaOf(json);
  const [, verb = '', version] = /^bisim\.([a-z]+)\.(\d+)$/.exec(said ?? '') ?? [];
  if (said === undefined) {
    const next = isTrace(json) ? 'Replay a trace: bisim replay BINDING --trace FILE.' : undefined;
    return refuse(
      name,
      isTrace(json) ? 'a trace, not the result of a subcommand' : 'not a bisim result',
      next,
    );
  }
  if (!isReportingCommand(verb))
    return refuse(name, `in the unsupported schema ${JSON.stringify(said.slice(0, 60))}`);
  const schema = await reportSchema(verb);
  const { success, data, error } = schema.safeParse(json);
  if (success) return { verb, report: data };
  const { path: at = [], message = '' } = error.issues[0] ?? {};
  const place = at.length === 0 ? '' : ` at ${at.map(String).join('.')}`;
  return refuse(name, `not a valid bisim.${verb}.${version} report${place}: ${message}`);
}

function readText(path: string, cwd: string): string {
  if (path === '-') return savedText(readFileSync(stdinFile));
  const file = requireFile(resolve(cwd, path), 'result', next);
  if (statSync(file).size > bytesMax) refuse(path, 'too large to be a result');
  return savedText(unpackedFile(file, path));
}

function parse(text: string, name: string): unknown {
  if (text.trim() === '') return refuse(name, 'empty');
  try {
    return JSON.parse(text);
  } catch (cause) {
    const message = (cause as Error).message.replaceAll(/\s+/g, ' ').slice(0, 160);
    return refuse(name, `not one JSON object: ${message}`);
  }
}

function schemaOf(json: unknown): string | undefined {
  if (typeof json !== 'object' || json === null || !('schema' in json)) return undefined;
  return typeof json.schema === 'string' ? json.schema : undefined;
}

function isTrace(json: unknown): boolean {
  return typeof json === 'object' && json !== null && 'states' in json && 'vars' in json;
}

function refuse(name: string, what: string, then = next): never {
  throw new UsageError('bad-result', `${name} is ${what}`, then);
}
