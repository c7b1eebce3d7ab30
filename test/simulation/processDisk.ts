/**
 * One process's view of a simulated disk. Every operation takes time, may fail, and may be the
 * point at which the process crashes.
 *
 * Invariants:
 * - When a sync completes, everything written before it started is durable.
 * - No operation runs for a process that has exited.
 */
import { reserveOf } from '../../src/services/node/disk/diskSpace.ts';
import type { Disk, DiskFile } from '../../src/world/disk.ts';
import type { SimulatedDisk, SimulatedFile } from './disk.ts';
import type { ProcessLife } from './processLife.ts';
import type { SeededRandom } from './seededRandom.ts';

export interface DiskTimes {
  /** The mean latency of an operation that only touches the page cache. */
  readonly cachedUs: number;
  /** The mean latency of a sync. */
  readonly syncUs: number;
}

/** The interval at which a stalled sync checks whether it can continue. */
const stalledUs = 50_000;
/** Large compared with what a simulation writes between two measurements of free space. */
const sizeBytes = 1 << 30;

/** The latencies and active faults of one machine's disk, which outlive its processes. */
export class DiskState {
  readonly calm: DiskTimes;
  times: DiskTimes;
  /** Every write fails with ENOSPC. */
  full = false;
  /** So little space is left that only the reserve remains; writes still succeed. */
  isLow = false;
  /** No sync completes while this is set. */
  isStalled = false;
  /** While this is set, each sync adds a callback here and completes only when that is called. */
  heldSyncs: (() => void)[] | undefined;
  /** The mean time for which the item store stalls a write. */
  meanItemStallUs = 0;
  /** The fraction of operations that fail with EIO. */
  failing = 0;
  /**
   * `next` makes only the next sync fail, and then becomes `failed`. Undefined if no such fault is
   * active.
   */
  failsSync: 'next' | 'failed' | undefined;
  /**
   * If set, `stop` is called after this many more operations, to crash the machine or the process.
   */
  stopsAfter: number | undefined;
  stop: () => void = () => undefined;
  /** Called before every write. */
  written: () => void = () => undefined;
  readonly #random: SeededRandom;

  constructor(times: DiskTimes, random: SeededRandom) {
    this.calm = times;
    this.times = times;
    this.#random = random;
  }

  itemStallUs(): number {
    return this.meanItemStallUs === 0 ? 0 : this.#random.around(this.meanItemStallUs);
  }

  sync(): void {
    if (this.failsSync !== 'next') return;
    this.failsSync = 'failed';
    throw failure('EIO', 'i/o error');
  }

  /** Applies the active faults at the start of an operation. */
  begin(writes: boolean): void {
    if (this.stopsAfter !== undefined) {
      this.stopsAfter -= 1;
      if (this.stopsAfter < 0) {
        this.stopsAfter = undefined;
        this.stop();
      }
    }
    if (writes) this.written();
    if (writes && this.full) throw failure('ENOSPC', 'No space left on device');
    if (this.#random.chance(this.failing)) throw failure('EIO', 'i/o error');
  }
}

const failure = (code: string, why: string): Error =>
  Object.assign(new Error(`${code}: ${why}`), { code });

export function diskOf(
  life: ProcessLife,
  disk: SimulatedDisk,
  state: DiskState,
  random: SeededRandom,
): Disk {
  const turn = async (writes = false): Promise<void> => {
    await life.wait(1 + random.around(state.times.cachedUs));
    state.begin(writes);
    // If the process has just crashed, this wait never returns.
    if (life.ended) await life.wait(1);
  };
  /** Writes made while a sync is running are not covered by it. */
  const synced = async (sync: () => (() => void) | Promise<void>): Promise<void> => {
    try {
      await turn();
      state.sync();
    } catch (error) {
      // As on Linux, a failed fsync marks the unwritten pages clean, so the next one skips them.
      disk.lies = true;
      try {
        await sync();
      } catch {
        // This failure is expected, and the original error is thrown below.
      }
      disk.lies = false;
      throw error;
    }
    const done = await sync();
    // If the power fails during this wait, any part of the data may survive.
    await life.wait(1 + random.around(state.times.syncUs));
    while (state.isStalled) await life.wait(stalledUs);
    const { heldSyncs } = state;
    if (heldSyncs !== undefined) {
      await new Promise<void>((complete) => heldSyncs.push(() => life.in(1, complete)));
    }
    done?.();
  };
  const fileOf = (file: SimulatedFile): DiskFile => ({
    async write(bytes, position) {
      await turn(true);
      return file.write(bytes, position);
    },
    async read(position, length) {
      await turn();
      return file.read(position, length);
    },
    size: () => file.size(),
    async truncate(length) {
      await turn();
      return file.truncate(length);
    },
    sync: () => synced(() => file.syncing()),
    close: () => file.close(),
  });
  return {
    async open(name, mode) {
      await turn(mode === 'create');
      return fileOf(await disk.open(name, mode));
    },
    space: async () => {
      const freeBytes = state.isLow ? 0.75 * reserveOf(sizeBytes) : sizeBytes;
      return { sizeBytes, freeBytes: state.full ? 0 : freeBytes };
    },
    async list() {
      await turn();
      return disk.list();
    },
    async rename(from, to) {
      await turn();
      return disk.rename(from, to);
    },
    async remove(name) {
      await turn();
      return disk.remove(name);
    },
    syncFolder: () => synced(() => disk.syncFolder()),
    async lock(name) {
      await turn();
      const unlock = await disk.lock(name);
      // A lock is released when the process that holds it exits, and not when any other one does.
      if (unlock !== undefined) life.atEnd(() => void unlock());
      return unlock;
    },
  };
}
