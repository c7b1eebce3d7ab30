// Tests reading, recording and checking history files in Bisim's own format. A file has either one
// JSON line per operation, or one line per invoke and return event. Status "info" means that the
// outcome of an operation is unknown.

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { createHistoryRecorder, kv, readHistory } from '../../../../conformance/history.ts';
import { resultText } from './resultText.ts';
import { operationAt } from '../../../../conformance/checks/linearize/columns.ts';
import type { Columns, Operation, ReadOptions } from '../../../../conformance/history.ts';
import { generate, randomFrom } from './generator.ts';
import { linearizeFiles } from '../../withoutConfig.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-history-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Reads a history whose text arrives in chunks of `chunkBytes` bytes. */
async function read(text: string, options: ReadOptions = {}, chunkBytes = 7): Promise<Columns> {
  async function* chunks(): AsyncIterable<Uint8Array> {
    const bytes = Buffer.from(text);
    for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes);
  }
  return readHistory(chunks(), { name: 'h.jsonl', model: kv, ...options });
}

const put = {
  process: 1,
  op: 'put',
  key: 'k',
  value: 'ä',
  result: null,
  invoke: 0,
  return: 1,
  status: 'ok',
};
const jsonLines = (...all: unknown[]): string =>
  all.map((each) => JSON.stringify(each) + '\n').join('');

describe('reading a history file', () => {
  it('round-trips a history, however the bytes are chunked', async () => {
    const shape = { clients: 4, operations: 60, keys: 3, values: 3, info: 10, fail: 10, ties: 0 };
    const kinds = ['get', 'put', 'cas', 'append', 'delete'];
    const history = generate({ ...shape, kinds }, randomFrom(3));

    const columns = await read(jsonLines(...history), {}, 13);

    const decoded = history.map((_, row): Operation => operationAt(columns, row));
    expect(decoded).toEqual(history);
  });

  it('reads events on separate lines, and gives calls that never return an unknown outcome', async () => {
    const events = jsonLines(
      { type: 'invoke', process: 'a', op: 'put', key: 'k', value: 1, time: 5 },
      { type: 'invoke', process: 'b', op: 'get', key: 'k', time: 6 },
      { type: 'return', process: 'b', status: 'ok', result: 1, time: 9 },
    );

    const columns = await read(events);

    expect([...columns.invoke]).toEqual([5, 6]);
    expect([...columns.end]).toEqual([Infinity, 9]);
    expect(operationAt(columns, 1).result).toBe(1);
  });

  it.each([
    ['a missing process', { ...put, process: undefined }, '"process"'],
    ['a missing status', { ...put, status: undefined }, '"status"'],
    ['a missing key', { ...put, key: undefined }, '"key": expected with put'],
    ['a get without its result', { ...put, op: 'get', result: undefined }, '"result"'],
    [
      'a time that is not a number or date',
      { ...put, invoke: 'soon' },
      'expected a time: a number, or a date',
    ],
    ['a return before its invoke', { ...put, invoke: 3 }, 'before its invoke'],
    ['an ok operation without return', { ...put, return: null }, '"return": expected a time'],
    ['an operation the model does not know', { ...put, op: 'push' }, 'unknown to the model kv'],
    ['a cas without a pair', { ...put, op: 'cas', result: true }, '"value": expected [from, to]'],
    ['a cas without an outcome', { ...put, op: 'cas', value: [1, 2] }, 'expected true or false'],
    ['a line that is not an object', 7, 'expected an object'],
  ])('rejects %s, with file and line', async (_name, bad, message) => {
    const good = { ...put, process: 9 };
    await expect(read(jsonLines(good, bad))).rejects.toThrow(/^h\.jsonl:2: /);
    await expect(read(jsonLines(good, bad))).rejects.toThrow(message);
  });

  it('rejects overlapping calls of one process, duplicate operations and unmatched events', async () => {
    const overlapping = { ...put, invoke: 1, return: 4 };
    const longPut = { ...put, return: 3 };
    await expect(read(jsonLines(longPut, overlapping))).rejects.toThrow(
      'h.jsonl:2: process 1 calls while its operation of line 1',
    );
    await expect(read(jsonLines(put, put))).rejects.toThrow('h.jsonl:2: duplicate');
    const call = { type: 'invoke', process: 1, op: 'get', key: 'k' };
    await expect(read(jsonLines(call, call))).rejects.toThrow('pending since line 1');
    const returnEvent = { type: 'return', process: 2, status: 'ok', result: 1 };
    await expect(read(jsonLines(call, returnEvent))).rejects.toThrow(
      'h.jsonl:2: process 2 returns, but',
    );
    await expect(read(jsonLines(call, put))).rejects.toThrow(
      'a line of operations in a file of events',
    );
  });

  it('rejects a truncated last line unless recovery is enabled', async () => {
    const truncatedText = jsonLines(put) + JSON.stringify({ ...put, process: 2 }).slice(0, 30);
    await expect(read(truncatedText)).rejects.toThrow('h.jsonl:2: the last line is truncated');
    expect((await read(truncatedText, { recover: true })).count).toBe(1);
    await expect(read(`${jsonLines(put)}{\n${jsonLines(put)}`, { recover: true })).rejects.toThrow(
      'h.jsonl:2: each line must be one JSON value',
    );
  });

  it('merges operations with the same idempotency token', async () => {
    const first = { ...put, status: 'info', return: null, token: 't' };
    const retry = { ...put, invoke: 5, return: 8, token: 't' };

    const columns = await read(jsonLines(first, retry));

    expect(columns.count).toBe(1);
    // The status column encodes ok as 0, failed as 1 and an unknown outcome as 2.
    expect([columns.invoke[0], columns.end[0], columns.status[0]]).toEqual([0, 8, 0]);
  });
});

describe('createHistoryRecorder', () => {
  it('writes a readable history in which pending calls have an unknown outcome, even if the last line is truncated', async () => {
    const to = join(folder, 'recorded.jsonl');
    let now = 0;
    const recorder = createHistoryRecorder({ to, clock: () => (now += 1) });
    recorder.invoke({ process: 1, op: 'put', key: 'k', value: 'a' });
    recorder.return(1, 'ok');
    recorder.invoke({ process: 1, op: 'get', key: 'k' });
    recorder.invoke({ process: 2, op: 'get', key: 'k' });
    recorder.return(2, 'ok', 'a');
    expect(() => recorder.invoke({ process: 1, op: 'get', key: 'k' })).toThrow(
      'already has a pending operation',
    );
    expect(() => recorder.return(3, 'ok')).toThrow('process 3 returns');
    recorder.close();
    const contents = readFileSync(to, 'utf8');

    const columns = await read(contents + '{"type":"ret', { recover: true });

    expect([...columns.invoke]).toEqual([1, 3, 4]);
    expect([...columns.end]).toEqual([2, Infinity, 5]);
  });
});

describe('linearizeFiles', () => {
  const writeHistoryFile = (name: string, text: string): string => {
    const path = join(folder, name);
    writeFileSync(path, text);
    return path;
  };
  const get = { ...put, process: 2, op: 'get', value: null, invoke: 2, return: 3 };

  it('returns the worst verdict, with its reason and operations', async () => {
    const good = writeHistoryFile('good.jsonl', jsonLines(put, { ...get, result: 'ä' }));
    const bad = writeHistoryFile('bad.jsonl', jsonLines(put, { ...get, result: null }));

    const result = await linearizeFiles([good, bad], { model: 'kv' });

    expect(result.verdict).toBe('violation');
    expect(result.operations).toBe(4);
    expect(result.operationsInvolved).toHaveLength(2);
    expect(result.files.map(({ verdict }) => verdict)).toEqual(['ok', 'violation']);
    expect(resultText(result.files[1] as (typeof result.files)[0])).toContain('is stale');
  });

  it('rejects missing files, empty histories and unknown models', async () => {
    const empty = writeHistoryFile('empty.jsonl', '');
    await expect(linearizeFiles([], { model: 'kv' })).rejects.toThrow('no history file');
    await expect(linearizeFiles([empty], { model: 'kv' })).rejects.toThrow('no operation');
    await expect(linearizeFiles([empty], { model: 'tree' })).rejects.toThrow(
      'unknown model "tree"',
    );
    const missing = join(folder, 'missing.jsonl');
    await expect(linearizeFiles([missing], { model: 'kv' })).rejects.toThrow('cannot be read');
  });
});
