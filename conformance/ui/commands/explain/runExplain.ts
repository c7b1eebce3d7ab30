/** `bisim explain RESULT` reads the `--json` output of a command, and describes it in words. */
import { readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { requireFile } from '../../../project/config/specFiles.ts';
import { isOpen } from '../../../base/verdict/conclude.ts';
import { exitCodes } from '../../../base/verdict/exitCodes.ts';
import type { Outcome } from '../../../report/outcomes/outcome.ts';
import type { ReportVerdict } from '../../../results/status.ts';
import {
  isReportingCommand,
  reportSchema,
  type ReportingCommand,
} from '../../../results/reportSchemas.ts';
import type { ExplainReport } from '../../../results/schemas/explainReport.ts';
import { decodeText, readDecompressed } from '../../../base/io/textEncoding.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import { describeVerdict, explainSavedReport } from './explanations.ts';

export async function runExplain(path: string, { cwd }: { cwd: string }): Promise<Outcome> {
  const { commandName, report } = await readResult(path, cwd);
  const explained = explainSavedReport(commandName, report);
  const explainedCommand = commandName === 'error' ? String(report.verb) : commandName;
  const verdict = report.verdict as ReportVerdict;
  const explanation: ExplainReport = {
    schema: 'bisim.explain.1',
    of: explainedCommand,
    verdict,
    ...explained,
  };
  const cases = explanation.findings.map(({ title, text, repeat: repeatCommand }) => ({
    group: explainedCommand,
    name: title,
    verdict: verdict === 'violation' ? ('failed' as const) : ('error' as const),
    message: text.split('\n', 1)[0] ?? '',
    details: repeatCommand === null ? text : `${text}\nrepeat: ${repeatCommand}`,
  }));
  const { gaps = [], strict } = report as Partial<Outcome['report']>;
  const lacksAdvice = verdict !== 'ok' && explained.next.length === 0 && !gaps.some(isOpen);
  const ending = {
    summary: `this only explains a saved report of ${explainedCommand}, in which ${describeVerdict(verdict)}`,
    next: lacksAdvice ? 'Correct what is reported above, and repeat that run.' : explained.next,
    listed: { gaps, strict },
  };
  const text = formatExplanation(explanation);
  return { exitCode: exitCodes.ok, report: explanation, text, ending, cases };
}

function formatExplanation({ of: commandName, summary, findings }: ExplainReport): string {
  const parts = findings.map(({ title, text, repeat: repeatCommand }) => {
    const head = text.startsWith(title) ? text : `${title}\n${text}`;
    return repeatCommand === null ? head : `${head}\nrepeat: ${repeatCommand}`;
  });
  return `${[`${commandName}: ${summary}`, ...parts].join('\n\n')}\n`;
}

const bytesMax = 128 << 20;
const stdinDescriptor = 0;
const traceAdvice = 'Replay a trace: bisim replay BINDING --trace FILE.';
const defaultAdvice = 'Pass the saved JSON output of a subcommand: bisim check SPEC --json > FILE.';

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
  const json = parse(readText(path, cwd), name);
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
  if (success) return { commandName, report: data };
  const { path: issuePath = [], message = '' } = error.issues[0] ?? {};
  const location = issuePath.length === 0 ? '' : ` at ${issuePath.map(String).join('.')}`;
  return rejectInput(
    name,
    `not a valid bisim.${commandName}.${version} report${location}: ${message}`,
  );
}

function readText(path: string, cwd: string): string {
  if (path === '-') return decodeText(readFileSync(stdinDescriptor));
  const file = requireFile(resolve(cwd, path), 'result', defaultAdvice);
  if (statSync(file).size > bytesMax) rejectInput(path, 'too large to be a result');
  return decodeText(readDecompressed(file, path));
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
