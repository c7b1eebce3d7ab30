import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { linearizeFiles } from '../../../conformance/history.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-tagged-'));
afterAll(() => rmSync(folder, { recursive: true }));

type Pair = [call: unknown, answer: unknown];

/**
 * Each layout encodes a put of 1 and then a get that returns `seen`. Some also have a failed get in
 * between.
 */
const layouts: [string, (seen: unknown) => Pair[]][] = [
  [
    'Rust enums',
    (seen) => [
      [{ Put: { key: 'a', value: 1 } }, 'Done'],
      [{ Get: { key: 'a' } }, { Error: 'timeout' }],
      [{ Get: { key: 'a' } }, { Ok: { Value: seen } }],
    ],
  ],
  [
    'requests with a type field',
    (seen) => [
      [
        { type: 'put', key: 'a', value: 1 },
        { type: 'put', revision: 2 },
      ],
      [{ type: 'get', key: 'a' }, { type: 'error' }],
      [
        { type: 'get', key: 'a' },
        { type: 'get', value: seen, revision: 2 },
      ],
    ],
  ],
  [
    'responses that omit a missing value',
    (seen) => [
      [{ op: 'put', key: 'a', value: 1 }, {}],
      [{ op: 'get', key: 'a' }, seen === null ? {} : { value: seen }],
    ],
  ],
];

async function verdict(records: readonly object[]): Promise<string> {
  const file = join(folder, 'h.jsonl');
  writeFileSync(file, records.map((each) => JSON.stringify(each)).join('\n'));
  const { files } = await linearizeFiles([file], {});
  return files[0]?.verdict as string;
}

describe('requests and responses that are nested objects', () => {
  it.each(layouts)('%s', async (_name, pairs) => {
    const records = (seen: unknown): object[] =>
      pairs(seen).map(([request, response], at) => {
        return { client: 1, request, response, call: 2 * at, return: 2 * at + 1 };
      });
    expect(await verdict(records(1))).toBe('ok');
    expect(await verdict(records(2))).toBe('violation');
    expect(await verdict(records(null))).toBe('violation');
  });

  it('an end time that is paired with the response', async () => {
    const put = { client: 1, op: { Put: { key: 'a', value: 1 } }, call: 0, ret: [1, 'Ok'] };
    const get = { client: 2, op: { Get: { key: 'a' } }, call: 2, ret: [3, { Value: 2 }] };
    expect(await verdict([put, { ...get, ret: [3, { Value: 1 }] }])).toBe('ok');
    expect(await verdict([put, get])).toBe('violation');
    expect(await verdict([put, { ...get, ret: null }])).toBe('ok');
  });
});
