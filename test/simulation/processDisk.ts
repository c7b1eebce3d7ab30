/**
 * A disk as one process has it: every operation takes its time, may be the last of the process, and
 * may fail. What must hold: what a sync was asked for is durable when it is done; nothing is done for
 * a process that has ended.
 */
import { reserveOf } from '../../src/services/node/disk/diskSpace.ts';
import type { Disk, DiskFile } from '../../src/world/disk.ts';
import type { SimulatedDisk, SimulatedFile } from './disk.ts';
import type { ProcessLife } from './processLife.ts';
import type { SeededRandom } from './seededRandom.ts';

export interface DiskTimes {
  /** Of anything that ends in memory. */
  readonly cachedUs: number;
  /** Of a sync, on average. */
  readonly syncUs: number;
}

/** Between two looks whether a disk goes on. */
const stalledUs = 50_000;
/** Large beside what a simulation writes between two measurements. */
const sizeBytes = 1 << 30;

/** Of one machine: its processes come and go. */
export class DiskState {
  readonly calm: DiskTimes;
  times: DiskTimes;
  /** Nothing more can be written. */
  full = false;
  /** So little space is left that only the reserve remains; writes still succeed. */
  isLow = false;
  /** No sync ends meanwhile. */
  isStalled = false;
  /** While set, each sync waits here until it is called. */
  heldSyncs: (() => void)[] | undefined;
  /** The mean time for which the item store holds back a write. */
  meanItemStallUs = 0;
  /** Of the operations, so many fail. */
  failing = 0;
  /** The next sync fails, and none after it; undefined: nobody has asked for that. */
  failsSync: 'next' | 'failed' | undefined;
  /** After so many operations the machine, or the process, stops; undefined: it does not. */
  stopsAfter: number | undefined;
  stop: () => void = () => undefined;
  /** Told before anything is written. */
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

  /** An operation begins. */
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
    // It may have been the last of the process.
    if (life.ended) await life.wait(1);
  };
  /** What is written meanwhile is not asked for. */
  const synced = async (sync: () => (() => void) | Promise<void>): Promise<void> => {
    try {
      await turn();
      state.sync();
    } catch (error) {
      // What was not written then is taken for written by the next one.
      disk.lies = true;
      try {
        await sync();
      } catch {
        // It says so, and that is told below.
      }
      disk.lies = false;
      throw error;
    }
    const done = await sync();
    // Power that fails meanwhile leaves any of it.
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
      // A lock ends with the process that holds it, and with no other one.
      if (unlock !== undefined) life.atEnd(() => void unlock());
      return unlock;
    },
  };
}
