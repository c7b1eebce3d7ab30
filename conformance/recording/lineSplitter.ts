/** Splits UTF-8 chunks into lines, holding an incomplete line until its newline arrives. */
import { UsageError } from '../sources/usageError.ts';

const lineBytesMax = 16 << 20;
const newline = 10;
const decoder = new TextDecoder('utf-8');

export class LineSplitter {
  readonly #name: string;
  #pending: Buffer[] = [];
  #pendingBytes = 0;
  #line = 1;

  constructor(name: string) {
    this.#name = name;
  }

  /** The lines that `bytes` completes. */
  *lines(bytes: Buffer): Generator<string> {
    let from = 0;
    for (let end = bytes.indexOf(newline); end >= 0; end = bytes.indexOf(newline, from)) {
      const piece = bytes.subarray(from, end);
      const whole = this.#pendingBytes === 0 ? piece : Buffer.concat([...this.#pending, piece]);
      this.#pending = [];
      this.#pendingBytes = 0;
      this.#line += 1;
      from = end + 1;
      yield decoded(whole);
    }
    if (from === bytes.length) return;
    this.#pending.push(Buffer.from(bytes.subarray(from)));
    this.#pendingBytes += bytes.length - from;
    if (this.#pendingBytes > lineBytesMax) {
      const message = `${this.#name}:${this.#line}: the line is longer than ${lineBytesMax} bytes`;
      throw new UsageError('bad-trace', message, 'Write one event per line.');
    }
  }

  /** The text after the last newline, if there is any. */
  get rest(): string | undefined {
    if (this.#pendingBytes === 0) return undefined;
    const text = decoded(Buffer.concat(this.#pending));
    // A mapping would receive the whole log as one line, and might check only its first event.
    if (this.#line === 1 && text.includes('\r')) {
      const message = `${this.#name}: lines end with a carriage return alone`;
      throw new UsageError('bad-trace', message, 'Convert the line endings to LF or CRLF.');
    }
    return text;
  }
}

function decoded(bytes: Uint8Array): string {
  const text = decoder.decode(bytes);
  return text.endsWith('\r') ? text.slice(0, -1) : text;
}
