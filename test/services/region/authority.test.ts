/** Tests runs of `triad keys` that could lock the processes of a region out of it. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { makeKeys } from '../../../src/services/region/authority.ts';
import type { MadeKeys } from '../../../src/services/region/authority.ts';
import { BadConfig } from '../../../src/services/region/regionConfig.ts';
import { realDisk } from '../../../src/world/disk.ts';
import type { Disk } from '../../../src/world/disk.ts';
import { KeyFile } from '../../../src/world/keys.ts';
import { threeNodes } from './threeNodes.ts';

const region = threeNodes({ leaseMs: 1_000, driftMs: 50 });
const dayMs = 86_400_000;
const change = { changeAuthority: true };

let folder: string;
let disk: Disk;
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'triad-authority-'));
  disk = await realDisk(folder);
});
afterEach(() => rmSync(folder, { recursive: true }));

const make = (o: Partial<Parameters<typeof makeKeys>[0]> = {}): Promise<MadeKeys> =>
  makeKeys({ region, disk, changeAuthority: false, nowMs: Date.now(), ...o });
const texts = (): readonly string[] =>
  readdirSync(folder).map((name) => readFileSync(join(folder, name), 'utf8'));

it('changes nothing if the CA file is missing, or an outdated copy of it was restored', async () => {
  await expect(make(change)).rejects.toThrow('put authority.pem back');
  await make();
  const path = join(folder, 'authority.pem');
  const outdated = readFileSync(path);
  writeFileSync(join(folder, 'left.metadata.pem'), readFileSync(join(folder, 'client.pem')));
  for (let step = 0; step < 2; step += 1) await make(change);
  for (const spoil of [() => rmSync(path), () => writeFileSync(path, outdated)]) {
    spoil();
    const before = texts();
    await expect(make()).rejects.toThrow(BadConfig);
    await expect(make(change)).rejects.toThrow('put authority.pem back');
    expect(texts()).toEqual(before);
  }
});

it('repeats an interrupted step of a CA rotation, whether or not a rotation is requested', async () => {
  await make();
  const rename: Disk['rename'] = (from, to) =>
    to === 'n1.node.pem' ? Promise.reject(new Error('cut short')) : disk.rename(from, to);
  const steps = [];
  for (const again of [change, {}, change]) {
    await expect(make({ ...change, disk: { ...disk, rename } })).rejects.toThrow('cut short');
    steps.push((await make(again)).step);
  }
  expect([...steps, (await make()).step]).toEqual(['believed', 'signs', 'alone', undefined]);
});

it('lets only one of two concurrent runs write', async () => {
  const ends = await Promise.allSettled([make(), make()]);
  const refused = ends.flatMap((end) => (end.status === 'rejected' ? String(end.reason) : []));
  expect(refused).toEqual([expect.stringContaining('another `triad keys`')]);
});

it('reports that certificates expire together with their CA', async () => {
  const old = await make({ nowMs: Date.now() - 3_644.5 * dayMs });
  expect([old.authorityDaysLeft, (await make()).authorityDaysLeft]).toEqual([undefined, 5]);
  const { endsMs } = new KeyFile(join(folder, 'client.pem'));
  expect(Math.floor((endsMs - Date.now()) / dayMs)).toBe(5);
});
