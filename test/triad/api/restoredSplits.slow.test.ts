/**
 * Tests that a table can be restored from the archive after splits, with one owner per key hash.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { restoreTo } from '../../../src/services/backup/restoreTo.ts';
import { withFreePorts } from '../../../src/services/local/withFreePorts.ts';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import { wallMs } from '../../../src/platform/clock.ts';
import { SplitRegion } from './splitRegion.ts';
import { isLong } from '../../tier.ts';

const writesPerSplit = isLong ? 200 : 40;
let folder = '';
let ports: readonly number[] = [];
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'triad-restored-splits-'));
  ports = await freePorts(2, '127.0.0.1');
});
afterAll(() => rm(folder, { recursive: true }));

const table = {
  TableName: 'music',
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
};

async function withRegion<T>(
  regionFolder: string,
  work: (region: SplitRegion) => Promise<T>,
): Promise<T> {
  const region = await SplitRegion.start(regionFolder, ports);
  return work(region).finally(() => region.close());
}

it(
  'restores a table that has split, and lets it split again',
  { tags: 'full', timeout: 120_000 },
  async () => {
    const counts = await withRegion(folder, async (region) => {
      await region.send('CreateTable', table);
      const workload = region.startCounters('music', 20);
      for (let i = 0; i < 2; i += 1) {
        await region.waitForIncrements(workload, writesPerSplit);
        await region.split('music');
      }
      await region.waitForIncrements(workload, writesPerSplit);
      const finalCounts = (await workload.stop()).counts;
      // The group that this split creates receives no writes, so the archive has only its initial
      // snapshot.
      await region.split('music');
      await region.waitUntilArchived();
      return finalCounts;
    });
    const restoredFolder = join(folder, 'other');
    const [from, data] = [join(folder, 'region'), join(restoredFolder, 'region')];
    const atMs = wallMs();
    const firstRestore = await restoreTo({ from, data, atMs, assignAddresses: withFreePorts });
    // The restored region's own archive gives the same result, even before that region has run.
    const secondRestore = await restoreTo({
      from: data,
      data: join(folder, 'again'),
      atMs,
      assignAddresses: withFreePorts,
    });
    expect([secondRestore.atMs, secondRestore.groups]).toEqual([
      firstRestore.atMs,
      firstRestore.groups,
    ]);
    await withRegion(restoredFolder, async (region) => {
      expect(await region.scan('music')).toEqual(counts);
      const workload = region.startCounters('music', 20);
      await region.split('music', 'w');
      await region.waitForIncrements(workload, writesPerSplit);
      const { counts: laterCounts } = await workload.stop();
      const totalCounts = Object.fromEntries(
        Object.keys(counts).map((k) => [k, counts[k]! + laterCounts[k]!]),
      );
      expect(await region.scan('music')).toEqual(totalCounts);
    });
  },
);
