/**
 * Encodes the deduplication table incrementally, for checkpoints. Encoding 100,000 idempotency
 * tokens at once would block the event loop for 50 ms.
 *
 * Invariant: The bytes equal those that `writeTokens` produces for the same tokens.
 */
import { ByteWriter } from '../../world/bytes.ts';
import type { Queue } from '../../world/queue.ts';
import type { TokenSlot } from './tokens.ts';

/** Consecutive encoded tokens, without the slot delta that precedes the first one. */
interface Page {
  readonly first: number;
  readonly last: number;
  readonly count: number;
  readonly bytes: Uint8Array;
  /** The queue positions at which this page and the next one start. */
  readonly from: number;
  readonly to: number;
}

interface WrittenTokensOptions {
  /** The table's queue, in which the live tokens are in slot order. */
  readonly noted: Queue<TokenSlot>;
  readonly counts: (entry: TokenSlot) => boolean;
  /** The number of queue positions per page. */
  readonly pageSize: number;
}

export class WrittenTokens {
  readonly #o: WrittenTokensOptions;
  /** Consecutive full pages. */
  #pages: Page[] = [];

  constructor(o: WrittenTokensOptions) {
    this.#o = o;
  }

  /** The last slot that has been encoded. */
  get last(): number {
    return this.#pages.at(-1)?.last ?? 0;
  }

  /** Discards all pages, because an encoded token has changed. */
  clear(): void {
    this.#pages = [];
  }

  /** Shares the pages of `other`, whose queue was copied up to position `end`. */
  copy(other: WrittenTokens, end: number): void {
    this.#pages = other.#pages.filter(({ to }) => to <= end);
  }

  /**
   * Encodes the next page, if it is full and has no slots after `last`, the last immutable slot.
   */
  advance(last: number): void {
    const { noted, pageSize } = this.#o;
    const from = Math.max(noted.start, this.#pages.at(-1)?.to ?? 0);
    const to = from + pageSize;
    if (to > noted.start + noted.length || noted.at(to - 1)!.slot > last) return;
    const page = this.#write(from, to, Infinity);
    if (page.last > last) return;
    // A page has no live tokens if another leader replaced all its slots.
    const written = { ...page, last: Math.max(page.last, this.last) };
    this.#pages = this.#pages.filter((each) => each.from >= noted.start);
    this.#pages.push(written);
  }

  /** Returns the encoding of all tokens up to slot `last`. */
  through(last: number): Buffer {
    const { noted } = this.#o;
    const whole = this.#pages.filter((page) => page.from >= noted.start && page.last <= last);
    // Encode both ends again: the first page may be partly evicted, and the last is not full yet.
    const forgotten = this.#write(noted.start, whole[0]?.from ?? noted.start, last);
    const rest = this.#write(whole.at(-1)?.to ?? noted.start, Infinity, last);
    const pages = [forgotten, ...whole, rest].filter(({ count }) => count > 0);
    const all = new ByteWriter().count(pages.reduce((sum, { count }) => sum + count, 0));
    let before = 0;
    for (const page of pages) {
      all.count(page.first - before).raw(page.bytes);
      before = page.last;
    }
    return all.take();
  }

  /** Encodes the tokens between two queue positions, up to slot `last`. */
  #write(from: number, to: number, last: number): Page {
    const { noted, counts } = this.#o;
    const written = new ByteWriter();
    let [first, before, count] = [0, 0, 0];
    const end = Math.min(to, noted.start + noted.length);
    for (let place = Math.max(from, noted.start); place < end; place += 1) {
      const each = noted.at(place)!;
      if (!counts(each)) continue;
      const { token, slot } = each;
      if (slot > last) break;
      if (count === 0) first = slot;
      else written.count(slot - before);
      written.text(token);
      before = slot;
      count += 1;
    }
    return { first, last: before, count, bytes: written.take(), from, to };
  }
}
