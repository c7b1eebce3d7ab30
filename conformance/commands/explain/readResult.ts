/**
 * Reads what a verb printed with --json. What must hold: only an object that keeps the schema it
 * names is taken; everything else is a UsageError that says what it is instead.
 */
import { readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { requireFile } from '../../model/specFiles.ts';
import {
  isReportingCommand,
  reportSchema,
  type ReportingCommand,
} from '../../report/reportSchemas.ts';
import { savedText, unpackedFile } from '../../sources/savedText.ts';
import { UsageError } from '../../sources/usageError.ts';

const bytesMax = 128 << 20;
const stdinFile = 0;
const next = 'Pass the saved JSON output of a subcommand: bisim check SPEC --json > FILE.';

interface ReadResult {
  readonly verb: ReportingCommand;
  /** Keeps the schema of the verb. */
  readonly report: Readonly<Record<string, unknown>>;
}

/** `-` is the standard input. */
export async function readResult(path: string, cwd: string): Promise<ReadResult> {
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
