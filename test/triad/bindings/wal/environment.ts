/**
 * Simulates what happens to a write-ahead log from outside in specs/wal/Wal.tla: power loss, bit
 * flips, repair by peers, and snapshots of the item store. Each action returns the next state, or
 * undefined if it is disabled. A record's body and checksum are abstracted to 'right' or 'wrong'.
 */
import { init } from '../../../../src/protocol/wal.ts';
import type { DiskRecord, World } from './disk.ts';
import { lastPosition } from './disk.ts';
import { salvage } from './salvage.ts';

/** Every subset of a list. */
function subsets(list: readonly number[]): number[][] {
  const [head, ...rest] = list;
  if (head === undefined) return [[]];
  return subsets(rest).flatMap((subset) => [subset, [head, ...subset]]);
}

/**
 * Returns every file that a crash may leave: any prefix of the unsynced records may survive, each
 * of them may be damaged, and the last may be cut short (`whole: false`).
 */
function filesAfterCrash({ file, start, synced }: World): DiskRecord[][] {
  const files: DiskRecord[][] = [];
  for (let lastPosition = synced; lastPosition < start + file.length; lastPosition += 1) {
    const unsynced = Array.from({ length: lastPosition - synced }, (_, i) => synced + 1 + i);
    for (const damaged of subsets(unsynced)) {
      const survivors = file
        .slice(0, lastPosition - start + 1)
        .map((record, i) => (damaged.includes(start + i) ? { ...record, body: 'wrong' } : record));
      files.push(survivors);
      const last = file[lastPosition - start];
      if (lastPosition > synced && last !== undefined && !damaged.includes(lastPosition)) {
        files.push([...survivors.slice(0, -1), { ...last, whole: false }]);
      }
    }
  }
  return files;
}

export function crash(world: World): World[] | undefined {
  if (world.log.mode === 'down' || world.crashes >= world.bounds.crashMax) return undefined;
  const log = init(world.log);
  return filesAfterCrash(world).map((file) => ({
    ...world,
    log,
    file,
    crashes: world.crashes + 1,
  }));
}

/**
 * Repairs a log that was quarantined because of damage. The replica salvages what it can, the peers
 * send the acknowledged entries that it lacks, and the node restarts. specs/repair/Doubt.tla
 * separately checks that a replica may vote after it has dropped the tail of its log.
 */
export function repair(world: World): World | undefined {
  const { log, start, acked } = world;
  if (log.mode !== 'quarantined') return undefined;
  const salvaged = salvage(world);
  const fromPeer = { body: 'right', sum: 'right', through: 0, whole: true };
  const file = [...salvaged.values()];
  const last = Math.max(start - 1, ...salvaged.keys());
  for (let position = last + 1; position <= acked; position += 1) file.push(fromPeer);
  return { ...world, file, log: init(log) };
}

/**
 * The item store commits, and so covers all acknowledged entries. specs/wal/ItemCommit.tla
 * separately checks the steps of that commit.
 */
export function takeSnapshot(world: World): World | undefined {
  const { log, acked } = world;
  if (log.mode !== 'up' || log.snapshot >= acked) return undefined;
  return { ...world, log: { ...log, snapshot: acked } };
}

const mayFlip = ({ flips, bounds }: World): boolean => flips < bounds.flipMax;

export function flipMemory(world: World): World | undefined {
  const [entry, ...rest] = world.log.pending;
  if (!mayFlip(world) || entry?.body !== 'right') return undefined;
  const log = { ...world.log, pending: [{ ...entry, body: 'wrong' }, ...rest] };
  return { ...world, log, flips: world.flips + 1 };
}

export function flipDisk(world: World, position: number): World | undefined {
  const record = world.file[position - world.start];
  if (!mayFlip(world) || position > world.synced || position > lastPosition(world))
    return undefined;
  if (record?.body !== 'right') return undefined;
  const file = world.file.with(position - world.start, { ...record, body: 'wrong' });
  return { ...world, file, flips: world.flips + 1 };
}

export function flipArchive(world: World, segment: number): World | undefined {
  const { archive, listed, flips } = world;
  if (!mayFlip(world) || archive[segment] !== 'right' || listed.includes(segment)) return undefined;
  return { ...world, archive: { ...archive, [segment]: 'wrong' }, flips: flips + 1 };
}
