/**
 * Encodes the deduplication table incrementally, for checkpoints. Encoding 100,000 idempotency
 * tokens at once would block the event loop for 50 ms.
 *
 * Invariant: The bytes equal those that `writeTokens` produces for the same tokens.
 */
import { ByteWriter } from '../../platform/bytes.ts';
import type { Queue } from '../../platform/queue.ts';
import type { TokenSlot } from './deduplicationTable.ts';

/** Consecutive encoded tokens, without the slot delta that precedes the first one. */
interface Page {
  readonly firstSlot: number;
  readonly lastSlot: number;
  readonly count: number;
  readonly bytes: Uint8Array;
  /** The queue positions at which this page and the next one start. */
  readonly from: number;
  readonly to: number;
}

interface EncodedTokensOptions {
  /** The table's queue, in which the live tokens are in slot order. */
  readonly queue: Queue<TokenSlot>;
  readonly isLive: (entry: TokenSlot) => boolean;
  /** The number of queue positions per page. */
  readonly pageSize: number;
}

export class EncodedTokens {
  readonly #options: EncodedTokensOptions;
  /** Consecutive full pages. */
  #pages: Page[] = [];

  constructor(options: EncodedTokensOptions) {
    this.#options = options;
  }

  /** The last slot that has been encoded. */
  get lastSlot(): number {
    return this.#pages.at(-1)?.lastSlot ?? 0;
  }

  /** Discards all pages, because an encoded token has changed. */
  clear(): void {
    this.#pages = [];
  }

  /** Shares the pages of `other`, whose queue was copied up to position `end`. */
  copy(other: EncodedTokens, end: number): void {
    this.#pages = other.#pages.filter(({ to }) => to <= end);
  }

  /**
   * Encodes the next page, if it is full and has no slots after `lastSlot`, the last immutable slot.
   */
  advance(lastSlot: number): void {
    const { queue, pageSize } = this.#options;
    const from = Math.max(queue.start, this.#pages.at(-1)?.to ?? 0);
    const to = from + pageSize;
    if (to > queue.start + queue.length || queue.at(to - 1)!.slot > lastSlot) return;
    const page = this.#encodePage(from, to, Infinity);
    if (page.lastSlot > lastSlot) return;
    // A page has no live tokens if another leader replaced all its slots.
    const newPage = { ...page, lastSlot: Math.max(page.lastSlot, this.lastSlot) };
    this.#pages = this.#pages.filter((each) => each.from >= queue.start);
    this.#pages.push(newPage);
  }

  /** Returns the encoding of all tokens up to slot `lastSlot`. */
  encodeThrough(lastSlot: number): Buffer {
    const { queue } = this.#options;
    const fullPages = this.#pages.filter(
      (page) => page.from >= queue.start && page.lastSlot <= lastSlot,
    );
    // Encode both ends again: the first page may be partly evicted, and the last is not full yet.
    const head = this.#encodePage(queue.start, fullPages[0]?.from ?? queue.start, lastSlot);
    const tail = this.#encodePage(fullPages.at(-1)?.to ?? queue.start, Infinity, lastSlot);
    const pages = [head, ...fullPages, tail].filter(({ count }) => count > 0);
    const writer = new ByteWriter().count(pages.reduce((sum, { count }) => sum + count, 0));
    let previousSlot = 0;
    for (const page of pages) {
      writer.count(page.firstSlot - previousSlot).raw(page.bytes);
      previousSlot = page.lastSlot;
    }
    return writer.take();
  }

  /** Encodes the tokens between two queue positions, up to slot `lastSlot`. */
  #encodePage(from: number, to: number, lastSlot: number): Page {
    const { queue, isLive } = this.#options;
    const writer = new ByteWriter();
    let [first, previousSlot, count] = [0, 0, 0];
    const end = Math.min(to, queue.start + queue.length);
    for (let position = Math.max(from, queue.start); position < end; position += 1) {
      const each = queue.at(position)!;
      if (!isLive(each)) continue;
      const { token, slot } = each;
      if (slot > lastSlot) break;
      if (count === 0) first = slot;
      else writer.count(slot - previousSlot);
      writer.text(token);
      previousSlot = slot;
      count += 1;
    }
    return { firstSlot: first, lastSlot: previousSlot, count, bytes: writer.take(), from, to };
  }
}
