// In a table without statuses, a column that is not read may mark the operations that failed.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { linearizeFiles } from '../../withoutConfig.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-outcomes-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Each call is "op value extra", and they follow each other on one key. */
async function verdictOf(column: string, calls: readonly string[], form = {}): Promise<string> {
  const rows = calls.map((call, i) => {
    const [op, value, extra] = call.split(' ');
    const cells = op === 'put' ? `${value},` : `,${value}`;
    return `${i % 2},${op},k,${cells},${2 * i},${2 * i + 1},${extra}`;
  });
  const file = join(folder, 'history.csv');
  writeFileSync(file, [`process,op,key,value,result,invoke,return,${column}`, ...rows].join('\n'));
  return (await linearizeFiles([file], { form })).verdict;
}

describe.each([
  ['landed', 'true', 'false'],
  ['dropped', '0', '1'],
  ['failed', '0', '1'],
  ['reply', 'DONE', 'REFUSED'],
  ['http', '200', '503'],
  ['landed', 't', 'f'],
  ['dropped', 'no', 'yes'],
  ['grpc', '0', '9'],
  ['reply', 'OK', 'ECONNREFUSED'],
  ['http', '', '409'],
  ['ERRNO', '', '111'],
  ['errstr', '', 'full'],
  ['reply', 'OK', 'indeterminate'],
  ['rpc.exception', '', 'тайм-аут'],
  ['lastException', 'none', 'Deadlock'],
  ['note', 'ok', 'unknown'],
  ['reply', '-', 'ConditionalCheckFailedException'],
])('with the column %s', (column, success, failure) => {
  const writes = [`put a ${success}`, `put b ${failure}`];

  it('does not pass a read of a marked write', async () => {
    expect(await verdictOf(column, [...writes, `get b ${success}`])).toBe('unknown');
  });

  it('does not fail a read that misses a marked write', async () => {
    expect(await verdictOf(column, [...writes, `get a ${success}`])).toBe('unknown');
  });

  it('passes that read if all calls are declared to have succeeded', async () => {
    const calls = [...writes, `get b ${success}`];
    expect(await verdictOf(column, calls, { statuses: 'ok' })).toBe('ok');
  });

  it('does not fail if one marked write has landed, and another has not', async () => {
    const calls = [...writes, `get b ${success}`, `put c ${failure}`, `get b ${success}`];
    expect(await verdictOf(column, calls)).toBe('unknown');
  });

  it('does not fail the placeholder of a marked read', async () => {
    const calls = [`put a ${success}`, `get -1 ${failure}`, `get a ${success}`];
    expect(await verdictOf(column, calls)).toBe('unknown');
  });

  it('fails a read that is stale in every reading', async () => {
    const calls = [...writes, `get a ${success}`, `put c ${success}`, `get a ${success}`];
    expect(await verdictOf(column, calls)).toBe('violation');
  });
});

it.each([
  ['http', ['put a 200', 'put b 503', 'put c ECONNRESET', 'get b 304']],
  ['http', ['put a 200', 'put b 409', 'get b 200', 'put c 0']],
  ['landed', ['put a true', 'put b false', 'get b -']],
  ['acked', ['put a true', 'put b false', 'get b true', 'get b false']],
])('does not pass a read of a marked write beside other values of %s', async (column, calls) => {
  expect(await verdictOf(column, calls)).toBe('unknown');
});

it.each([
  { http: '409' },
  { exception: {} },
  { details: { error: 'busy' } },
  { cause: { message: 'conflict' } },
])('does not pass a read of a write with %j', async (fields) => {
  const records = [
    { op: 'put', value: 'a' },
    { op: 'put', value: 'b', ...fields },
    { op: 'get', result: 'b' },
  ].map((each, i) => ({ client: 'c', key: 'k', start: 2 * i, end: 2 * i + 1, ...each }));
  const file = join(folder, 'history.jsonl');
  writeFileSync(file, records.map((each) => JSON.stringify(each)).join('\n'));
  expect((await linearizeFiles([file], {})).verdict).toBe('unknown');
});

it('does not pass a read of the only write, which was not applied', async () => {
  expect(await verdictOf('applied', ['put a false', 'get a true'])).toBe('unknown');
});

it.each([
  ['leader', ['put a true', 'get a true']],
  ['leader', ['put a true', 'get a false', 'put b false', 'get b true']],
  ['from_cache', ['put a false', 'get a true', 'get a false']],
  ['is_write', ['put a true', 'get a false']],
  ['timeout_ms', ['put a 500', 'get a 500']],
  ['timeout_ms', ['put a 500', 'get a ']],
  ['referrer', ['put a home', 'get a ', 'put b ']],
  ['latency_ms', ['put a 450', 'get a 20', 'put b 230', 'get b 12']],
  ['is_deleted', ['put a false', 'get a false']],
  ['table', ['put a timeline', 'get a users']],
  ['attempt', ['put a 1', 'put b 2', 'get b 1']],
  ['landed', ['put a true', 'put b false', 'put c true', 'get c true', 'get c false']],
])('passes with the harmless column %s', async (column, calls) => {
  expect(await verdictOf(column, calls)).toBe('ok');
});

it.each([
  ['found', '', 'true', 'false'],
  ['http', '200', '200', '404'],
  ['reply', 'DONE', 'DONE', 'NotFound'],
])('fails a lost write although %s marks the empty read', async (column, put, hit, miss) => {
  const calls = [`put a ${put}`, `get a ${hit}`, `get  ${miss}`];
  expect(await verdictOf(column, calls)).toBe('violation');
});

it('fails a stale read that a flag only describes', async () => {
  const calls = ['put a false', 'put b false', 'get b false', 'get a true'];
  expect(await verdictOf('from_cache', calls)).toBe('violation');
});
