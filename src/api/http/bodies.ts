/**
 * Buffers request bodies and accounts for their memory, from the first byte until the response.
 *
 * Invariants:
 * - The size of each body is bounded, and so is their total size.
 * - Small bodies are accepted however many large ones are in progress.
 * - A client that sends a large body slowly cannot lock out other clients.
 */
import type { Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { crowded, serialization, tooLarge } from '../errors.ts';

const bodyBytesMax = 16 << 20;
/**
 * The first bytes of each body, up to this size, are not counted. A single socket read can return
 * as many.
 */
export const smallBytesMax = 64 << 10;

/** A body that is being received. */
class Coming {
  readonly #sinceMs: number;
  #chunks: Buffer[] = [];
  bytes = 0;
  isKept = true;

  constructor(sinceMs: number) {
    this.#sinceMs = sinceMs;
  }

  add(chunk: Buffer): void {
    this.bytes += chunk.length;
    if (this.isKept) this.#chunks.push(chunk);
  }

  drop(): void {
    this.isKept = false;
    this.#chunks = [];
  }

  /** Returns the complete body. It replaces the chunks, so that the data is in memory only once. */
  whole(): Buffer {
    if (this.#chunks.length !== 1) this.#chunks = [Buffer.concat(this.#chunks)];
    return this.#chunks[0]!;
  }

  /** The transfer rate in bytes per millisecond, or undefined during the grace period. */
  rate(nowMs: number, patienceMs: number): number | undefined {
    const tookMs = nowMs - this.#sinceMs;
    return tookMs < patienceMs ? undefined : this.bytes / Math.max(1, tookMs);
  }
}

export interface BodiesOptions {
  /** The limit on the total size of large bodies. */
  readonly bytesMax: number;
  /** A body is not evicted in favour of another until it is this old. */
  readonly patienceMs: number;
  readonly nowMs: () => number;
}

export class Bodies {
  readonly #o: BodiesOptions;
  /** The bytes counted for each large body, complete or not. */
  readonly #counted = new Map<Coming, number>();
  /** The large bodies that are still being received. */
  readonly #coming = new Set<Coming>();
  #bytes = 0;

  constructor(o: BodiesOptions) {
    this.#o = o;
  }

  #count(body: Coming, bytes: number): void {
    this.#bytes += bytes - (this.#counted.get(body) ?? 0);
    if (bytes === 0) this.#counted.delete(body);
    else this.#counted.set(body, bytes);
  }

  #drop(body: Coming): void {
    body.drop();
    this.#coming.delete(body);
    this.#count(body, 0);
  }

  #slowest(): Coming | undefined {
    const { nowMs, patienceMs } = this.#o;
    const atMs = nowMs();
    let slowest: { readonly body: Coming; readonly rate: number } | undefined;
    for (const body of this.#coming) {
      const rate = body.rate(atMs, patienceMs);
      if (rate !== undefined && rate < (slowest?.rate ?? Infinity)) slowest = { body, rate };
    }
    return slowest?.body;
  }

  /**
   * Enforces the total limit by dropping the slowest bodies past their grace period, or otherwise
   * this body.
   */
  #makeRoom(body: Coming): void {
    const large = Math.max(0, body.bytes - smallBytesMax);
    if (!body.isKept || large === 0) return;
    this.#coming.add(body);
    this.#count(body, large);
    while (body.isKept && this.#bytes > this.#o.bytesMax) this.#drop(this.#slowest() ?? body);
  }

  #read(request: Readable, body: Coming): Promise<Buffer> {
    return new Promise((done, failed) => {
      request.on('data', (chunk: Buffer) => {
        body.add(chunk);
        if (body.bytes <= bodyBytesMax) return this.#makeRoom(body);
        this.#drop(body);
        failed(tooLarge());
      });
      request.on('end', () => {
        // The rejection waits for the end of the body, because a client that is still sending would
        // miss it.
        if (!body.isKept) return failed(crowded());
        this.#coming.delete(body);
        done(body.whole());
      });
      request.on('error', failed);
    });
  }

  /**
   * Reads the body and passes it to `work`. The body counts against the limit until `work`
   * finishes. Throws `ApiError`.
   */
  async take<T>(request: Readable, work: (body: Buffer) => Promise<T>): Promise<T> {
    const body = new Coming(this.#o.nowMs());
    try {
      return await work(await this.#read(request, body));
    } finally {
      this.#drop(body);
    }
  }

  /** Like `take`, for the content of a gzip body. Decompression stops at the size limit. */
  async takeGzipped<T>(compressed: Buffer, work: (body: Buffer) => Promise<T>): Promise<T> {
    const content = createGunzip({ chunkSize: smallBytesMax }).end(compressed);
    try {
      return await this.take(content, work);
    } catch (error) {
      throw error === content.errored ? serialization('The request body is not valid gzip') : error;
    } finally {
      content.destroy();
    }
  }
}
