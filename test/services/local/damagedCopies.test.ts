/**
 * Tests a region whose replicas all report damage at once, as they would after a bug in the read
 * path.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import { expect, it, vi } from 'vitest';
import { fetchPage } from '../../../src/services/region/fetchPage.ts';
import type { RegionStatus } from '../../../src/services/control/regionStatus.ts';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import { startInProcessRegion } from '../../../src/services/local/inProcessRegion.ts';
import type { RegionConfig } from '../../../src/services/region/regionConfig.ts';
import { connect } from '../../../src/services/requests/client.ts';
import { ItemsDamaged } from '../../../src/storage/items/itemCodec.ts';
import { ItemStore } from '../../../src/storage/items/itemStore.ts';

const limitMs = 120_000;

async function phases({ control }: RegionConfig): Promise<readonly string[]> {
  const status = (await fetchPage(control, '/status')) as RegionStatus;
  return status.groups[0]!.members.map(({ phase }) => phase);
}

/** Reads a key from all nodes concurrently, until every replica has reported damage. */
async function readUntilAllDamaged(region: RegionConfig, key: string): Promise<void> {
  const storage = region.nodes.filter(({ role }) => role === 'storage');
  while ((await phases(region)).some((phase) => phase !== 'damaged')) {
    const clients = storage.map((node) => connect([node], 1, { timeoutMs: 200 }));
    await Promise.allSettled(clients.map((client) => client.eventualGet(key)));
    for (const client of clients) client.close();
  }
}

it(
  'stops serving, keeps all data, and serves again after a restart',
  { timeout: limitMs },
  async () => {
    const folder = await mkdtemp(join(tmpdir(), 'triad-damaged-'));
    const [controlPort = 0] = await freePorts(1, '127.0.0.1');
    const options = { folder, groups: 1, inMemory: false, controlPort, leaseMs: 500 };
    const logger = pino({ level: 'silent' });
    const keys = Array.from({ length: 20 }, (_, i) => `k${i}`);
    const first = await startInProcessRegion({ ...options, logger });
    const { value } = ItemStore.prototype;
    try {
      const client = connect(first.region.nodes, 1, { timeoutMs: limitMs });
      await Promise.all([...keys, 'note'].map((key) => client.put(key, `of ${key}`)));
      client.close();
      vi.spyOn(ItemStore.prototype, 'value').mockImplementation(function (
        this: ItemStore,
        group,
        key,
      ) {
        if (Buffer.from(key).toString() === 'note') throw new ItemsDamaged('a sum is wrong');
        return Reflect.apply(value, this, [group, key]);
      });
      await readUntilAllDamaged(first.region, 'note');
      const refused = connect(first.region.nodes, 1, { timeoutMs: 500 });
      await expect(refused.get('k0')).rejects.toThrow('no leader found for k0');
      refused.close();
      const health = await fetchPage(first.region.nodes[0]!.http, '/health');
      expect(JSON.stringify(health)).toContain('do not wipe any node: restart them');
    } finally {
      vi.restoreAllMocks();
      await first.close();
    }
    const second = await startInProcessRegion({ ...options, logger });
    const client = connect(second.region.nodes, 1, { timeoutMs: limitMs });
    const read = await Promise.all([...keys, 'note'].map((key) => client.get(key)));
    client.close();
    await second.close();
    await rm(folder, { recursive: true });
    expect(read).toEqual([...keys, 'note'].map((key) => `of ${key}`));
  },
);
