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
import { defaultLimits } from './limits.ts';
import { Malformed } from '../../platform/bytes.ts';
import type { ByteReader, ByteWriter } from '../../platform/bytes.ts';
import { Queue } from '../../platform/queue.ts';
import { SharedTokens } from './sharedTokens.ts';
import { EncodedTokens } from './encodedTokens.ts';

/**
 * The limit on the encoded table, which must fit in a record or message. A client's token takes 40
 * bytes.
 */
const tokensBytesMax = 4 << 20;
/** The encoding overhead of one token. */
const tokenOverheadBytes = 4;
/** The table is encoded incrementally in this many pages, each as soon as it is full. */
const pageCount = 64;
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
export function writeTokens(writer: ByteWriter, tokens: readonly TokenSlot[]): void {
  let last = 0;
  writer.list(tokens, (each, { token, slot }) => {
    each.count(slot - last).text(token);
    last = slot;
  });
}

export function readTokens(reader: ByteReader): TokenSlot[] {
  let slot = 0;
  return reader.list((each) => {
    slot += each.count();
    if (!Number.isSafeInteger(slot)) throw new Malformed('a slot number is too large');
    return { slot, token: each.text() };
  });
}

const encodedSize = (token: string): number => tokenOverheadBytes + Buffer.byteLength(token);

export class DeduplicationTable implements KnownCalls {
  /** The tokens that are not shared with another group. */
  #slots = new Map<string, TokenSlot>();
  #shared = new SharedTokens();
  /** All tokens in slot order, including some stale entries. */
  readonly #order = new Queue<TokenSlot>();
  readonly #encoded: EncodedTokens;
  #bytes = 0;
  #evictedThrough = 0;
  /** The source of the truncated slots' tokens may itself have evicted tokens up to this slot. */
  #missingThrough = 0;
  #log: CommandLog | undefined;
  readonly #max: number;

  /** `dropped` lists the tokens of slots that were truncated from the log. */
  constructor(dropped: readonly TokenSlot[] = [], max = defaultLimits.tokens) {
    this.#max = max;
    const pageSize = Math.ceil(max / pageCount);
    this.#encoded = new EncodedTokens({ queue: this.#order, isLive: this.#isLive, pageSize });
    this.restore(dropped);
  }

  /** Adds the tokens of truncated slots. Must be called before any log entries are indexed. */
  restore(dropped: readonly TokenSlot[]): void {
    for (const { token, slot } of dropped) this.#insert(token, slot);
    this.#evictOverflow();
    this.#missingThrough = Math.max(this.#missingThrough, (dropped[0]?.slot ?? 1) - 1);
  }

  /** The tokens of the slots up to this one may have been evicted. */
  get forgotten(): number {
    // A log that never exceeded the slot limit can have had evictions only because of long tokens.
    // Those still fill most of the byte limit, even if the end of the log has been replaced since.
    const mayHaveEvicted = (this.#log?.length ?? 0) > this.#max || 2 * this.#bytes > tokensBytesMax;
    return Math.max(this.#evictedThrough, mayHaveEvicted ? this.#missingThrough : 0);
  }

  #markEvicted(through: number): void {
    this.#evictedThrough = Math.max(this.#evictedThrough, through);
  }

  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Updates the table to match the log. Slots up to `commit` never change, but may have been
   * truncated.
   */
  trackLog(log: CommandLog, commit: number): void {
    const before = this.#log;
    if (before === log) return;
    this.#log = log;
    const isExtension = before !== undefined && log.extends(before);
    let commonPrefix = isExtension
      ? before.length
      : Math.max(log.base, Math.min(commit, before?.length ?? 0));
    const commonLength = Math.min(before?.length ?? 0, log.length);
    while (commonPrefix < commonLength && before!.at(commonPrefix + 1) === log.at(commonPrefix + 1))
      commonPrefix += 1;
    if (before !== undefined && !isExtension && commonPrefix < before.length) {
      for (const command of before.slice(commonPrefix + 1)) {
        if (command.kind === 'write') this.#delete(command.call);
      }
    }
    const first = Math.max(commonPrefix + 1, log.length - this.#max + 1);
    if (first > commonPrefix + 1) this.#markEvicted(first - 1);
    for (let slot = first; slot <= log.length; slot += 1) {
      const command = log.at(slot);
      if (command.kind === 'write') this.#insert(command.call, slot);
    }
    this.#evictOverflow();
    this.#encoded.advance(commit);
  }

  #insert(token: string, slot: number): void {
    const entry = { token, slot };
    this.#unshare(token);
    const { size } = this.#slots;
    this.#slots.set(token, entry);
    // Compare sizes to detect a new token. A lookup first would double the cost, and nearly all are
    // new.
    if (this.#slots.size > size) this.#bytes += encodedSize(token);
    else this.#encoded.clear();
    this.#order.add(entry);
    if (this.#order.length <= 2 * this.#size + staleMax) return;
    this.#order.retainIf(this.#isLive);
    this.#encoded.clear();
  }

  get #size(): number {
    return this.#slots.size + this.#shared.size;
  }

  #find(token: string): TokenSlot | undefined {
    return this.#slots.get(token) ?? this.#shared.get(token);
  }

  readonly #isLive = (entry: TokenSlot): boolean => this.#find(entry.token) === entry;

  /**
   * Copy on write: unshares the table before a shared token changes. This is rare, because shared
   * tokens belong to chosen slots.
   */
  #unshare(token: string): void {
    if (this.#shared.get(token) === undefined) return;
    this.#slots = new Map(this.through(Infinity).map((each) => [each.token, each]));
    this.#shared = new SharedTokens();
  }

  #delete(token: string): void {
    const slot = this.slotOf(token);
    if (slot === undefined) return;
    this.#unshare(token);
    this.#slots.delete(token);
    this.#bytes -= encodedSize(token);
    if (slot <= this.#encoded.lastSlot) this.#encoded.clear();
  }

  #evictOverflow(): void {
    while (this.#size > this.#max || this.#bytes > tokensBytesMax) {
      const first = this.#order.shift();
      if (first === undefined) return;
      if (!this.#isLive(first)) continue;
      if (!this.#slots.delete(first.token)) this.#shared.evict(first);
      this.#bytes -= encodedSize(first.token);
      this.#markEvicted(first.slot);
    }
  }

  slotOf(token: string): number | undefined {
    return this.#find(token)?.slot;
  }

  /**
   * Creates the table for the child of a split at the chosen slot `last`. The tokens up to that
   * slot are shared, not copied.
   */
  fork(last: number): DeduplicationTable {
    const child = new DeduplicationTable([], this.#max);
    const later = new Map<string, TokenSlot>();
    let end = this.#order.start + this.#order.length;
    for (; end > this.#order.start; end -= 1) {
      const each = this.#order.at(end - 1)!;
      if (!this.#isLive(each)) continue;
      if (each.slot <= last) break;
      later.set(each.token, each);
    }
    child.#bytes = this.#bytes;
    for (const token of later.keys()) {
      this.#slots.delete(token);
      child.#bytes -= encodedSize(token);
    }
    if (this.#slots.size > 0) this.#shared.add(this.#slots, this.#order.at(end - 1)!.slot);
    this.#slots = later;
    child.#shared = this.#shared.copy();
    child.#order.copy(this.#order, end);
    child.#encoded.copy(this.#encoded, end);
    child.#evictedThrough = Math.min(this.#evictedThrough, last);
    child.#missingThrough = Math.min(this.#missingThrough, last);
    return child;
  }

  /** The result of `through`, encoded as by `writeTokens`. */
  encodedThrough(last: number): Buffer {
    return this.#encoded.encodeThrough(last);
  }

  /** The tokens of the slots up to `last`, which have been or will soon be truncated. */
  through(last: number): TokenSlot[] {
    const found: TokenSlot[] = [];
    for (const each of this.#order) {
      if (!this.#isLive(each)) continue;
      if (each.slot > last) break;
      found.push(each);
    }
    return found;
  }
}
