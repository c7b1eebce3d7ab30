/**
 * The bodies of requests, from their first bytes until they are answered. What must hold: each is bounded,
 * and so are all together; small ones are taken however many large ones there are; whoever sends a large
 * one slowly keeps nobody else out.
 */
import type { Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { crowded, serialization, tooLarge } from '../errors.ts';

const bodyBytesMax = 16 << 20;
/** So much of each is not counted: one read of a connection brings as much. */
export const smallBytesMax = 64 << 10;

/** One that is not whole yet. */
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

  /** In place of its parts, so that it is held once. */
  whole(): Buffer {
    if (this.#chunks.length !== 1) this.#chunks = [Buffer.concat(this.#chunks)];
    return this.#chunks[0]!;
  }

  /** Of those that have had their time, bytes in a millisecond; undefined: it has just begun. */
  rate(nowMs: number, patienceMs: number): number | undefined {
    const tookMs = nowMs - this.#sinceMs;
    return tookMs < patienceMs ? undefined : this.bytes / Math.max(1, tookMs);
  }
}

export interface BodiesOptions {
  /** Of all large ones together. */
  readonly bytesMax: number;
  /** Nobody has to make room before. */
  readonly patienceMs: number;
  readonly nowMs: () => number;
}

export class Bodies {
  readonly #o: BodiesOptions;
  /** What is counted of each, whole or not. */
  readonly #counted = new Map<Coming, number>();
  /** Those of them that are not whole. */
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

  /** What does not fit any more is kept no longer, or else what came too slowly. */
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
        // Whoever still sends would not hear it.
        if (!body.isKept) return failed(crowded());
        this.#coming.delete(body);
        done(body.whole());
      });
      request.on('error', failed);
    });
  }

  /** Gives what `work` makes of the body, which is counted until then. Throws `ApiError`. */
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
