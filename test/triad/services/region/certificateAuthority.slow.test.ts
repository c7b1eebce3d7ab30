/**
 * Tests runs of `triad keys`, which issues a region's TLS certificates, that could lock the
 * region's processes out.
 *
 * A rotation of the certificate authority (CA) has three steps: `believed` (the new CA is trusted,
 * but the old one still signs), `signs` (the new CA signs) and `alone` (the old CA is removed).
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { makeKeys } from '../../../../src/services/region/certificateAuthority.ts';
import type { GeneratedKeys } from '../../../../src/services/region/certificateAuthority.ts';
import { BadConfig } from '../../../../src/services/region/regionConfig.ts';
import { realDisk } from '../../../../src/platform/disk.ts';
import type { Disk } from '../../../../src/platform/disk.ts';
import { KeyFile } from '../../../../src/platform/keys.ts';
import { threeNodes } from './threeNodes.ts';

const region = threeNodes({ leaseMs: 1_000, driftMs: 50 });
const dayMs = 86_400_000;
const rotation = { changeAuthority: true };

let folder: string;
let disk: Disk;
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'triad-authority-'));
  disk = await realDisk(folder);
});
afterEach(() => rmSync(folder, { recursive: true }));

const runKeys = (overrides: Partial<Parameters<typeof makeKeys>[0]> = {}): Promise<GeneratedKeys> =>
  makeKeys({ region, disk, changeAuthority: false, nowMs: Date.now(), ...overrides });
const readFiles = (): readonly string[] =>
  readdirSync(folder).map((name) => readFileSync(join(folder, name), 'utf8'));

it('`triad keys` changes nothing if the CA file is missing, or an outdated copy of it was restored', async () => {
  await expect(runKeys(rotation)).rejects.toThrow('put authority.pem back');
  await runKeys();
  const path = join(folder, 'authority.pem');
  const outdatedAuthority = readFileSync(path);
  writeFileSync(join(folder, 'left.metadata.pem'), readFileSync(join(folder, 'client.pem')));
  for (let step = 0; step < 2; step += 1) await runKeys(rotation);
  for (const corrupt of [() => rmSync(path), () => writeFileSync(path, outdatedAuthority)]) {
    corrupt();
    const filesBefore = readFiles();
    await expect(runKeys()).rejects.toThrow(BadConfig);
    await expect(runKeys(rotation)).rejects.toThrow('put authority.pem back');
    expect(readFiles()).toEqual(filesBefore);
  }
});

it(
  '`triad keys` repeats an interrupted step of a CA rotation, whether or not a rotation is requested',
  { tags: 'full' },
  async () => {
    await runKeys();
    const rename: Disk['rename'] = (from, to) =>
      to === 'n1.node.pem' ? Promise.reject(new Error('cut short')) : disk.rename(from, to);
    const steps = [];
    for (const retryOptions of [rotation, {}, rotation]) {
      await expect(runKeys({ ...rotation, disk: { ...disk, rename } })).rejects.toThrow(
        'cut short',
      );
      steps.push((await runKeys(retryOptions)).step);
    }
    expect([...steps, (await runKeys()).step]).toEqual(['believed', 'signs', 'alone', undefined]);
  },
);

it('only one of two concurrent runs of `triad keys` writes', async () => {
  const results = await Promise.allSettled([runKeys(), runKeys()]);
  const errors = results.flatMap((result) =>
    result.status === 'rejected' ? String(result.reason) : [],
  );
  expect(errors).toEqual([expect.stringContaining('another `triad keys`')]);
});

it('`triad keys` reports that certificates expire together with their CA', async () => {
  // This CA was created just under ten years ago, so it expires in five days.
  const oldKeys = await runKeys({ nowMs: Date.now() - 3_644.5 * dayMs });
  expect([oldKeys.authorityDaysLeft, (await runKeys()).authorityDaysLeft]).toEqual([undefined, 5]);
  const { expiresMs } = new KeyFile(join(folder, 'client.pem'));
  expect(Math.floor((expiresMs - Date.now()) / dayMs)).toBe(5);
});
