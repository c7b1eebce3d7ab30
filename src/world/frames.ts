/**
 * Splits a byte stream into frames, each consisting of a length, a checksum and the content.
 *
 * Invariants:
 * - A frame is delivered complete and intact, or the stream is rejected.
 * - No frame larger than `frameBytesMax` is ever buffered.
 */
import { crc32 } from 'node:zlib';
import { Malformed } from './bytes.ts';

export const frameBytesMax = 16 << 20;
const headBytes = 8;

export function frame(content: Uint8Array): Buffer {
  if (content.length > frameBytesMax) throw new RangeError(`a frame of ${content.length} bytes`);
  const bytes = Buffer.allocUnsafe(headBytes + content.length);
  bytes.writeUInt32LE(content.length, 0);
  bytes.writeUInt32LE(crc32(content), 4);
  bytes.set(content, headBytes);
  return bytes;
}

export class FrameReader {
  readonly #chunks: Buffer[] = [];
  /** The read offset in the first chunk. */
  #at = 0;
  #held = 0;

  add(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#held += chunk.length;
  }

  /**
   * Returns the next complete frame, or undefined if there is none yet. After it throws
   * `Malformed`, the reader is unusable.
   */
  next(): Buffer | undefined {
    if (this.#held < headBytes) return undefined;
    let chunk = this.#first(headBytes);
    const size = chunk.readUInt32LE(this.#at);
    if (size > frameBytesMax) throw new Malformed(`a frame of ${size} bytes`);
    const bytes = headBytes + size;
    if (this.#held < bytes) return undefined;
    chunk = this.#first(bytes);
    const at = this.#at;
    const content = chunk.subarray(at + headBytes, at + bytes);
    if (crc32(content) !== chunk.readUInt32LE(at + 4)) throw new Malformed('a frame is damaged');
    this.#held -= bytes;
    this.#at += bytes;
    if (this.#at === chunk.length) {
      this.#chunks.shift();
      this.#at = 0;
    }
    return content;
  }

  /** Whether part of a frame is buffered. */
  get isPartial(): boolean {
    return this.#held > 0;
  }

  /** Returns the first chunk, merging all chunks if it has fewer than `bytes` unread bytes. */
  #first(bytes: number): Buffer {
    const [first] = this.#chunks;
    if (first !== undefined && first.length - this.#at >= bytes) return first;
    const whole = Buffer.concat(this.#chunks).subarray(this.#at);
    this.#chunks.splice(0, Infinity, whole);
    this.#at = 0;
    return whole;
  }
}
