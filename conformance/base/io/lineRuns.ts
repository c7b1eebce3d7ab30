const newline = 10;

/**
 * Splits a stream of chunks into blocks, which are buffers of complete lines. Only a line that
 * spans chunks is copied, into a reused buffer, so a block is valid only until the next one is
 * requested.
 */
export class LineBlockSplitter {
  readonly #droppedPrefix: number | undefined;
  #pending = Buffer.alloc(0);
  #pendingBytes = 0;
  #isDropping = false;

  /** A line that spans chunks and starts with the byte `droppedPrefix` is not collected. */
  constructor(droppedPrefix?: number) {
    this.#droppedPrefix = droppedPrefix;
  }

  /** The bytes after the last newline. */
  get rest(): Buffer {
    return this.#pending.subarray(0, this.#pendingBytes);
  }

  /** The blocks that `chunk` completes. Each ends with a newline. */
  *split({ buffer, byteOffset, length }: Uint8Array): Generator<Buffer> {
    const chunk = Buffer.from(buffer, byteOffset, length);
    const end = chunk.lastIndexOf(newline) + 1;
    let start = 0;
    if (end > 0 && (this.#pendingBytes > 0 || this.#isDropping)) {
      start = chunk.indexOf(newline) + 1;
      this.#collect(chunk.subarray(0, start));
      const line = this.rest;
      this.#pendingBytes = 0;
      this.#isDropping = false;
      if (line.length > 0) yield line;
    }
    if (end > start) yield chunk.subarray(start, end);
    this.#collect(chunk.subarray(end));
  }

  #collect(bytes: Buffer): void {
    if (bytes.length === 0) return;
    if (this.#pendingBytes === 0 && bytes[0] === this.#droppedPrefix) this.#isDropping = true;
    if (this.#isDropping) return;
    const needed = this.#pendingBytes + bytes.length;
    if (needed > this.#pending.length)
      this.#pending = Buffer.concat([this.rest], Math.max(needed, 2 * this.#pending.length));
    this.#pending.set(bytes, this.#pendingBytes);
    this.#pendingBytes = needed;
  }
}

/** The lines of a block, without their newlines. */
export function* linesOfBlock(block: Buffer): Generator<Buffer> {
  for (let start = 0; start < block.length;) {
    const end = block.indexOf(newline, start);
    yield block.subarray(start, end);
    start = end + 1;
  }
}
