/**
 * The current build can run a region folder that the first release (8fc4b4c) wrote: every key is
 * present, archiving continues, and the region accepts writes.
 */
import { execFile } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { FilledNode } from '../../src/services/backup/filledNode.ts';
import { readRegion } from '../../src/services/region/regionConfig.ts';
import { freePorts } from '../../src/services/local/freePorts.ts';
import { groupOf } from '../../src/storage/placement.ts';
import { startProcessRegion } from '../triad/process/processRegion.ts';
import type { ProcessRegion } from '../triad/process/processRegion.ts';

const releasedFolder = join(import.meta.dirname, 'region');
const main = join(import.meta.dirname, '../../dist/src/main.js');

/** The items that result from the recorded puts, a delete and a conditional put. */
const expectedItems: Readonly<Record<string, string | null>> = {
  ...Object.fromEntries([0, 1, 2, 3].map((i) => [`key-${i}`, `newer ${i}`])),
  ...Object.fromEntries([4, 5, 6, 7, 8, 9].map((i) => [`key-${i}`, `value ${i}`])),
  'key-10': 'changed',
  'key-11': null,
  'näme ✓ 🙂': 'wörld\0\n',
  large: 'abc'.repeat(700),
};

/** Copies the region and assigns free ports, because the original ones may be in use. */
async function copyWithFreePorts(folder: string): Promise<void> {
  cpSync(releasedFolder, folder, { recursive: true });
  const path = join(folder, 'region.json');
  const region = await readRegion(path);
  const ports = await freePorts(2 * region.nodes.length + 1, '127.0.0.1');
  const nextAddress = (): { host: string; port: number } => ({
    host: '127.0.0.1',
    port: ports.pop()!,
  });
  const nodes = region.nodes.map((node) => ({
    ...node,
    address: nextAddress(),
    http: nextAddress(),
  }));
  writeFileSync(path, JSON.stringify({ ...region, control: nextAddress(), nodes }));
}

let region: ProcessRegion;
beforeAll(async () => {
  region = await startProcessRegion({ groups: 2, prepare: copyWithFreePorts });
});
afterAll(() => region.close());

it('holds everything that was written, and accepts writes', async () => {
  const read = async (key: string): Promise<[string, string | null]> => [
    key,
    await region.client.get(key),
  ];
  expect(Object.fromEntries(await Promise.all(Object.keys(expectedItems).map(read)))).toEqual(
    expectedItems,
  );
  await region.client.put('key-11', 'back');
  expect(await region.client.get('key-11')).toBe('back');
});

it('is restored from its archive alone, with a warning that completeness cannot be proved', async () => {
  const data = mkdtempSync(join(tmpdir(), 'triad-released-'));
  onTestFinished(() => rmSync(data, { recursive: true }));
  const restoreTo = (time: string) =>
    promisify(execFile)(process.execPath, [
      main,
      'restore',
      '--from',
      releasedFolder,
      '--data',
      data,
      '--to',
      time,
    ]);
  await expect(restoreTo('2026-02-30T00:00:00Z')).rejects.toThrow('not a valid timestamp');
  const { stdout, stderr } = await restoreTo('latest');
  expect(stderr).toMatch(/warning: .*without timestamps.*warning: .*cannot prove/s);
  expect(stdout).toContain(`Restored 2 groups in ${data}. Start`);
  const node = await FilledNode.open(join(data, 'n1'));
  const valueOf = (key: string): string | null => {
    const value = node.items!.get(groupOf(key, 2), Buffer.from(key));
    return value === undefined ? null : Buffer.from(value).toString();
  };
  const items = Object.fromEntries(Object.keys(expectedItems).map((key) => [key, valueOf(key)]));
  await node.close();
  expect(items).toEqual(expectedItems);
});

it('exits with 2 if its archive lacks a segment, and with 3 after a partial restore', async () => {
  const root = mkdtempSync(join(tmpdir(), 'triad-released-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const [from, data] = [join(root, 'from'), join(root, 'data')];
  cpSync(releasedFolder, from, { recursive: true, filter: (path) => !path.endsWith('06.segment') });
  const args = [main, 'restore', '--from', from, '--data', data, '--to', 'latest'];
  const run = promisify(execFile);
  await expect(run(process.execPath, args)).rejects.toMatchObject({ code: 2 });
  await expect(run(process.execPath, [...args, '--allow-partial'])).rejects.toMatchObject({
    code: 3,
    stdout: expect.stringContaining('Restored part of') as string,
  });
});

it('has replicas that agree with the archive', async () => {
  const args = [main, 'scrub', '--data', region.folder, '--json'];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  const { groups } = JSON.parse(stdout) as { groups: { verdict: string }[] };
  expect(groups.map(({ verdict }) => verdict)).toEqual(['equal', 'equal']);
});
