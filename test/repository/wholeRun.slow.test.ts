/** Tests that the stage `code` accepts the shards of `models` only if they make a whole run. */
import { mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { readWholeRun } from './wholeRun.ts';

let folder: string;
const pathOf = (name: string): string => join(folder, `${name}.json`);

function write(name: string, fields: object): void {
  writeFileSync(pathOf(name), JSON.stringify({ verdict: 'ok', skipped: [], ...fields }));
}

const second = 'rest-2-of-2';
const writeSecond = (fields: object): void => write(second, { shard: '2/2', ...fields });
const skipping = (what: string, cause = 'shard'): object => ({ skipped: [{ what, cause }] });

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'bisim-shards-'));
  write('rest-1-of-2', { shard: '1/2', ...skipping('B') });
  writeSecond(skipping('A'));
});
afterEach(() => rmSync(folder, { recursive: true }));

it('reads every shard of a run, and none of another', () => {
  write('first', {});
  expect(readWholeRun(pathOf('rest')).map(({ shard }) => shard)).toEqual(['1/2', '2/2']);
  expect(readWholeRun(pathOf('first'))).toHaveLength(1);
});

it.each<[string, () => void, string]>([
  ['a missing shard', () => rmSync(pathOf(second)), `${second}.json is missing`],
  ['a stale shard', () => utimesSync(pathOf(second), 0, 0), `${second}.json is older`],
  ['a failed shard', () => writeSecond({ verdict: 'unknown' }), 'not a pass'],
  ['a copy of another shard', () => writeSecond({ shard: '1/2' }), 'another selection'],
  ['a shard with --only', () => writeSecond(skipping('C', 'only')), 'another selection'],
  ['shards of two divisions', () => write('rest-3-of-3', { shard: '3/3' }), 'different numbers'],
  ['shards beside a whole run', () => write('rest', {}), 'different numbers'],
])('rejects %s', (_, change, message) => {
  change();
  expect(() => readWholeRun(pathOf('rest'))).toThrow(message);
});
