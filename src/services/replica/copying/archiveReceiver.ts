/**
 * One attempt to derive a replica's items from the archive. Each read has a time limit, and the
 * whole copy has none, so a large group is not mistaken for a hung archive.
 *
 * Invariant: An abandoned read has no effect on the items, even if it completes later.
 */
import type { Permit } from './copySemaphore.ts';

/** The copy releases its permit if the archive's first answer takes longer than this. */
const firstAnswerMs = 500;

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
  #hasAnswer = false;
  /** When the read began that has no answer yet. */
  #readSinceMs: number | undefined;
  #rejectRead: ((error: Error) => void) | undefined;
  #abortReason: Error | undefined;

  constructor(options: ArchiveReceiverOptions) {
    this.#options = options;
    options.permit.acquire(() => {
      this.#copying = options.copy({ wait: this.#wait, beginInstall: this.#beginInstall }).then(
        () => this.#finish(),
        (error: Error) => this.#finish(error),
      );
    });
  }

  /** Whether the copy has had its permit. */
  get hasStarted(): boolean {
    return this.#copying !== undefined;
  }

  readonly #wait = <T>(read: Promise<T>): Promise<T> => {
    const { nowMs, onLateAnswer, permit } = this.#options;
    const sinceMs = nowMs();
    const answer = read.finally(() => (this.#readSinceMs = undefined));
    return new Promise<T>((resolve, reject) => {
      this.#readSinceMs = sinceMs;
      this.#rejectRead = reject;
      if (this.#abortReason !== undefined) reject(this.#abortReason);
      answer.then((value) => {
        if (this.#abortReason !== undefined) return onLateAnswer(nowMs() - sinceMs);
        this.#hasAnswer = true;
        permit.acquire(() => resolve(value));
      }, reject);
    });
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
    if (this.#readSinceMs === undefined) return;
    const limitMs = this.#options.readLimitMs();
    const waitedMs = this.#options.nowMs() - this.#readSinceMs;
    if (waitedMs > limitMs)
      this.#abandon(new Error(`a read had no answer for ${Math.round(limitMs / 1_000)} s`));
    else if (waitedMs > firstAnswerMs && !this.#hasAnswer) this.#options.permit.release();
  }

  #abandon(reason: Error): void {
    if (this.#abortReason !== undefined) return;
    this.#abortReason = reason;
    this.#rejectRead?.(reason);
    if (!this.hasStarted) this.#finish(reason);
  }

  /** Aborts the copy, and resolves once its writes have stopped. */
  async abort(): Promise<void> {
    this.#abandon(new Error('the copy has ended'));
    await this.#copying;
  }
}
