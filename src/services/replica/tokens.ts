/**
 * Maps the idempotency tokens of a group's writes to their log slots, so that a retry is recognized
 * instead of being written again.
 *
 * Invariants: A token is remembered while it is among the latest `max` and these fit in
 * `tokensBytesMax`, even if its slot has been truncated. `forgotten` bounds the slots whose tokens
 * may be missing.
 */
import type { KnownCalls } from '../../protocol/replication/calls.ts';
import type { CommandLog } from '../../protocol/replication/commandLog.ts';
import { usualLimits } from './limits.ts';
import { Malformed } from '../../world/bytes.ts';
import type { ByteReader, ByteWriter } from '../../world/bytes.ts';
import { Queue } from '../../world/queue.ts';
import { SharedTokens } from './sharedTokens.ts';
import { WrittenTokens } from './writtenTokens.ts';

/**
 * The limit on the encoded table, which must fit in a record or message. A client's token takes 40
 * bytes.
 */
const tokensBytesMax = 4 << 20;
/** The encoding overhead of one token. */
const tokenBytes = 4;
/** The table is encoded incrementally in this many pages, each as soon as it is full. */
const pages = 64;
/**
 * How many stale queue entries are tolerated, beyond one per live token, before the queue is
 * compacted.
 */
const staleMax = 1_024;

/** An idempotency token and the slot of its write. */
export interface TokenSlot {
  readonly token: string;
  readonly slot: number;
}

/** The tokens must be in slot order. */
export function writeTokens(to: ByteWriter, tokens: readonly TokenSlot[]): void {
  let last = 0;
  to.list(tokens, (each, { token, slot }) => {
    each.count(slot - last).text(token);
    last = slot;
  });
}

export function readTokens(from: ByteReader): TokenSlot[] {
  let slot = 0;
  return from.list((each) => {
    slot += each.count();
    if (!Number.isSafeInteger(slot)) throw new Malformed('a slot number is too large');
    return { slot, token: each.text() };
  });
}

const sizeOf = (token: string): number => tokenBytes + Buffer.byteLength(token);

export class Tokens implements KnownCalls {
  /** The tokens that are not shared with another group. */
  #slots = new Map<string, TokenSlot>();
  #shared = new SharedTokens();
  /** All tokens in slot order, including some stale entries. */
  readonly #order = new Queue<TokenSlot>();
  readonly #written: WrittenTokens;
  #bytes = 0;
  #forgotten = 0;
  /** The source of the truncated slots' tokens may itself have evicted tokens up to this slot. */
  #untold = 0;
  #log: CommandLog | undefined;
  readonly #max: number;

  /** `dropped` lists the tokens of slots that were truncated from the log. */
  constructor(dropped: readonly TokenSlot[] = [], max = usualLimits.tokens) {
    this.#max = max;
    const pageSize = Math.ceil(max / pages);
    this.#written = new WrittenTokens({ noted: this.#order, counts: this.#counts, pageSize });
    this.know(dropped);
  }

  /** Adds the tokens of truncated slots. Must be called before any log entries are indexed. */
  know(dropped: readonly TokenSlot[]): void {
    for (const { token, slot } of dropped) this.#note(token, slot);
    this.#shrink();
    this.#untold = Math.max(this.#untold, (dropped[0]?.slot ?? 1) - 1);
  }

  /** The tokens of the slots up to this one may have been evicted. */
  get forgotten(): number {
    // A log that never exceeded the slot limit can have had evictions only because of long tokens.
    // Those still fill most of the byte limit, even if the end of the log has been replaced since.
    const isLong = (this.#log?.length ?? 0) > this.#max || 2 * this.#bytes > tokensBytesMax;
    return Math.max(this.#forgotten, isLong ? this.#untold : 0);
  }

  #forget(through: number): void {
    this.#forgotten = Math.max(this.#forgotten, through);
  }

  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Updates the table to match the log. Slots up to `commit` never change, but may have been
   * truncated.
   */
  follow(log: CommandLog, commit: number): void {
    const before = this.#log;
    if (before === log) return;
    this.#log = log;
    const grown = before !== undefined && log.extends(before);
    let same = grown ? before.length : Math.max(log.base, Math.min(commit, before?.length ?? 0));
    const both = Math.min(before?.length ?? 0, log.length);
    while (same < both && before!.at(same + 1) === log.at(same + 1)) same += 1;
    if (before !== undefined && !grown && same < before.length) {
      for (const command of before.slice(same + 1)) {
        if (command.kind === 'write') this.#delete(command.call);
      }
    }
    const first = Math.max(same + 1, log.length - this.#max + 1);
    if (first > same + 1) this.#forget(first - 1);
    for (let slot = first; slot <= log.length; slot += 1) {
      const command = log.at(slot);
      if (command.kind === 'write') this.#note(command.call, slot);
    }
    this.#shrink();
    this.#written.advance(commit);
  }

  #note(token: string, slot: number): void {
    const noted = { token, slot };
    this.#own(token);
    const { size } = this.#slots;
    this.#slots.set(token, noted);
    // Compare sizes to detect a new token. A lookup first would double the cost, and nearly all are
    // new.
    if (this.#slots.size > size) this.#bytes += sizeOf(token);
    else this.#written.clear();
    this.#order.add(noted);
    if (this.#order.length <= 2 * this.#size + staleMax) return;
    this.#order.keep(this.#counts);
    this.#written.clear();
  }

  get #size(): number {
    return this.#slots.size + this.#shared.size;
  }

  #find(token: string): TokenSlot | undefined {
    return this.#slots.get(token) ?? this.#shared.get(token);
  }

  readonly #counts = (noted: TokenSlot): boolean => this.#find(noted.token) === noted;

  /**
   * Copy on write: unshares the table before a shared token changes. This is rare, because shared
   * tokens belong to chosen slots.
   */
  #own(token: string): void {
    if (this.#shared.get(token) === undefined) return;
    this.#slots = new Map(this.through(Infinity).map((each) => [each.token, each]));
    this.#shared = new SharedTokens();
  }

  #delete(token: string): void {
    const slot = this.slotOf(token);
    if (slot === undefined) return;
    this.#own(token);
    this.#slots.delete(token);
    this.#bytes -= sizeOf(token);
    if (slot <= this.#written.last) this.#written.clear();
  }

  #shrink(): void {
    while (this.#size > this.#max || this.#bytes > tokensBytesMax) {
      const first = this.#order.shift();
      if (first === undefined) return;
      if (!this.#counts(first)) continue;
      if (!this.#slots.delete(first.token)) this.#shared.forget(first);
      this.#bytes -= sizeOf(first.token);
      this.#forget(first.slot);
    }
  }

  slotOf(token: string): number | undefined {
    return this.#find(token)?.slot;
  }

  /**
   * Creates the table for the child of a split at the chosen slot `last`. The tokens up to that
   * slot are shared, not copied.
   */
  fork(last: number): Tokens {
    const child = new Tokens([], this.#max);
    const later = new Map<string, TokenSlot>();
    let end = this.#order.start + this.#order.length;
    for (; end > this.#order.start; end -= 1) {
      const each = this.#order.at(end - 1)!;
      if (!this.#counts(each)) continue;
      if (each.slot <= last) break;
      later.set(each.token, each);
    }
    child.#bytes = this.#bytes;
    for (const token of later.keys()) {
      this.#slots.delete(token);
      child.#bytes -= sizeOf(token);
    }
    if (this.#slots.size > 0) this.#shared.add(this.#slots, this.#order.at(end - 1)!.slot);
    this.#slots = later;
    child.#shared = this.#shared.copy();
    child.#order.copy(this.#order, end);
    child.#written.copy(this.#written, end);
    child.#forgotten = Math.min(this.#forgotten, last);
    child.#untold = Math.min(this.#untold, last);
    return child;
  }

  /** The result of `through`, encoded as by `writeTokens`. */
  writtenThrough(last: number): Buffer {
    return this.#written.through(last);
  }

  /** The tokens of the slots up to `last`, which have been or will soon be truncated. */
  through(last: number): TokenSlot[] {
    const found: TokenSlot[] = [];
    for (const each of this.#order) {
      if (!this.#counts(each)) continue;
      if (each.slot > last) break;
      found.push(each);
    }
    return found;
  }
}
