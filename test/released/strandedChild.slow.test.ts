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
  { timeout: 300_000 },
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
    await dev.halt('n3');
    const splitAt = async (thirds: number): Promise<number> => {
      await region.leaderOf(parent);
      return (await table.splitter.split('orders', keyHashAtFraction(thirds, 3))).child;
    };
    const children = [await splitAt(2), await splitAt(1)] as const;
    await dev.halt('n1');
    await dev.halt('n2');
    dev.resume('n3');
    const build = (group: number, source: string): Promise<void> =>
      eventually(async () => {
        const answer = await nodes.ask('n3', group, { kind: 'build', source }, 5_000);
        expect(answer).toMatchObject({ status: 'ok' });
      });
    await build(children[0], 'n1');
    await build(children[1], 'n2');
    dev.resume('n2');
    await eventually(async () => {
      const replicas = await replicasOn('n3');
      const [parentReplica, empty, filled] = [parent, ...children].map((number) =>
        replicas.find(({ group }) => group === number)!,
      );
      expect([empty!.epoch, empty!.copied, filled!.epoch]).toEqual([0, 0, 0]);
      // The second child's log begins at the second split.
      expect(filled!.base).toBeGreaterThan(0);
      expect(parentReplica!.commit).toBeGreaterThanOrEqual(filled!.base);
    });

    for (const [earlier, version] of [
      [release, currentBuild],
      [currentBuild, release],
    ] as const) {
      await dev.halt('n3', 'SIGTERM');
      await install(version);
      dev.resume('n3');
      const values = await eventually(() => Promise.all(keys.map((key) => table.client.get(key))));
      expect(values).toEqual(keys.map(() => earlier));
      // While n1 is down, every write needs the vote of n3.
      for (const key of keys) await table.client.put(key, version);
    }
  },
);
