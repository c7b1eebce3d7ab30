/**
 * The smallest region: one Paxos group on in-memory disks and an in-memory network. It has a
 * storage replica, which leads, and a log replica, which holds only the log. Only the leader has
 * items, so even eventually consistent reads are up to date.
 */
import type { ItemSnapshot } from '../../storage/items/itemSnapshot.ts';
import { realClock } from '../../platform/clock.ts';
import { memoryDisk } from '../../platform/memoryDisk.ts';
import { memoryWire } from '../../platform/memoryWire.ts';
import type { Address } from '../../platform/wire.ts';
import { readRangePage } from '../node/serving/rangeReader.ts';
import { program } from '../region/formats.ts';
import { StorageNode } from '../node/storageNode.ts';
import type { NodeEntry, RegionConfig } from '../region/regionConfig.ts';
import { defaultLimits } from '../replica/limits.ts';
import { connect } from '../requests/client.ts';
import type { Client } from '../requests/client.ts';
import type { RangeRequest } from '../requests/itemClient.ts';
import { readPage } from '../requests/itemRequests.ts';
import type { ItemsPage } from '../requests/itemRequests.ts';

/** A snapshot of all the region's items. */
export interface RegionSnapshot {
  get(key: string): Promise<string | null>;
  range(request: RangeRequest): Promise<ItemsPage>;
  close(): Promise<void>;
}

export interface MemoryRegion {
  readonly client: Client;
  readonly groups: number;
  snapshot(): RegionSnapshot;
  close(): Promise<void>;
}

const group = 1;
const addressOf = (host: string): Address => ({ host, port: 1 });

function nodeOf(role: NodeEntry['role']): NodeEntry {
  return { id: role, zone: role, role, address: addressOf(role), http: addressOf(role) };
}

const nodes = [nodeOf('storage'), nodeOf('log')];
const members = nodes.map(({ id, role }) => ({ replica: `${id}-1`, node: id, role }));

const region: RegionConfig = {
  region: 'local',
  control: addressOf('none'),
  nodes,
  groups: [{ number: group, members }],
  leaseMs: 2_000,
  driftMs: 100,
  inMemory: true,
};

/**
 * The interval at which the item store commits. It is short because snapshots and range reads copy
 * the writes since the last commit, and a commit needs no fsync here.
 */
const commitMs = 100;

function readerOf(snapshot: ItemSnapshot): RegionSnapshot {
  return {
    async get(key) {
      const value = await snapshot.get(Buffer.from(key));
      return value === undefined ? null : Buffer.from(value).toString();
    },
    async range({ from, until, isReverse = false, isEventual, itemsMax }) {
      const op = { kind: 'range', until, isReverse, isEventual, itemsMax } as const;
      return readPage(await readRangePage(snapshot, from, op));
    },
    close: () => snapshot.close(),
  };
}

/** Resolves once the group has a leader. `onFatalError` receives any error that stops a node. */
export async function startMemoryRegion(
  onFatalError: (error: Error) => void,
): Promise<MemoryRegion> {
  const wire = memoryWire();
  const start = (node: string): Promise<StorageNode> =>
    StorageNode.start({
      region,
      node,
      fresh: true,
      disk: memoryDisk(),
      itemsFolder: undefined,
      wire,
      fetchHealth: () => Promise.resolve({ program }),
      clock: realClock,
      limits: { ...defaultLimits, commitMs },
      onFatalError,
    });
  const [leader, follower] = await Promise.all([start('storage'), start('log')]);
  const replica = leader.replicas.get(group)!;
  // The nodes are connected after one turn of the event loop. Start the election then, without
  // waiting for a timer.
  await new Promise<void>((resolve) => realClock.soon(resolve));
  replica.tick(realClock.nowMs());
  const groups = region.groups.length;
  const client = connect(region.nodes, groups, { wire });
  const close = async (): Promise<void> => {
    client.close();
    await Promise.all([leader.close(), follower.close()]);
  };
  try {
    // A read of any key succeeds only once the group has a leader.
    await client.get('ready');
  } catch (error) {
    await close();
    throw error;
  }
  return { client, groups, snapshot: () => readerOf(replica.calls.snapshot(true)!), close };
}
