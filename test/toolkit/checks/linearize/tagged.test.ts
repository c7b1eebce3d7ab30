// Tests reading histories whose requests and responses are tagged unions, as Rust's enums are.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { linearizeFiles } from '../../withoutConfig.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-tagged-'));
afterAll(() => rmSync(folder, { recursive: true }));

type RequestAndResponse = [call: unknown, answer: unknown];

/**
 * Each layout encodes a put of 1 and then a get that returns `readValue`. Some also have a failed get in
 * between.
 */
const layouts: [string, (readValue: unknown) => RequestAndResponse[]][] = [
  [
    'Rust enums',
    (readValue) => [
      [{ Put: { key: 'a', value: 1 } }, 'Done'],
      [{ Get: { key: 'a' } }, { Error: 'timeout' }],
      [{ Get: { key: 'a' } }, { Ok: { Value: readValue } }],
    ],
  ],
  [
    'requests with a type field',
    (readValue) => [
      [
        { type: 'put', key: 'a', value: 1 },
        { type: 'put', revision: 2 },
      ],
      [{ type: 'get', key: 'a' }, { type: 'error' }],
      [
        { type: 'get', key: 'a' },
        { type: 'get', value: readValue, revision: 2 },
      ],
    ],
  ],
  [
    'responses that omit a missing value',
    (readValue) => [
      [{ op: 'put', key: 'a', value: 1 }, {}],
      [{ op: 'get', key: 'a' }, readValue === null ? {} : { value: readValue }],
    ],
  ],
];

async function verdictOf(records: readonly object[]): Promise<string> {
  const file = join(folder, 'h.jsonl');
  writeFileSync(file, records.map((each) => JSON.stringify(each)).join('\n'));
  const { files } = await linearizeFiles([file], {});
  return files[0]?.verdict as string;
}

describe('requests and responses that are nested objects', () => {
  it.each(layouts)('%s', async (_name, pairs) => {
    const records = (readValue: unknown): object[] =>
      pairs(readValue).map(([request, response], at) => {
        return { client: 1, request, response, call: 2 * at, return: 2 * at + 1 };
      });
    expect(await verdictOf(records(1))).toBe('ok');
    expect(await verdictOf(records(2))).toBe('violation');
    expect(await verdictOf(records(null))).toBe('violation');
  });

  it('reads a field that holds both the end time and the response', async () => {
    const put = { client: 1, op: { Put: { key: 'a', value: 1 } }, call: 0, ret: [1, 'Ok'] };
    const get = { client: 2, op: { Get: { key: 'a' } }, call: 2, ret: [3, { Value: 2 }] };
    expect(await verdictOf([put, { ...get, ret: [3, { Value: 1 }] }])).toBe('ok');
    expect(await verdictOf([put, get])).toBe('violation');
    expect(await verdictOf([put, { ...get, ret: null }])).toBe('unknown');
  });
});
