/**
 * Tests the reports and errors of the history checker for unusual input: comment lines, unknown
 * fields, control characters, and transactions in the EDN format of Jepsen's checker Knossos.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import {
  linearizeFile,
  type LinearizeOptions,
} from '../../../../conformance/checks/linearize/linearizeFiles.ts';
import { resultText } from './resultText.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-odd-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function reportFor(
  lines: readonly unknown[],
  options: LinearizeOptions = {},
): Promise<string> {
  const path = join(folder, 'h');
  writeFileSync(
    path,
    lines.map((each) => `${typeof each === 'string' ? each : JSON.stringify(each)}\n`).join(''),
  );
  const result = await linearizeFile(path, { name: 'h', ...options });
  const blocking = result.gaps.filter(({ isFatal }) => isFatal).map(({ text }) => text);
  return [resultText(result), ...blocking.filter((text) => text !== result.reason)].join('\n');
}

const put = { process: 1, op: 'put', key: 'k', value: 1, invoke: 1, return: 2, status: 'ok' };

it.each(['// first try', '/* run 2 */', 'Starting'])(
  'rejects the non-JSON first line %s, with its line number',
  async (line) => {
    await expect(reportFor([line, put, put])).rejects.toThrow(/^h:1: /);
  },
);

it.each([
  ['Token', [{ ...put, Token: 'a' }]],
  ['start_ns', [{ type: 'invoke', process: 1, op: 'put', key: 'k', value: 1, start_ns: 5 }]],
  ['shard', ['client,op,key,value,start_ns,end_ns,shard', '1,put,k,1,1,2,a']],
  ['ky', ['{:type :invoke :process 1 :f :write :value 1 :time 3 :ky 2}']],
])('names the ignored field %s and no other', async (field, lines) => {
  expect((await reportFor(lines)).match(/the field .* is not read/g)).toEqual([
    `the field "${field}" is not read`,
  ]);
});

it.each([
  ['old_value', 'ignored-field'],
  ['returned', 'ignored-field'],
  ['procss', 'ignored-field'],
  ['process_id', 'suspect-input'],
  ['op_index', 'suspect-input'],
  ['key_size', 'suspect-input'],
  ['progress', 'suspect-input'],
])('reports the unread field %s as %s', async (name, id) => {
  const path = join(folder, 'unread');
  writeFileSync(path, `${JSON.stringify({ ...put, [name]: 2 })}\n`);
  const { gaps } = await linearizeFile(path, { name: 'h' });
  expect(gaps.find((each) => each.name === name)?.id).toBe(id);
});

const controlText = 'a\n::b\u001b\u009b\u2028';
const escaped = String.raw`a\n::b\u001b\u009b\u2028`;

it('escapes control characters in errors', async () => {
  await expect(reportFor([{ type: 'return', process: controlText, status: 'ok' }])).rejects.toThrow(
    escaped,
  );
});

const transaction = (process: number, steps: string): string =>
  ['invoke', 'ok']
    .map((type) => `{:type :${type} :f :txn :process ${process} :value [${steps}]}`)
    .join('\n');

it('checks Knossos transactions that repeat values, given an initial value', async () => {
  const writes = [transaction(1, '[:read :x 0] [:write :x 1]'), transaction(2, '[:write :x 1]')];
  expect(await reportFor(writes, { init: 0 })).toContain(': ok');
  expect(await reportFor([...writes, transaction(3, '[:read :x 0]')], { init: 0 })).toContain(
    ': violation',
  );
});

it.each([
  ['is allowed by read atomic', 'read-atomic', ': ok'],
  ['says nothing about sessions', 'strong-session-read-atomic', 'no process has more than one'],
  ['violates causal consistency', 'causal', 'causality-violation'],
])('an effect seen without its cause %s', async (_title, consistency, expected) => {
  const steps = ['[:w :x 1]', '[:r :x 1] [:w :y 1]', '[:r :y 1] [:r :x nil]'];
  expect(
    await reportFor(
      steps.map((each, at) => transaction(at, each)),
      { consistency },
    ),
  ).toContain(expected);
});
