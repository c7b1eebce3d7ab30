/** Writes large values to a few keys of a region, and tracks the value that each key must hold. */
import { expect } from 'vitest';
import type { Client } from '../../../src/services/requests/client.ts';

export const valueBytes = 64 << 10;
const writerCount = 8;
const keys = Array.from({ length: 5 * writerCount }, (_, i) => `fill-${i}`);

export class BulkWriter {
  readonly #client: Client;
  readonly #lastValues = new Map<string, string>();
  #count = 0;

  constructor(client: Client) {
    this.#client = client;
  }

  async write(bytes: number): Promise<void> {
    const remaining = { puts: Math.ceil(bytes / valueBytes) };
    await Promise.all(
      Array.from({ length: writerCount }, (_, writer) => this.#runWriter(writer, remaining)),
    );
  }

  /** Each writer has its own keys, so the last acknowledged value of a key is its current value. */
  async #runWriter(writer: number, remaining: { puts: number }): Promise<void> {
    const ownKeys = keys.filter((_, index) => index % writerCount === writer);
    while (remaining.puts > 0) {
      remaining.puts -= 1;
      const key = ownKeys[remaining.puts % ownKeys.length]!;
      const value = `${(this.#count += 1)} `.padEnd(valueBytes, 'x');
      await this.#client.put(key, value);
      this.#lastValues.set(key, value);
    }
  }

  /** Checks that every key holds its last acknowledged value. */
  async check(): Promise<void> {
    for (const [key, value] of this.#lastValues) expect(await this.#client.get(key)).toBe(value);
  }
}
