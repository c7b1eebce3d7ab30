// Tests that a well-formed record that would fill the heap is refused with its line.

import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';

const cli = join(import.meta.dirname, '../../../../dist/conformance/cli.js');
const folder = mkdtempSync(join(tmpdir(), 'bisim-large-'));
afterAll(() => rmSync(folder, { recursive: true }));
const list = `[${'[],'.repeat(2_000_000)}1]`;

it.each([
  ['JSON', `\n{"process":1,"op":"write","value":${list},"invoke":1,"return":2,"status":"ok"}`],
  ['EDN', `\n{:type :ok :f :write :value ${list}}`],
  ['EDN lists', `\n{:type :ok :f :write :value [${'(1) '.repeat(600_000)}]}`],
  ['JSON objects', `\n{"process":1,"op":"write","value":[${'{},'.repeat(430_000)}1]}`],
  ['CSV', `client,op,value,start,end\n1,write,"${list}",1,2`],
])('refuses a record in %s', { tags: 'full' }, (name, text) => {
  writeFileSync(join(folder, name), text);
  const args = ['--max-old-space-size=48', cli, 'linearize', name];

  const { stderr } = spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8' });

  expect(stderr).toContain(`${name}:2: the record is too large for the heap`);
});

it.each([
  ['a long string', `"${'x'.repeat(10_000_000)}"`],
  ['many numbers', `[${'1,'.repeat(1_000_000)}1]`],
])('checks a record with %s that fits', (name, value) => {
  const line = `{"process":1,"op":"write","value":${value},"invoke":1,"return":2,"status":"ok"}\n`;
  const read = '{"process":1,"op":"read","result":null,"invoke":0,"return":0,"status":"ok"}\n';
  writeFileSync(join(folder, name), read + line);
  const args = ['--max-old-space-size=64', cli, 'linearize', name];

  expect(spawnSync(process.execPath, args, { cwd: folder }).status).toBe(0);
});
