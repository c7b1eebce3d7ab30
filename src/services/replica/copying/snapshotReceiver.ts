/**
 * Receives a snapshot of a group's items from another node, for a replica that will become a
 * storage replica or has lost its items. All chunks reflect the same log slot, and the next chunk
 * is requested while earlier ones are being written.
 *
 * Invariants:
 * - The snapshot takes effect only once it is complete.
 * - If the source disappears or starts a different snapshot, the copy is aborted and discarded.
 * - A slow copy continues, and retries back off so that duplicate replies do not delay later
 *   chunks.
 * - At most `bufferedChunksMax` chunks wait to be written.
 * - Nothing is requested before the copy has acquired its permit on this node, and no chunk is
 *   accepted without it.
 */
import type { EpochStart } from '../../../protocol/paxos/membership/state.ts';
import type { Item } from '../../../storage/items/itemSnapshot.ts';
import { chunkChecksum } from './snapshotSender.ts';
import type { ItemsRequest, ItemsMessage } from '../messageCodec.ts';
import type { TokenSlot } from '../deduplicationTable.ts';
import type { Permit } from './copySemaphore.ts';

/**
 * The initial timeout for a chunk, which doubles with each retry. The copy is aborted after a
 * number of attempts instead of a total time, so that a stall of this node is not mistaken for a
 * silent source.
 */
const initialTimeoutMs = 500;
const timeoutMsMax = 4_000;
const attemptsMax = 6;
/** The attempt limit if another node that has the items is known to be reachable. */
const attemptsWithAlternativeMax = 3;
/** The attempt limits grow by at most this factor for a slow source. */
const patienceMax = 8;
/** The maximum number of chunks that have been received but not yet written. */
const bufferedChunksMax = 2;
/** No snapshot has this ID, so a source that is asked for it takes a new snapshot. */
const unknownCopyId = 2 ** 40;

interface SnapshotReceiverOptions {
  /** The node from which the snapshot is copied. */
  readonly node: string;
  /**
   * This copy's permit from the semaphore that limits how many snapshots this node receives at
   * once.
   */
  readonly permit: Permit;
  readonly nowMs: () => number;
  readonly sendTo: (node: string, message: ItemsRequest) => void;
  /** The oldest slot from which the local log continues. An older snapshot is refused. */
  readonly slotMin?: () => number;
  /** Multiplies the attempt limits once the source has sent a chunk: see `nextPatience`. */
  readonly patience?: number;
  /** Replaces the local items with a snapshot taken at `slot`. */
  readonly install: (slot: number, items: AsyncIterable<Item>) => Promise<void>;
  /** Called once, with the snapshot's metadata, or with undefined if the copy failed. */
  readonly onDone: (received: ReceivedSnapshot | undefined) => void;
}

export interface ReceivedSnapshot {
  /** The log continues after this slot. */
  readonly base: number;
  /** The source's epoch and membership when it took the snapshot. */
  readonly from: EpochStart;
  /** The idempotency tokens of the writes up to `base`. */
  readonly tokens: readonly TokenSlot[];
}

class CopyAborted extends Error {
  override readonly name = 'CopyEnded';
}

export class SnapshotReceiver {
  readonly #options: SnapshotReceiverOptions;
  /** The ID that the source gave this snapshot, or 0 until the first chunk has arrived. */
  #copyId = 0;
  /** The last key received. The next chunk starts after it. */
  #lastKey: string | null = null;
  /** True until the source has answered. */
  #mayLendPermit = true;
  #isRequestPending = false;
  #requestedMs = 0;
  #attempts = 0;
  /** The last attempt that was answered with an outdated snapshot, or 0. */
  #refusedAttempt = 0;
  #timeoutMs = initialTimeoutMs;
  readonly #buffer: ItemsMessage[] = [];
  #chunkCount = 0;
  #isComplete = false;
  #isAborted = false;
  #installing: Promise<void> | undefined;
  /** Set while `install`, which writes the items, is waiting for the next chunk. */
  #waitingWriter:
    | { resolve: (chunk: ItemsMessage) => void; reject: (error: Error) => void }
    | undefined;

  constructor(options: SnapshotReceiverOptions) {
    this.#options = options;
    options.permit.acquire(() => this.#requestChunk());
  }

  get node(): string {
    return this.#options.node;
  }

  /** The number of chunks received. */
  get chunkCount(): number {
    return this.#chunkCount;
  }

  /** Whether the copy has asked the source for a snapshot, and is not waiting for its permit. */
  get hasStarted(): boolean {
    return this.#attempts > 0 || this.#chunkCount > 0;
  }

  /** Whether the copy has begun to replace the items. */
  get isInstalling(): boolean {
    return this.#chunkCount > 0;
  }

  /** Why the copy has failed, if it has. */
  get failure(): string {
    if (this.#chunkCount > 0) return 'its snapshot was interrupted';
    return this.#refusedAttempt > 0 ? 'its snapshot is too old' : 'it sent no snapshot';
  }

  /** The patience for the copy after this failed one. A source that stalled midway may be slow. */
  get nextPatience(): number {
    const { patience = 1 } = this.#options;
    const hasStalled = this.#chunkCount > 0 && this.#attempts > attemptsWithAlternativeMax;
    return hasStalled ? Math.min(patienceMax, 2 * patience) : patience;
  }

  get #patience(): number {
    return this.#chunkCount > 0 ? (this.#options.patience ?? 1) : 1;
  }

  #requestChunk(): void {
    this.#isRequestPending = true;
    this.#attempts += 1;
    this.#requestedMs = this.#options.nowMs();
    this.#options.sendTo(this.#options.node, {
      type: 'itemsRequest',
      copy: this.#copyId,
      after: this.#lastKey,
    });
  }

  receive(message: ItemsMessage, node: string): void {
    if (this.#isAborted || this.#isComplete || node !== this.#options.node) return;
    const { copy: copyId, after: afterKey } = message;
    const isOtherCopy = this.#copyId !== 0 && copyId !== this.#copyId;
    // Ignore a duplicate reply.
    if (!isOtherCopy && (!this.#isRequestPending || afterKey !== this.#lastKey)) return;
    if (chunkChecksum(message.items) !== message.sum) return;
    if (isOtherCopy) this.#abortInBackground();
    else if (this.#copyId === 0 && message.slot < (this.#options.slotMin?.() ?? 0))
      this.#requestNewSnapshot();
    else if (this.#options.permit.tryAcquire()) this.#acceptChunk(message);
    else this.#restartWithPermit();
  }

  /** The wait may outlast the source's snapshot, so its first chunk is not kept. */
  #restartWithPermit(): void {
    this.#mayLendPermit = false;
    this.#isRequestPending = false;
    this.#attempts = 0;
    this.#refusedAttempt = 0;
    this.#options.permit.acquire(() => this.#requestChunk());
  }

  /**
   * A source cannot tell a new receiver from one that repeats its first request, so it may answer
   * with the snapshot of an earlier copy.
   */
  #requestNewSnapshot(): void {
    if (this.#refusedAttempt === this.#attempts) return;
    this.#refusedAttempt = this.#attempts;
    this.#options.sendTo(this.node, { type: 'itemsRequest', copy: unknownCopyId, after: null });
  }

  #acceptChunk(chunk: ItemsMessage): void {
    if (this.#buffer.length >= bufferedChunksMax)
      throw new Error('snapshotReceiver: a chunk was requested while the buffer was full');
    this.#mayLendPermit = false;
    this.#isRequestPending = false;
    this.#timeoutMs =
      this.#attempts > 1 ? this.#timeoutMs : Math.max(initialTimeoutMs, this.#timeoutMs / 2);
    this.#attempts = 0;
    this.#lastKey = chunk.items.at(-1)?.key ?? this.#lastKey;
    this.#isComplete = chunk.last;
    this.#chunkCount += 1;
    this.#buffer.push(chunk);
    if (this.#copyId === 0) this.#startInstall(chunk);
    this.#pump();
  }

  /**
   * Passes a chunk to the writer if it is waiting, and requests another if the buffer has space.
   */
  #pump(): void {
    const chunk = this.#waitingWriter === undefined ? undefined : this.#buffer.shift();
    if (chunk !== undefined) {
      this.#waitingWriter?.resolve(chunk);
      this.#waitingWriter = undefined;
    }
    if (!this.#isComplete && !this.#isRequestPending && this.#buffer.length < bufferedChunksMax)
      this.#requestChunk();
  }

  #startInstall(first: ItemsMessage): void {
    this.#copyId = first.copy;
    let tokens: readonly TokenSlot[] = [];
    const onLastChunk = (chunk: ItemsMessage): void => {
      tokens = chunk.tokens;
    };
    const { slot, base, from: senderEpoch } = first;
    this.#installing = this.#options.install(slot, this.#streamItems(onLastChunk)).then(
      () => this.#finish(this.#isAborted ? undefined : { base, from: senderEpoch, tokens }),
      () => this.#finish(undefined),
    );
  }

  #finish(received: ReceivedSnapshot | undefined): void {
    this.#options.onDone(received);
    this.#options.permit.release();
  }

  async *#streamItems(onLastChunk: (last: ItemsMessage) => void): AsyncGenerator<Item> {
    for (;;) {
      const chunk = await this.#nextChunk();
      for (const { key, value } of chunk.items) {
        yield { key: Buffer.from(key), value: Buffer.from(value) };
      }
      if (!chunk.last) continue;
      onLastChunk(chunk);
      return;
    }
  }

  /** Resolves to the next chunk. Called once the previous chunk has been written. */
  #nextChunk(): Promise<ItemsMessage> {
    if (this.#isAborted) return Promise.reject(new CopyAborted('the copy has ended'));
    return new Promise((resolve, reject) => {
      this.#waitingWriter = { resolve, reject };
      this.#pump();
    });
  }

  tick(): void {
    if (this.#isAborted || !this.#isRequestPending) return;
    if (this.#options.nowMs() - this.#requestedMs <= this.#timeoutMs) return;
    if (this.#attempts >= attemptsMax * this.#patience) {
      this.#abortInBackground();
      return;
    }
    if (this.#mayLendPermit) this.#options.permit.release();
    this.#timeoutMs = Math.min(timeoutMsMax, 2 * this.#timeoutMs);
    this.#requestChunk();
  }

  /**
   * Reports that `node` is reachable and also has the items. A stalled copy is then aborted early.
   */
  onAlternativeSource(node: string): void {
    if (node !== this.#options.node && this.#attempts > attemptsWithAlternativeMax * this.#patience)
      this.#abortInBackground();
  }

  /** Aborts without waiting. The completion callback reports the outcome. */
  #abortInBackground(): void {
    this.abort().catch(() => undefined);
  }

  /** Aborts the copy, and resolves once its writes have stopped. */
  async abort(): Promise<void> {
    if (!this.#isAborted) {
      this.#isAborted = true;
      this.#waitingWriter?.reject(new CopyAborted('the copy has ended'));
      if (this.#installing === undefined) this.#finish(undefined);
    }
    await this.#installing;
  }
}
