// Tests reading the histories of Porcupine, a linearizability checker for Go. Go programs usually
// have one struct for all inputs and one for all outputs, so unused fields hold zero values.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { linearizeFiles } from '../../withoutConfig.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-go-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function verdictOf(operations: readonly string[]): Promise<string> {
  writeFileSync(join(folder, 'h.json'), `[${operations.join(',')}]`);
  const { files } = await linearizeFiles([join(folder, 'h.json')], {});
  return files[0]?.verdict as string;
}

/** Non-overlapping Porcupine operations, as Go's json.Marshal writes them. */
function marshal(calls: readonly (readonly [input: object, output: unknown])[]): string[] {
  return calls.map(([Input, Output], at) => {
    return JSON.stringify({ ClientId: at, Input, Call: 10 * at, Output, Return: 10 * at + 5 });
  });
}

describe('Porcupine operations whose unused fields hold zero values', () => {
  it.each([
    [
      'a boolean field selects the operation',
      (readValue: string) => [
        [
          { Put: false, K: 'a', V: '' },
          { Found: false, V: '', Unknown: false },
        ] as const,
        [
          { Put: true, K: 'a', V: 'x' },
          { Found: false, V: '', Unknown: false },
        ] as const,
        [
          { Put: false, K: 'a', V: '' },
          { Found: false, V: '', Unknown: true },
        ] as const,
        [
          { Put: false, K: 'a', V: '' },
          { Found: readValue !== '', V: readValue, Unknown: false },
        ] as const,
      ],
    ],
    [
      'the output is the bare value, and an empty string means absent',
      (readValue: string) => [
        [{ Key: 0, Write: false, Value: '' }, ''] as const,
        [{ Key: 0, Write: true, Value: 'x' }, null] as const,
        [{ Key: 0, Write: false, Value: '' }, readValue] as const,
      ],
    ],
  ])('%s', async (_name, calls) => {
    expect(await verdictOf(marshal(calls('x')))).toBe('ok');
    expect(await verdictOf(marshal(calls('')))).toBe('violation');
    expect(await verdictOf(marshal(calls('y')))).toBe('violation');
  });

  it('checks a register that starts at 0 and has no key', async () => {
    const get = { Op: 'get', Value: 0 };
    const set = { Op: 'set', Value: 7 };
    expect(
      await verdictOf(
        marshal([
          [get, 0],
          [set, 7],
          [get, 7],
        ]),
      ),
    ).toBe('ok');
    expect(
      await verdictOf(
        marshal([
          [get, 0],
          [set, 7],
          [get, 0],
        ]),
      ),
    ).toBe('violation');
  });

  it('treats an operation whose return time is the largest int64 as pending', async () => {
    const [put = '', get = ''] = marshal([
      [{ Op: 'put', Key: 'a', Value: 'x' }, {}],
      [{ Op: 'get', Key: 'a', Value: '' }, { Value: '' }],
    ]);
    expect(await verdictOf([put, get])).toBe('violation');
    const pending = put.replace('"Return":5', '"Return":9223372036854775807');
    expect(await verdictOf([pending, get])).toBe('ok');
  });
});
