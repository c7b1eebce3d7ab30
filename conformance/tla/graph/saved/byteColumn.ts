/**
 * The byte streams of a saved graph, each a sequence of variable-length unsigned integers (LEB128:
 * seven bits per byte, low bits first). The file is columnar: each kind of data has a stream of its
 * own. Readers check every bound, so a corrupt saved graph causes a `GraphError` instead of an
 * endless loop or a crash.
 */
import { GraphError } from '../graphError.ts';

export class ByteStreamWriter {
  bytes: Uint8Array = new Uint8Array(256);
  length = 0;

  /** `value` must be an integer from 0 to 2^53 - 1. */
  put(value: number): void {
    if (this.length + 8 > this.bytes.length) this.#reserve(8);
    while (value >= 128) {
      this.bytes[this.length++] = (value % 128) | 128;
      value = Math.floor(value / 128);
    }
    this.bytes[this.length++] = value;
  }

  putText(text: string): void {
    const utf8 = Buffer.from(text, 'utf8');
    this.put(utf8.length);
    this.#reserve(utf8.length);
    this.bytes.set(utf8, this.length);
    this.length += utf8.length;
  }

  #reserve(extraBytes: number): void {
    if (this.length + extraBytes <= this.bytes.length) return;
    const grown = new Uint8Array(Math.max(this.length + extraBytes, this.bytes.length * 2));
    grown.set(this.bytes.subarray(0, this.length));
    this.bytes = grown;
  }
}

export class ByteStreamReader {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get(): number {
    let value = 0;
    let placeValue = 1;
    for (;;) {
      const byte = this.#bytes[this.#at++];
      if (byte === undefined || placeValue > 2 ** 49)
        throw corruptGraphError('a stream ends too early');
      if (byte < 128) return value + byte * placeValue;
      value += (byte - 128) * placeValue;
      placeValue *= 128;
    }
  }

  /** Reads an integer, and throws unless it is less than `limit`. */
  getBelow(limit: number): number {
    const value = this.get();
    if (value >= limit) throw corruptGraphError(`expected a number below ${limit}, found ${value}`);
    return value;
  }

  /**
   * Reads the length of a list whose items each take at least one byte of this stream. The length
   * therefore cannot exceed the remaining bytes.
   */
  getCount(): number {
    return this.getBelow(this.#bytes.length - this.#at + 1);
  }

  getText(): string {
    const length = this.getCount();
    const from = this.#at;
    this.#at += length;
    return Buffer.from(this.#bytes.subarray(from, this.#at)).toString('utf8');
  }
}

/** Concatenates streams, after a header that holds their count and lengths. */
export function joinStreams(streams: readonly ByteStreamWriter[]): Buffer {
  const header = new ByteStreamWriter();
  header.put(streams.length);
  for (const stream of streams) header.put(stream.length);
  const parts = [header, ...streams].map((stream) => stream.bytes.subarray(0, stream.length));
  return Buffer.concat(parts);
}

export function splitStreams(bytes: Uint8Array, count: number): ByteStreamReader[] {
  const header = new ByteStreamReader(bytes);
  if (header.get() !== count) throw corruptGraphError('it has the wrong number of streams');
  const lengths = Array.from({ length: count }, () => header.get());
  let at = bytes.length - lengths.reduce((sum, length) => sum + length, 0);
  if (at < 0) throw corruptGraphError('its stream lengths exceed its size');
  return lengths.map((length) => new ByteStreamReader(bytes.subarray(at, (at += length))));
}

export function corruptGraphError(problem: string, cause?: unknown): GraphError {
  return new GraphError(
    'bad-recording',
    `the recording of a graph is damaged: ${problem}`,
    'restore it from version control, or record the graph again on a machine with Java',
    cause,
  );
}
