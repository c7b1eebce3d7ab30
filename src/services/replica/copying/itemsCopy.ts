/**
 * Receives a snapshot of a group's items from another node, for a replica that will become a
 * storage replica. All chunks reflect the same slot, and the next chunk is requested while earlier
 * ones are being written.
 *
 * Invariants:
 * - The snapshot takes effect only once it is complete.
 * - If the source disappears or starts a different snapshot, the copy is aborted and discarded.
 * - A slow copy continues, and retries back off so that duplicate replies do not delay later
 *   chunks.
 * - At most `aheadMax` chunks wait to be written.
 * - Nothing is requested before the copy has acquired its permit on this node.
 */
import type { Opening } from '../../../protocol/membership/state.ts';
import type { Item } from '../../../storage/items/itemSnapshot.ts';
import { sumOf } from './itemsSource.ts';
import type { ItemsAsk, ItemsMessage } from '../messageCodec.ts';
import type { TokenSlot } from '../tokens.ts';
import type { Turn } from './turns.ts';

/**
 * The initial timeout for a chunk, which doubles with each retry. The copy is aborted after a
 * number of attempts instead of a total time, so that a stall of this node is not mistaken for a
 * silent source.
 */
const askMs = 500;
const askMsMax = 4_000;
const asksMax = 6;
/** The attempt limit if another node that has the items is known to be reachable. */
const asksBesideMax = 3;
/** The maximum number of chunks that have been received but not yet written. */
const aheadMax = 2;

interface ItemsCopyOptions {
  readonly node: string;
  /** This copy's permit among the snapshots that this node receives. */
  readonly turn: Turn;
  readonly nowMs: () => number;
  readonly sendTo: (node: string, message: ItemsAsk) => void;
  /** Replaces the local items with a snapshot taken at `slot`. */
  readonly install: (slot: number, items: AsyncIterable<Item>) => Promise<void>;
  /** Called once, with the snapshot's metadata, or with undefined if the copy failed. */
  readonly done: (copied: Copied | undefined) => void;
}

export interface Copied {
  /** The log continues after this slot. */
  readonly base: number;
  /** The source's epoch when it took the snapshot. */
  readonly from: Opening;
  readonly tokens: readonly TokenSlot[];
}

class CopyEnded extends Error {
  override readonly name = 'CopyEnded';
}

export class ItemsCopy {
  readonly #o: ItemsCopyOptions;
  #copy = 0;
  /** The last key received. The next chunk starts after it. */
  #after: string | null = null;
  #asked = false;
  #askedMs = 0;
  #asks = 0;
  #patienceMs = askMs;
  readonly #ahead: ItemsMessage[] = [];
  #pieces = 0;
  #whole = false;
  #ended = false;
  #installing: Promise<void> | undefined;
  /** Set while the writer is waiting for the next chunk. */
  #take: { done: (piece: ItemsMessage) => void; failed: (error: Error) => void } | undefined;

  constructor(o: ItemsCopyOptions) {
    this.#o = o;
    o.turn.begin(() => this.#ask());
  }

  get node(): string {
    return this.#o.node;
  }

  /** The number of chunks received. */
  get pieces(): number {
    return this.#pieces;
  }

  #ask(): void {
    this.#asked = true;
    this.#asks += 1;
    this.#askedMs = this.#o.nowMs();
    this.#o.sendTo(this.#o.node, { type: 'itemsAsk', copy: this.#copy, after: this.#after });
  }

  receive(message: ItemsMessage, node: string): void {
    if (this.#ended || this.#whole || node !== this.#o.node) return;
    const { copy, after } = message;
    const another = this.#copy !== 0 && copy !== this.#copy;
    // Ignore a duplicate reply.
    if (!another && (!this.#asked || after !== this.#after)) return;
    if (sumOf(message.items) !== message.sum) return;
    if (another) this.#endSoon();
    else this.#arrived(message);
  }

  #arrived(piece: ItemsMessage): void {
    this.#asked = false;
    this.#patienceMs = this.#asks > 1 ? this.#patienceMs : Math.max(askMs, this.#patienceMs / 2);
    this.#asks = 0;
    this.#after = piece.items.at(-1)?.key ?? this.#after;
    this.#whole = piece.last;
    this.#pieces += 1;
    this.#ahead.push(piece);
    if (this.#copy === 0) this.#begin(piece);
    this.#taken();
  }

  /**
   * Passes a chunk to the writer if it is waiting, and requests another if the buffer has space.
   */
  #taken(): void {
    const piece = this.#take === undefined ? undefined : this.#ahead.shift();
    if (piece !== undefined) {
      this.#take?.done(piece);
      this.#take = undefined;
    }
    if (!this.#whole && !this.#asked && this.#ahead.length < aheadMax) this.#ask();
  }

  #begin(first: ItemsMessage): void {
    this.#copy = first.copy;
    let tokens: readonly TokenSlot[] = [];
    const noted = (piece: ItemsMessage): void => {
      tokens = piece.tokens;
    };
    const { slot, base, from } = first;
    this.#installing = this.#o.install(slot, this.#items(noted)).then(
      () => this.#done(this.#ended ? undefined : { base, from, tokens }),
      () => this.#done(undefined),
    );
  }

  #done(copied: Copied | undefined): void {
    this.#o.done(copied);
    this.#o.turn.leave();
  }

  async *#items(noted: (last: ItemsMessage) => void): AsyncGenerator<Item> {
    for (;;) {
      const piece = await this.#next();
      for (const { key, value } of piece.items) {
        yield { key: Buffer.from(key), value: Buffer.from(value) };
      }
      if (!piece.last) continue;
      noted(piece);
      return;
    }
  }

  /** Resolves to the next chunk. Called once the previous chunk has been written. */
  #next(): Promise<ItemsMessage> {
    if (this.#ended) return Promise.reject(new CopyEnded('the copy has ended'));
    return new Promise((done, failed) => {
      this.#take = { done, failed };
      this.#taken();
    });
  }

  tick(): void {
    if (this.#ended || !this.#asked) return;
    if (this.#o.nowMs() - this.#askedMs <= this.#patienceMs) return;
    if (this.#asks >= asksMax) {
      this.#endSoon();
      return;
    }
    this.#patienceMs = Math.min(askMsMax, 2 * this.#patienceMs);
    this.#ask();
  }

  /**
   * Reports that `node` is reachable and also has the items. A stalled copy is then aborted early.
   */
  couldAsk(node: string): void {
    if (node !== this.#o.node && this.#asks > asksBesideMax) this.#endSoon();
  }

  /** Aborts without waiting. The completion callback reports the outcome. */
  #endSoon(): void {
    this.end().catch(() => undefined);
  }

  /** Aborts the copy, and resolves once its writes have stopped. */
  async end(): Promise<void> {
    if (!this.#ended) {
      this.#ended = true;
      this.#take?.failed(new CopyEnded('the copy has ended'));
      if (this.#installing === undefined) this.#done(undefined);
    }
    await this.#installing;
  }
}
