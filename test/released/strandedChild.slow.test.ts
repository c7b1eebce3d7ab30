/**
 * Version 0.4.0 lets a copy displace a member that has missed a split, so that one more failure leaves
 * the child without a majority. Upgrading that node heals the child, and a rollback keeps it healed.
 */
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { realClock } from '../../src/platform/clock.ts';
import { securedWire } from '../../src/platform/wire.ts';
import { NodeControlClient } from '../../src/services/control/nodeControlClient.ts';
import { fetchNodeStatuses } from '../../src/services/node/status/nodeStatus.ts';
import type { GroupStatus } from '../../src/services/node/status/nodeStatus.ts';
import { keyHashAtFraction } from '../../src/storage/placement.ts';
import { createPlacedTable } from '../triad/process/placedTable.ts';
import { startProcessRegion } from '../triad/process/processRegion.ts';
import { currentBuild, isAvailable, programOf } from './programs.ts';

const release = '3d5b59af';
const keys = Array.from({ length: 16 }, (_, i) => `key ${i}`);
const eventually = <T>(check: () => Promise<T>): Promise<T> =>
  vi.waitFor(check, { timeout: 60_000, interval: 250 });

it.skipIf(!isAvailable(release))(
  'heals children that an empty and a filled copy have stranded',
  { tags: 'full', timeout: 300_000 },
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'triad-stranded-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const program = join(folder, 'main.js');
    const install = async (version: string): Promise<void> => {
      rmSync(program, { force: true });
      symlinkSync(await programOf(version), program);
    };
    await install(release);
    const region = await startProcessRegion({ groups: 1, program });
    onTestFinished(() => region.close());
    const { dev } = region;
    const nodes = new NodeControlClient({
      region: dev.region,
      wire: securedWire(undefined),
      clock: realClock,
    });
    onTestFinished(() => nodes.close());
    const replicasOn = async (node: string): Promise<readonly GroupStatus[]> => {
      const statuses = await fetchNodeStatuses(dev.region, undefined);
      return statuses.find((status) => status?.node === node)!.groups;
    };
    await dev.halt('l1');
    const table = await createPlacedTable(region, 'orders');
    onTestFinished(() => table.close());
    for (const key of keys) await table.client.put(key, release);
    const parent = Math.max(...(await replicasOn('n1')).map(({ group }) => group));

    await dev.halt('control');
    /** Splits the table without n3, which then builds the child while it is the only node. */
    const displaceMember = async (thirds: number): Promise<number> => {
      await dev.halt('n3', 'SIGTERM');
      await region.leaderOf(parent);
      const { child } = await table.splitter.split('orders', keyHashAtFraction(thirds, 3));
      await region.leaderOf(child);
      await dev.halt('n1');
      await dev.halt('n2');
      dev.resume('n3');
      await eventually(async () => {
        const answer = await nodes.ask('n3', child, { kind: 'build', source: 'n2' }, 5_000);
        expect(answer).toMatchObject({ status: 'ok' });
      });
      return child;
    };
    const replicaOf = async (number: number): Promise<GroupStatus> =>
      (await replicasOn('n3')).find(({ group }) => group === number)!;

    const filled = await displaceMember(2);
    dev.resume('n2');
    await eventually(async () => {
      // A child's log begins at the split.
      const { base: splitSlot } = await replicaOf(filled);
      expect(splitSlot).toBeGreaterThan(0);
      expect((await replicaOf(parent)).commit).toBeGreaterThanOrEqual(splitSlot);
    });
    dev.resume('n1');
    const empty = await displaceMember(1);
    expect(await replicaOf(filled)).toMatchObject({ epoch: 0 });
    expect(await replicaOf(empty)).toMatchObject({ epoch: 0, copied: 0 });
    await dev.halt('n3', 'SIGTERM');
    dev.resume('n2');
    await eventually(() => replicasOn('n2'));

    for (const [earlier, version] of [
      [release, currentBuild],
      [currentBuild, release],
    ] as const) {
      await install(version);
      dev.resume('n3');
      const values = await eventually(() => Promise.all(keys.map((key) => table.client.get(key))));
      expect(values).toEqual(keys.map(() => earlier));
      // While n1 is down, every write needs the vote of n3.
      for (const key of keys) await table.client.put(key, version);
      await dev.halt('n3', 'SIGTERM');
    }
  },
);
