/**
 * Takes a node through a shortage of disk space: it reports a low disk to its peers, becomes read-only on a full one,
 * and resumes once there is space. Neither the log nor the item store can continue after a failed write, so resuming
 * is a restart within the process.
 */
import type { Clock } from '../../../platform/clock.ts';
import type { DiskSpace } from './diskSpace.ts';

const measureMs = 200;
/**
 * The delay before giving up leadership. It lets peers whose disks filled up at the same moment
 * announce that, because handing over to them would leave no leader.
 */
const handOverMs = 2 * measureMs;
const probeMs = 2_000;

export interface SpaceWatchOptions {
  readonly clock: Pick<Clock, 'nowMs'>;
  /** Undefined while the storage is being opened. */
  readonly space: () => DiskSpace | undefined;
  readonly announce: (disk: { readonly isLow: boolean; readonly isFull: boolean }) => void;
  /**
   * Gives up leadership of the groups in which other nodes can elect a leader. Called repeatedly
   * while the disk is full.
   */
  readonly handOver: () => void;
  readonly restart: ((reason: string) => void) | undefined;
}

export class SpaceWatch {
  readonly #options: SpaceWatchOptions;
  #isLow = false;
  #isFull = false;
  #measureAtMs = 0;
  #handOverAtMs = 0;
  /** Infinity while a probe is running, and after one has succeeded. */
  #probeAtMs = 0;
  #probe: Promise<void> | undefined;

  constructor(options: SpaceWatchOptions) {
    this.#options = options;
  }

  get isLow(): boolean {
    return this.#isLow;
  }

  get isFull(): boolean {
    return this.#isFull;
  }

  /** Call this when a write has failed for lack of space, or the next one would. */
  markFull(): void {
    if (this.#isFull) return;
    const nowMs = this.#options.clock.nowMs();
    this.#isFull = true;
    this.#handOverAtMs = nowMs + handOverMs;
    this.#probeAtMs = nowMs + probeMs;
    this.#options.announce({ isLow: true, isFull: true });
  }

  /** Cheap enough to call after every batch of writes. */
  check(): void {
    if (this.#isFull) return;
    const level = this.#options.space()?.level() ?? 'ample';
    if (level === 'none') return this.markFull();
    if (this.#isLow === (level === 'low')) return;
    this.#isLow = level === 'low';
    this.#options.announce({ isLow: this.#isLow, isFull: false });
  }

  tick(): void {
    const space = this.#options.space();
    const nowMs = this.#options.clock.nowMs();
    this.check();
    if (nowMs >= this.#measureAtMs) {
      this.#measureAtMs = nowMs + measureMs;
      space?.measure().catch(() => undefined);
    }
    if (!this.#isFull) return;
    if (nowMs >= this.#handOverAtMs) {
      this.#handOverAtMs = nowMs + handOverMs;
      this.#options.handOver();
    }
    if (space !== undefined && nowMs >= this.#probeAtMs) this.#probe = this.#resume(space);
  }

  async #resume(space: DiskSpace): Promise<void> {
    const { clock, restart } = this.#options;
    this.#probeAtMs = Infinity;
    if (restart === undefined) return;
    if (await space.isWritable()) restart('the disk has free space again');
    else this.#probeAtMs = clock.nowMs() + probeMs;
  }

  /** Waits for a running probe, which must not outlive the lock on the data directory. */
  async close(): Promise<void> {
    await this.#probe;
  }
}
