/**
 * One attempt to derive a replica's items from the archive. Each read has a time limit, and the
 * whole copy has none, so a large group is not mistaken for a hung archive.
 *
 * Invariant: An abandoned read has no effect on the items, even if it completes later.
 */
import type { Permit } from './copySemaphore.ts';

/** The copy releases its permit if the archive's first answer takes longer than this. */
const firstAnswerMs = 500;

/** The first answer came while other copies held all permits. */
class PermitLent extends Error {}

export interface ArchiveRequest {
  /** The items must reflect a slot from `slotMin` to `slotMax`. */
  readonly slotMin: number;
  readonly slotMax: number;
  /** Must wrap every read of the archive, one at a time. Rejects if the copy is abandoned. */
  readonly wait: <T>(read: Promise<T>) => Promise<T>;
  /** Must be called just before the first write to the items. Throws if the copy is abandoned. */
  readonly beginInstall: () => void;
}

interface ArchiveReceiverOptions {
  readonly permit: Permit;
  readonly nowMs: () => number;
  readonly readLimitMs: () => number;
  /** Called if an abandoned read succeeds after all, which shows that the archive is only slow. */
  readonly onLateAnswer: (elapsedMs: number) => void;
  readonly copy: (request: Pick<ArchiveRequest, 'wait' | 'beginInstall'>) => Promise<void>;
  /** Called once, when no more items are being written. */
  readonly onDone: (error?: Error) => void;
}

export class ArchiveReceiver {
  /** Whether the copy has begun to replace the items. */
  isInstalling = false;
  readonly #options: ArchiveReceiverOptions;
  #copying: Promise<void> | undefined;
  #read: { readonly sinceMs: number; readonly reject: (error: Error) => void } | undefined;
  #abortReason: Error | undefined;
  /** True until the archive has answered. */
  #mayLendPermit = true;

  constructor(options: ArchiveReceiverOptions) {
    this.#options = options;
    this.#startWithPermit();
  }

  #startWithPermit(): void {
    const { permit, copy } = this.#options;
    this.#copying = undefined;
    permit.acquire(() => {
      this.#copying = copy({ wait: this.#wait, beginInstall: this.#beginInstall }).then(
        () => this.#finish(),
        (error: Error) => {
          const restarts = error instanceof PermitLent && this.#abortReason === undefined;
          return restarts ? this.#startWithPermit() : this.#finish(error);
        },
      );
    });
  }

  /** False while the copy waits for its permit. */
  get hasStarted(): boolean {
    return this.#copying !== undefined;
  }

  readonly #wait = <T>(read: Promise<T>): Promise<T> => {
    const { nowMs, onLateAnswer, permit } = this.#options;
    const sinceMs = nowMs();
    return new Promise<T>((resolve, reject) => {
      this.#read = { sinceMs, reject };
      if (this.#abortReason !== undefined) reject(this.#abortReason);
      read.then((value) => {
        this.#mayLendPermit = false;
        if (this.#abortReason !== undefined) onLateAnswer(nowMs() - sinceMs);
        else if (permit.tryAcquire()) resolve(value);
        else reject(new PermitLent());
      }, reject);
    }).finally(() => (this.#read = undefined));
  };

  readonly #beginInstall = (): void => {
    if (this.#abortReason !== undefined) throw this.#abortReason;
    this.isInstalling = true;
  };

  #finish(error?: Error): void {
    this.#options.onDone(error);
    this.#options.permit.release();
  }

  tick(): void {
    if (this.#read === undefined) return;
    const limitMs = this.#options.readLimitMs();
    const waitedMs = this.#options.nowMs() - this.#read.sinceMs;
    if (waitedMs > limitMs)
      this.#abandon(new Error(`a read had no answer for ${Math.round(limitMs / 1_000)} s`));
    else if (waitedMs > firstAnswerMs && this.#mayLendPermit) this.#options.permit.release();
  }

  #abandon(reason: Error): void {
    if (this.#abortReason !== undefined) return;
    this.#abortReason = reason;
    this.#read?.reject(reason);
    if (!this.hasStarted) this.#finish(reason);
  }

  /** Aborts the copy, and resolves once its writes have stopped. */
  async abort(): Promise<void> {
    this.#abandon(new Error('the copy has ended'));
    await this.#copying;
  }
}
