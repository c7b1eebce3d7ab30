/**
 * Tests a region whose replicas all report damage at once, as they would after a bug in the read
 * path.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import { expect, it, vi } from 'vitest';
import { fetchPage } from '../../../../src/services/region/fetchPage.ts';
import type { RegionStatus } from '../../../../src/services/control/status/regionStatus.ts';
import { freePorts } from '../../../../src/services/local/freePorts.ts';
import { startInProcessRegion } from '../../../../src/services/local/inProcessRegion.ts';
import type { RegionConfig } from '../../../../src/services/region/regionConfig.ts';
import { connect } from '../../../../src/services/requests/client.ts';
import { ItemsDamaged } from '../../../../src/storage/items/itemCodec.ts';
import { ItemStore } from '../../../../src/storage/items/itemStore.ts';

const testTimeoutMs = 120_000;

async function fetchMemberPhases({ control }: RegionConfig): Promise<readonly string[]> {
  const status = (await fetchPage(control, '/status')) as RegionStatus;
  return status.groups[0]!.members.map(({ phase }) => phase);
}

/** Reads a key from all nodes concurrently, until every replica has reported damage. */
async function readUntilAllDamaged(region: RegionConfig, key: string): Promise<void> {
  const storageNodes = region.nodes.filter(({ role }) => role === 'storage');
  while ((await fetchMemberPhases(region)).some((phase) => phase !== 'damaged')) {
    const clients = storageNodes.map((node) => connect([node], 1, { timeoutMs: 200 }));
    await Promise.allSettled(clients.map((client) => client.eventualGet(key)));
    for (const client of clients) client.close();
  }
}

it(
  'stops serving, keeps all data, and serves again after a restart',
  { timeout: testTimeoutMs },
  async () => {
    const folder = await mkdtemp(join(tmpdir(), 'triad-damaged-'));
    const [controlPort = 0] = await freePorts(1, '127.0.0.1');
    const options = { folder, groups: 1, inMemory: false, controlPort, leaseMs: 500 };
    const logger = pino({ level: 'silent' });
    const keys = Array.from({ length: 20 }, (_, i) => `k${i}`);
    const firstRun = await startInProcessRegion({ ...options, logger });
    const { value: originalValue } = ItemStore.prototype;
    try {
      const client = connect(firstRun.region.nodes, 1, { timeoutMs: testTimeoutMs });
      await Promise.all([...keys, 'note'].map((key) => client.put(key, `of ${key}`)));
      client.close();
      vi.spyOn(ItemStore.prototype, 'value').mockImplementation(function (
        this: ItemStore,
        group,
        key,
      ) {
        if (Buffer.from(key).toString() === 'note') throw new ItemsDamaged('a sum is wrong');
        return Reflect.apply(originalValue, this, [group, key]);
      });
      await readUntilAllDamaged(firstRun.region, 'note');
      const shortTimeoutClient = connect(firstRun.region.nodes, 1, { timeoutMs: 500 });
      await expect(shortTimeoutClient.get('k0')).rejects.toThrow('no leader found for k0');
      shortTimeoutClient.close();
      const health = await fetchPage(firstRun.region.nodes[0]!.http, '/health');
      expect(JSON.stringify(health)).toContain('do not wipe any node: restart them');
    } finally {
      vi.restoreAllMocks();
      await firstRun.close();
    }
    const secondRun = await startInProcessRegion({ ...options, logger });
    const client = connect(secondRun.region.nodes, 1, { timeoutMs: testTimeoutMs });
    const values = await Promise.all([...keys, 'note'].map((key) => client.get(key)));
    client.close();
    await secondRun.close();
    await rm(folder, { recursive: true });
    expect(values).toEqual([...keys, 'note'].map((key) => `of ${key}`));
  },
);
