/**
 * Bytes of messages and records: integers, texts and blobs one after the other, read back in the
 * same order. What must hold: whatever the bytes are, a reader gives a value or throws `Malformed`,
 * and never takes more memory than a small multiple of what it was given.
 */
import { isUtf8 } from 'node:buffer';

export class Malformed extends Error {
  override readonly name = 'Malformed';
}

const nothing: Buffer = Buffer.alloc(0);

/** Bytes of which writers take what they need, one after the other: each array of its own costs a microsecond. */
interface Slab {
  readonly bytes: Buffer;
  /** So much of it is taken. */
  taken: number;
}
const slabBytes = 32 << 10;
/** With less left a slab is used no more. */
const leftMin = 1 << 10;
/** Those that nobody writes to now. */
const free: Slab[] = [];
const freeMax = 128;

function giveBack(slab: Slab | undefined): void {
  if (slab === undefined || slab.taken + leftMin > slabBytes) return;
  if (free.length < freeMax) free.push(slab);
}

/** Texts that are no longer are written sign by sign, as long as they are ASCII: a call costs more. */
const shortText = 64;

export class ByteWriter {
  #slab: Slab | undefined;
  #bytes = nothing;
  #start = 0;
  #end = 0;

  #room(count: number): void {
    if (this.#end + count > this.#bytes.length) this.#grow(count);
  }

  #grow(count: number): void {
    const { length } = this;
    const [slab, bytes, start] = [this.#slab, this.#bytes, this.#start];
    if (length + count <= slabBytes >> 1) {
      let next = free.pop();
      if (next === undefined || next.taken + length + count > slabBytes) {
        next = { bytes: Buffer.allocUnsafeSlow(slabBytes), taken: 0 };
      }
      this.#slab = next;
      this.#bytes = next.bytes;
      this.#start = next.taken;
    } else {
      this.#slab = undefined;
      this.#bytes = Buffer.allocUnsafeSlow(Math.max(2 * length, length + count));
      this.#start = 0;
    }
    if (length > 0) bytes.copy(this.#bytes, this.#start, start, start + length);
    this.#end = this.#start + length;
    giveBack(slab);
  }

  get length(): number {
    return this.#end - this.#start;
  }

  byte(value: number): this {
    this.#room(1);
    this.#bytes[this.#end] = value;
    this.#end += 1;
    return this;
  }

  /** A whole number from 0 to the greatest safe one, seven bits a byte. */
  count(value: number): this {
    if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`invalid count: ${value}`);
    this.#room(8);
    let rest = value;
    while (rest >= 0x80) {
      this.#bytes[this.#end] = (rest % 0x80) + 0x80;
      this.#end += 1;
      rest = Math.floor(rest / 0x80);
    }
    this.#bytes[this.#end] = rest;
    this.#end += 1;
    return this;
  }

  flag(value: boolean): this {
    return this.byte(value ? 1 : 0);
  }

  text(value: string): this {
    if (value.length <= shortText && this.#isWritten(value)) return this;
    const size = Buffer.byteLength(value);
    this.count(size).#room(size);
    this.#bytes.write(value, this.#end);
    this.#end += size;
    return this;
  }

  /** Whether it is all ASCII, and so as long as it has signs. */
  #isWritten(value: string): boolean {
    const { length } = value;
    this.#room(1 + length);
    const [bytes, first] = [this.#bytes, this.#end + 1];
    for (let i = 0; i < length; i += 1) {
      const sign = value.charCodeAt(i);
      if (sign >= 0x80) return false;
      bytes[first + i] = sign;
    }
    bytes[first - 1] = length;
    this.#end = first + length;
    return true;
  }

  /** Bytes of any kind. */
  blob(value: Uint8Array): this {
    return this.count(value.length).raw(value);
  }

  /** What another writer wrote. */
  raw(written: Uint8Array): this {
    this.#room(written.length);
    this.#bytes.set(written, this.#end);
    this.#end += written.length;
    return this;
  }

  /** A text or nothing. */
  optional(value: string | null): this {
    return value === null ? this.byte(0) : this.byte(1).text(value);
  }

  list<T>(values: readonly T[], each: (writer: this, value: T) => void): this {
    this.count(values.length);
    for (const value of values) each(this, value);
    return this;
  }

  /** What was written; the writer is empty afterwards. */
  take(): Buffer {
    const bytes = this.#bytes.subarray(this.#start, this.#end);
    if (this.#slab !== undefined) this.#slab.taken = this.#end;
    giveBack(this.#slab);
    this.#slab = undefined;
    this.#bytes = nothing;
    this.#start = 0;
    this.#end = 0;
    return bytes;
  }
}

export class ByteReader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  get left(): number {
    return this.#bytes.length - this.#at;
  }

  /** The next byte, which stays; undefined: there is none. */
  peek(): number | undefined {
    return this.#bytes[this.#at];
  }

  byte(): number {
    const value = this.#bytes[this.#at];
    if (value === undefined) throw new Malformed('unexpected end of data');
    this.#at += 1;
    return value;
  }

  count(): number {
    let value = 0;
    for (let scale = 1; scale <= 2 ** 49; scale *= 0x80) {
      const next = this.byte();
      value += (next % 0x80) * scale;
      if (next < 0x80) {
        if (!Number.isSafeInteger(value)) break;
        return value;
      }
    }
    throw new Malformed('a number is too large');
  }

  flag(): boolean {
    const value = this.byte();
    if (value > 1) throw new Malformed(`invalid flag: ${value}`);
    return value === 1;
  }

  text(): string {
    const size = this.#textBytes();
    return this.#bytes.toString('utf8', this.#at - size, this.#at);
  }

  /** A text of somebody who may write other bytes than UTF-8: several of those read as one text. */
  exactText(): string {
    const size = this.#textBytes();
    const bytes = this.#bytes.subarray(this.#at - size, this.#at);
    const text = bytes.toString('utf8');
    // This sign stands in the place of such bytes, and may have been written itself.
    if (text.includes('\ufffd') && !isUtf8(bytes))
      throw new Malformed('a string is not valid UTF-8');
    return text;
  }

  #textBytes(): number {
    const size = this.count();
    if (size > this.left) throw new Malformed('a string is truncated');
    this.#at += size;
    return size;
  }

  blob(): Buffer {
    const size = this.#textBytes();
    return this.#bytes.subarray(this.#at - size, this.#at);
  }

  optional(): string | null {
    return this.flag() ? this.text() : null;
  }

  list<T>(each: (reader: this) => T): T[] {
    const size = this.count();
    // Every element takes a byte at least.
    if (size > this.left) throw new Malformed('a list is truncated');
    const values: T[] = [];
    for (let i = 0; i < size; i += 1) values.push(each(this));
    return values;
  }

  end(): void {
    if (this.left > 0) throw new Malformed(`${this.left} trailing bytes`);
  }
}
