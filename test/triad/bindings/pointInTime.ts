/**
 * Checks `TableHistory`, which restores a table to a point in time, against
 * specs/backup/PointInTime.tla. It reads a real archive of segments, manifests and snapshots, while
 * writes, splits and uploads are simulated. An action returns false if it is disabled. `g` is a
 * group and `p` a key hash, and times are in seconds.
 */
import { defineRunningBinding } from '../../../conformance/project/binding/runningBinding.ts';
import { isArchiveLoss, TableHistory } from '../../../src/services/backup/tableHistory.ts';
import type { TableRestorePoint } from '../../../src/services/backup/tableHistory.ts';
import { memoryEngine } from '../../../src/storage/items/memoryEngine.ts';
import type { Scratch } from '../../../src/storage/items/scratchEngine.ts';
import {
  buildArchive,
  keyHashOf,
  tableId,
  timeMs,
  writeCountAt,
} from './pointInTime/archivedTable.ts';
import type { Entry, Upload } from './pointInTime/archivedTable.ts';

interface RestoreRequest {
  status: 'asked' | 'restored' | 'refused';
  readonly time: number;
  /** The groups that existed when the restore was requested. */
  readonly groups: ReadonlySet<number>;
  /** The slot of each group that the archive must reach before the restore can run. */
  readonly slots: Map<number, number>;
}

interface World {
  /** The key hashes. The spec calls a key hash a "place". */
  readonly keyHashes: readonly number[];
  readonly writesMax: number;
  /** A time after all others, which stands for a restore to the latest state. */
  readonly latestTime: number;
  now: number;
  /**
   * Each group's log, by the key hash at which its range starts, which is also its group number.
   */
  readonly logs: Map<number, readonly Entry[]>;
  readonly uploads: Upload[];
  point: RestoreRequest | undefined;
  /** For each key hash, the restored items: the group that each came from, and its write count. */
  restored: readonly ReadonlySet<{ readonly group: number; readonly item: number }>[];
}

const ownerOf = ({ logs }: World, keyHash: number): number =>
  Math.max(...[...logs.keys()].filter((group) => group <= keyHash));

function append(world: World, kind: Entry['kind'], keyHash: number): readonly Entry[] {
  const owner = ownerOf(world, keyHash);
  const log = [...world.logs.get(owner)!, { kind, place: keyHash, at: world.now }];
  world.logs.set(owner, log);
  return log;
}

/**
 * Returns a group's first and last archived slots, and the time of its first snapshot. Only a group
 * created by a split has such a snapshot.
 */
function archivedOf({ uploads }: World, g: number): { first: number; last: number; at: number } {
  const groupUploads = uploads.filter(({ group }) => group === g);
  const firstSnapshot = g > 1 ? groupUploads[0] : undefined;
  return {
    first: firstSnapshot?.log.length ?? 0,
    last: groupUploads.at(-1)?.log.length ?? 0,
    at: firstSnapshot?.now ?? 0,
  };
}

async function createScratch(): Promise<Scratch> {
  const engine = await memoryEngine();
  return { engine, close: () => engine.close() };
}

async function restore(world: World): Promise<boolean> {
  const { point: request, keyHashes } = world;
  if (request?.status !== 'asked' || request.slots.size < request.groups.size) return false;
  const history = new TableHistory({
    store: await buildArchive(world.uploads, keyHashes),
    scratch: createScratch,
  });
  const point: TableRestorePoint = {
    table: tableId,
    roots: [1],
    slots: Object.fromEntries([...request.slots].map(([group, slot]) => [group, slot + 1])),
    ...(request.time !== world.latestTime && { atMs: timeMs(request.time) }),
  };
  if (!(await history.hasArchived(point))) return false;
  const restored = keyHashes.map(() => new Set<{ group: number; item: number }>());
  try {
    for await (const { key, text } of history.keyedItems(point, new AbortController().signal)) {
      const [group = 0, item = 0] = text.split(' ').map(Number);
      restored[keyHashOf(key) - 1]!.add({ group, item });
    }
  } catch (error) {
    // A restore job retries after any error except data loss.
    if (!isArchiveLoss(error)) return false;
    request.status = 'refused';
    return true;
  }
  [request.status, world.restored] = ['restored', restored];
  return true;
}

export const pointInTimeBinding = defineRunningBinding<World>({
  name: 'pointInTime',
  spec: 'specs/backup/PointInTime.tla',
  hidden: ['past', 'acknowledged'],
  // Only Restore runs real code, and it reads a private copy of the archive.
  overlap: false,
  start: ({ PlacesMax, WritesMax, TimeMax }) => ({
    keyHashes: Array.from({ length: PlacesMax as number }, (_, i) => i + 1),
    writesMax: WritesMax as number,
    latestTime: (TimeMax as number) + 1,
    now: 1,
    logs: new Map([[1, []]]),
    uploads: [],
    point: undefined,
    restored: [],
  }),
  actions: {
    Advance: (world) => world.now < world.latestTime && (world.now += 1),
    Write: (world, { p }: { readonly p: number }) => {
      const counts = world.keyHashes.map((hash) =>
        writeCountAt(world.logs.get(ownerOf(world, hash))!, hash),
      );
      return counts.reduce((a, b) => a + b) < world.writesMax && append(world, 'write', p);
    },
    Split: (world, { p }: { readonly p: number }) =>
      !world.logs.has(p) && world.logs.set(p, append(world, 'split', p)),
    Archive: (world, { g }: { readonly g: number }) => {
      const [log = [], after] = [world.logs.get(g), archivedOf(world, g).last];
      return after < log.length && world.uploads.push({ group: g, after, log, now: world.now });
    },
    Request: (world, { time }: { readonly time: number }) => {
      if (world.point !== undefined || (time >= world.now && time !== world.latestTime))
        return false;
      world.point = { status: 'asked', time, groups: new Set(world.logs.keys()), slots: new Map() };
      return true;
    },
    // The restore records the current slot of one group.
    Mark: ({ point, logs }, { g }: { readonly g: number }) => {
      const isDue = point?.status === 'asked' && point.groups.has(g) && !point.slots.has(g);
      return isDue && point.slots.set(g, logs.get(g)!.length);
    },
    Restore: restore,
  },
  observe: (world) => ({
    now: world.now,
    logs: world.logs,
    archived: new Map([...world.logs.keys()].map((group) => [group, archivedOf(world, group)])),
    point: world.point ?? { status: 'none' },
    restored: world.restored,
  }),
  stop: () => undefined,
});
