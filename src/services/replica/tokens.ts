/**
 * Where in a group's log the writes stand, by the tokens that their clients gave them: a retry that
 * carries the token of a write in the log is that write, not another one. What must hold: a token
 * is known as long as its slot is among the last `max`, whether its slot was dropped or not,
 * and all those together are no larger than `tokensBytesMax`; `forgotten` tells what is not known.
 */
import type { KnownCalls } from '../../protocol/replication/calls.ts';
import type { CommandLog } from '../../protocol/replication/commandLog.ts';
import { usualLimits } from './limits.ts';
import { Malformed } from '../../world/bytes.ts';
import type { ByteReader, ByteWriter } from '../../world/bytes.ts';
import { Queue } from '../../world/queue.ts';
import { SharedTokens } from './sharedTokens.ts';
import { WrittenTokens } from './writtenTokens.ts';

/** As a record or a message carries them: the names that clients make take 40 bytes. */
const tokensBytesMax = 4 << 20;
/** Of a token beside its text. */
const tokenBytes = 4;
/** Tokens are written in so many pages, each once it is full. */
const pages = 64;
/** More that count no more are not held. */
const staleMax = 1_024;

/** Of a slot that was dropped. */
export interface TokenSlot {
  readonly token: string;
  readonly slot: number;
}

/** In the order of their slots. */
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
  /** Those that are not shared. */
  #slots = new Map<string, TokenSlot>();
  #shared = new SharedTokens();
  /** In the order of their slots, and with them some that count no more. */
  readonly #order = new Queue<TokenSlot>();
  readonly #written: WrittenTokens;
  #bytes = 0;
  #forgotten = 0;
  /** Whoever told those of dropped slots may have forgotten them up to here. */
  #untold = 0;
  #log: CommandLog | undefined;
  readonly #max: number;

  /** `dropped`: those of slots that the log does not hold any more. */
  constructor(dropped: readonly TokenSlot[] = [], max = usualLimits.tokens) {
    this.#max = max;
    const pageSize = Math.ceil(max / pages);
    this.#written = new WrittenTokens({ noted: this.#order, counts: this.#counts, pageSize });
    this.know(dropped);
  }

  /** Those of slots before what the log holds; nothing of the log is known yet. */
  know(dropped: readonly TokenSlot[]): void {
    for (const { token, slot } of dropped) this.#note(token, slot);
    this.#shrink();
    this.#untold = Math.max(this.#untold, (dropped[0]?.slot ?? 1) - 1);
  }

  /** Of the slots up to this one tokens may be forgotten. */
  get forgotten(): number {
    // A log that has never had too many slots has not had too many writes either, but for long tokens:
    // nearly all the room that they have is taken then, whatever became of the log's end since.
    const isLong = (this.#log?.length ?? 0) > this.#max || 2 * this.#bytes > tokensBytesMax;
    return Math.max(this.#forgotten, isLong ? this.#untold : 0);
  }

  #forget(through: number): void {
    this.#forgotten = Math.max(this.#forgotten, through);
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Follows the log; slots up to `commit` never change, and of those some may be dropped. */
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
    // Looking for it first costs as much again, and nearly all are new.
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

  /** It is about to change. Shared ones are of chosen slots, so that this hardly ever has to copy them. */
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

  /** For a child that splits off at a chosen slot: those up to there, of which none is looked at. */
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

  /** The same as `through` gives, as `writeTokens` writes it. */
  writtenThrough(last: number): Buffer {
    return this.#written.through(last);
  }

  /** Those of the slots up to one, which do not stand in the log any more or soon. */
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
