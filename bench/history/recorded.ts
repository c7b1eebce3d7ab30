/**
 * Converts the recorded histories in Porcupine's Go module to Bisim's format, with the verdicts
 * that Porcupine's tests expect. They are 102 Jepsen runs of etcd and a set of key-value runs.
 */
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

export interface RecordedHistory {
  readonly name: string;
  readonly lines: readonly string[];
  /** Undefined if Porcupine's tests do not give a verdict. */
  readonly expected: 'ok' | 'violation' | undefined;
}

interface ParsedOperation {
  line: Record<string, unknown>;
}

const etcdLine =
  /^INFO\s+jepsen\.util\s+-\s+(\d+)\s+:(invoke|ok|fail|info)\s+:(read|write|cas)\s+(.*)$/;

/** The etcd runs, which use one register with numeric values. */
export function etcdHistories(module: string): RecordedHistory[] {
  const tests = readFileSync(join(module, 'porcupine_test.go'), 'utf8');
  const folder = join(module, 'test_data', 'jepsen');
  return readdirSync(folder)
    .filter((file) => file.endsWith('.log'))
    .sort()
    .map((file) => {
      const number = Number(/\d+/.exec(file)?.[0]);
      const goBoolean = new RegExp(`checkJepsen\\(t, ${number}, (true|false)\\)`).exec(tests)?.[1];
      const lines = convertEtcdLog(readFileSync(join(folder, file), 'utf8'));
      return { name: file.replace('.log', ''), lines, expected: expectedVerdict(goBoolean) };
    })
    .filter(({ lines }) => lines.length > 0);
}

function expectedVerdict(goBoolean: string | undefined): RecordedHistory['expected'] {
  return goBoolean === undefined ? undefined : goBoolean === 'true' ? 'ok' : 'violation';
}

function convertEtcdLog(log: string): string[] {
  const operations: ParsedOperation[] = [];
  const open = new Map<string, ParsedOperation>();
  let time = 0;
  for (const text of log.split('\n')) {
    const match = etcdLine.exec(text.trim());
    if (match === null) continue;
    time += 1;
    const [, process = '', type, kind, rest = ''] = match;
    if (type === 'invoke') {
      const invoked = { line: etcdCall(process, kind as string, rest, time) };
      operations.push(invoked);
      open.set(process, invoked);
      continue;
    }
    const pending = open.get(process);
    if (pending === undefined || type === 'info' || rest.includes('timed-out')) continue;
    open.delete(process);
    const result = kind === 'cas' ? type === 'ok' : kind === 'read' ? parseValue(rest) : null;
    Object.assign(pending.line, { result, return: time, status: 'ok' });
  }
  return operations.map(({ line }) => JSON.stringify(line));
}

function etcdCall(process: string, kind: string, rest: string, invoke: number) {
  const pair = /\[(\d+)\s+(\d+)\]/.exec(rest);
  const common = { key: 'r', result: null, invoke, return: null, status: 'info' };
  const name = `${process}`;
  if (kind === 'read') return { process: name, op: 'get', value: null, ...common };
  if (kind === 'write') return { process: name, op: 'put', value: Number(rest), ...common };
  const value = [Number(pair?.[1]), Number(pair?.[2])];
  return { process: name, op: 'cas', value, ...common };
}

function parseValue(text: string): number | null {
  return text.trim() === 'nil' ? null : Number(text);
}

const kvLine = /:process (\d+), :type :(\w+), :f :(\w+), :key "(.*?)", :value (nil|"(.*)")\}/;

/** The key-value runs: get, put and append on ten keys, each initially the empty string. */
export function kvHistories(module: string): RecordedHistory[] {
  const folder = join(module, 'test_data', 'kv');
  return readdirSync(folder)
    .sort()
    .map((file) => ({
      name: file.replace('.txt', ''),
      lines: convertKvLog(readFileSync(join(folder, file), 'utf8')),
      expected: file.includes('ok') ? 'ok' : 'violation',
    }));
}

function convertKvLog(log: string): string[] {
  const operations: ParsedOperation[] = [];
  const open = new Map<string, ParsedOperation>();
  let time = 0;
  for (const text of log.split('\n')) {
    const match = kvLine.exec(text);
    if (match === null) continue;
    time += 1;
    const [, process = '', type, op, key, , value = null] = match;
    if (type === 'invoke') {
      const call = { process, op, key, value: op === 'get' ? null : value, result: null };
      const invoked = { line: { ...call, invoke: time, return: null, status: 'info' } };
      operations.push(invoked);
      open.set(process, invoked);
      continue;
    }
    const pending = open.get(process) as ParsedOperation;
    open.delete(process);
    const result = op === 'get' ? (value ?? '') : null;
    Object.assign(pending.line, { result, return: time, status: 'ok' });
  }
  return operations.map(({ line }) => JSON.stringify(line));
}
