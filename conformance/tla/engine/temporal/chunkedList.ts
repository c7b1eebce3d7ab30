import { LimitReached } from '../errors.ts';
import type { TableMemory } from '../search/tableMemory.ts';

const chunkBits = 14;
const chunkLength = 1 << chunkBits;
const offsetMask = chunkLength - 1;
/** An index into one list must fit into the element of another. */
const lengthMax = 2 ** 31 - chunkLength;

/** A list of 32-bit integers. It grows without copying, and so never needs its memory twice. */
export class ChunkedList {
  length = 0;
  readonly #chunks: Int32Array[] = [];
  readonly #memory: TableMemory;

  constructor(memory: TableMemory) {
    this.#memory = memory;
  }

  get(index: number): number {
    return this.#chunks[index >> chunkBits]![index & offsetMask]!;
  }

  set(index: number, value: number): void {
    this.#chunks[index >> chunkBits]![index & offsetMask] = value;
  }

  push(value: number): void {
    const index = this.length;
    if ((index & offsetMask) === 0) this.#addChunk();
    this.#chunks[index >> chunkBits]![index & offsetMask] = value;
    this.length = index + 1;
  }

  release(): void {
    for (const chunk of this.#chunks.splice(0)) this.#memory.release(chunk);
    this.length = 0;
  }

  #addChunk(): void {
    if (this.length === lengthMax)
      throw new LimitReached('the search needs more memory than its tables can address');
    this.#chunks.push(this.#memory.integers(chunkLength));
  }
}
