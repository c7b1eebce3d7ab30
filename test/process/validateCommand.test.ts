/** `triad validate`, as somebody has it who has the package alone: on what a region of processes wrote. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { hasJava } from '../toolkit/tlcPresent.ts';
import { processRegion } from './processRegion.ts';

const main = join(import.meta.dirname, '../../dist/src/main.js');
const folder = mkdtempSync(join(tmpdir(), 'triad-validate-'));
afterAll(() => rmSync(folder, { recursive: true }));

function validate(name: string): { exit: number | null; said: string } {
  const args = [main, 'validate', join(folder, name)];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  return { exit: status, said: stdout + stderr };
}

it.skipIf(!hasJava)('accepts what triad dev --record wrote', { timeout: 300_000 }, async () => {
  const record = join(folder, 'run');
  const region = await processRegion({ groups: 1, record });
  await region.client.put('k', 'v');
  await region.close();
  const { exit, said } = validate('run');
  expect(exit, said).toBe(0);
  expect(said).toMatch(/^accepted .*group-1\.ndjson: \d+ events$/m);
});

it('says of a folder without recordings what to name', () => {
  mkdirSync(join(folder, 'empty'));
  const { exit, said } = validate('empty');
  expect([exit, said]).toEqual([2, expect.stringMatching(/no recordings\. Pass the folder/)]);
});
