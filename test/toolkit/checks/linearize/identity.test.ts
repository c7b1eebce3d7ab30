// The history checker must never treat different values, processes, keys or timestamps as equal,
// for example by rounding a number or shortening a key.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { checkLinearizable, readHistory } from '../../../../conformance/history.ts';
import type { FileResult, Model, Operation } from '../../../../conformance/history.ts';
import { linearizeFiles } from '../../withoutConfig.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-identity-'));
afterAll(() => rmSync(folder, { recursive: true }));

type Line = Partial<Operation> | string;

/** Writes a history file. Operations do not overlap unless a line sets its own times. */
function writeHistory(name: string, ...lines: readonly Line[]): string {
  const path = join(folder, name);
  const texts = lines.map((line, at) => {
    const times = { invoke: 2 * at, return: 2 * at + 1 };
    return typeof line === 'string'
      ? line
      : JSON.stringify({ process: 1, key: 'k', status: 'ok', ...times, ...line });
  });
  writeFileSync(path, texts.join('\n'));
  return path;
}

async function checkFile(path: string, model: Model | string, consistency = 'linearizable') {
  const { files } = await linearizeFiles([path], { model, consistency, name: 'h.jsonl' });
  return files[0] as FileResult;
}

/**
 * A log that joins its entries into one string, as many users' models do. The model cannot
 * distinguish values that print the same.
 */
const logModel: Model<string> = {
  name: 'log',
  operations: ['append', 'read'],
  init: '',
  step: (state, { op, value, result }) => {
    if (op === 'append') return `${state}${String(value)};`;
    return (result as unknown[]).map((one) => `${String(one)};`).join('') === state
      ? state
      : undefined;
  },
  // Input validation: returns a description of an unsupported value.
  refuses: ({ value }) => (typeof value === 'object' && value !== null ? 'an object' : undefined),
};

/** A lock that only its holder may release. */
const lockModel: Model<unknown> = {
  name: 'lock',
  operations: ['acquire', 'release'],
  init: null,
  step: (owner, { op, process }) => {
    if (op === 'acquire') return owner === null ? process : undefined;
    return owner === process ? null : undefined;
  },
};

describe('a user-defined model distinguishes', () => {
  it('two integers beyond 2^53, which it receives as BigInts', async () => {
    const append = '{"process":1,"op":"append","value":11078887432134085092,"invoke":1,"return":2,';
    const read = '{"process":2,"op":"read","result":[11078887432134085093],"invoke":3,"return":4,';
    const path = writeHistory('ids.jsonl', `${append}"status":"ok"}`, `${read}"status":"ok"}`);

    const result = await checkFile(path, logModel);
    expect(result.verdict).toBe('violation');
    expect(result.longestPrefix?.state).toBe('"11078887432134085092;"');
    const valid = writeHistory(
      'same.jsonl',
      `${append}"status":"ok"}`,
      `${read.replace('93]', '92]')}"status":"ok"}`,
    );
    expect((await checkFile(valid, logModel as Model)).verdict).toBe('ok');
  });

  it('processes, if it reads the process field', () => {
    const history = (...steps: [process: number, op: string][]): Operation[] =>
      steps.map(([process, op], at) => {
        return { process, op, invoke: 2 * at, return: 2 * at + 1, status: 'ok' };
      });
    const acquire = [1, 'acquire'] as [number, string];

    const valid = history(acquire, [1, 'release'], [2, 'acquire'], [2, 'release'], acquire);
    expect(checkLinearizable(valid, lockModel).verdict).toBe('ok');
    const releasedByOtherProcess = history(
      acquire,
      [2, 'release'],
      acquire,
      [1, 'release'],
      [2, 'acquire'],
    );
    expect(checkLinearizable(releasedByOtherProcess, lockModel).verdict).toBe('violation');
  });

  it('long keys that differ only in the middle, when the history is not split by key', () => {
    const key = (middle: string): string => 'x'.repeat(50) + middle + 'y'.repeat(50);
    const switches = { splitByKey: false };
    const put = { process: 1, op: 'push', key: key('1'), value: 1, invoke: 0, return: 1 } as const;
    const singlePushModel: Model<number> = {
      name: 'stack',
      operations: ['push'],
      init: 0,
      step: (pushed) => (pushed === 0 ? 1 : undefined),
      partition: ({ key: name }) => name,
    };
    const history = [put, { ...put, process: 2, key: key('2') }].map((operation): Operation => {
      return { ...operation, status: 'ok' };
    });

    expect(checkLinearizable(history, singlePushModel as Model, { switches }).verdict).toBe('ok');
  });
});

describe('a history file', () => {
  it.each(['1234567890.12345678', '9.0071992547409925', '1e-400'])(
    'is rejected if a number would be rounded: %s',
    async (number) => {
      const line = `{"process":1,"op":"put","key":"k","value":${number},"invoke":1,"return":2,"status":"ok"}`;
      const bytes = [Buffer.from(line)];
      await expect(
        readHistory(
          (async function* () {
            yield* bytes;
          })(),
        ),
      ).rejects.toThrow(`${number} cannot be represented exactly`);
    },
  );

  it('may count time in nanoseconds since 1970', async () => {
    const line = (process: number, fields: string, invoke: string, end: string): string =>
      `{"process":${process},"key":"k",${fields},"invoke":${invoke},"return":${end},"status":"ok"}`;
    const put = line(1, '"op":"put","value":"a"', '1767607212345678901', '1767607212345678999');
    const get = (result: string): string =>
      line(2, `"op":"get","result":${result}`, '1767607212345679000', '1767607212345679101');

    expect((await checkFile(writeHistory('ns.jsonl', put, get('"a"')), 'kv')).verdict).toBe('ok');
    const result = await checkFile(writeHistory('stale.jsonl', put, get('null')), 'kv');
    expect(result.reason).toContain('by 2 [1767607212345679000,1767607212345679101] is stale');
  });

  it('may have timestamps that cross 2^53, as on a machine with a long uptime', async () => {
    const event = (type: string, process: number, fields: string, time: string): string =>
      `{"type":"${type}","process":${process},${fields},"time":${time}}`;
    const path = writeHistory(
      'up.jsonl',
      event('invoke', 1, '"op":"put","key":"k","value":1', '9007199254740900'),
      event('return', 1, '"status":"ok"', '9007199254740993'),
      event('invoke', 2, '"op":"get","key":"k"', '9007199254740994'),
      event('return', 2, '"status":"ok","result":null', '9007199254740995'),
    );

    expect((await checkFile(path, 'kv')).reason).toContain('[9007199254740900,9007199254740993]');
  });

  it('is rejected, with its name and line, if a value that must be unique is written twice', async () => {
    const write = { op: 'txn', value: [['w', 'x', 1]], result: [] };
    const duplicateWrites = writeHistory('twice.jsonl', write, '', write);
    await expect(checkFile(duplicateWrites, 'kv', 'serializable')).rejects.toThrow(
      'h.jsonl:3: 1 is written twice to "x" (first in line 1)',
    );
    const puts = writeHistory('puts.jsonl', { op: 'put', value: 1 }, { op: 'put', value: 1 });
    await expect(checkFile(puts, 'kv', 'causal')).rejects.toThrow(
      'h.jsonl:2: put writes 1 to "k" (first in line 1)',
    );
  });
});
