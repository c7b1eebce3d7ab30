// Allocates the typed arrays of a search within its memory limit. They lie outside V8's heap, which
// is all that an evaluation's budget measures.

import { getHeapStatistics } from 'node:v8';
import { machine } from '../../../base/limits/machine.ts';
import { LimitReached } from '../errors.ts';

/** Beyond this fraction of the machine's memory, the operating system may kill the process. */
const machineFraction = 0.8;
/** Smaller allocations are only counted, because measuring the heap would cost more than they do. */
const checkedBytesMin = 1 << 16;

const heapUsed = (): number => getHeapStatistics().used_heap_size;

/**
 * V8 does not count shared buffers when it decides to collect garbage, so those of finished searches
 * would pile up. They are matched by private buffers, which V8 counts and which, never being
 * written, occupy no physical memory.
 */
const ballast = new WeakMap<SharedArrayBuffer, ArrayBuffer>();
/** The C library may clear a smaller buffer by writing to it, instead of mapping new pages. */
const ballastBytesMin = 1 << 26;

export class TableMemory {
  /** The memory that the search's other threads use. */
  workerBytes = 0;
  #tableBytes = 0;
  #bytesWithoutBallast = 0;
  readonly #bytesMax: number;
  readonly #heapAtStart = heapUsed();
  readonly #isShared: boolean;

  /** With `isShared`, other threads can read the arrays. */
  constructor(memoryMb = Infinity, isShared = false) {
    this.#bytesMax = memoryMb * 2 ** 20;
    this.#isShared = isShared;
  }

  bytes(length: number): Uint8Array {
    return new Uint8Array(this.#allocate(length));
  }

  integers(length: number): Int32Array {
    return new Int32Array(this.#allocate(length * Int32Array.BYTES_PER_ELEMENT));
  }

  /** Replaces an array by a copy of twice its length. */
  doubled(array: Int32Array): Int32Array {
    const copy = this.integers(array.length * 2);
    copy.set(array);
    this.release(array);
    return copy;
  }

  release({ byteLength }: ArrayBufferView): void {
    // A shared array is freed only when every thread has collected it, which may be never.
    if (!this.#isShared) this.#tableBytes -= byteLength;
  }

  /** The fraction of the limit that the search uses. */
  usedShare(): number {
    const heapGrowth = Math.max(0, heapUsed() - this.#heapAtStart);
    const bytesMax = Math.min(this.#bytesMax, machine().memoryBytes * machineFraction);
    return (this.#tableBytes + heapGrowth + this.workerBytes) / bytesMax;
  }

  #allocate(byteLength: number): ArrayBufferLike {
    this.#tableBytes += byteLength;
    if (byteLength >= checkedBytesMin && this.usedShare() > 1)
      throw new LimitReached('the search needs more memory than its limit allows', 'memory');
    if (!this.#isShared) return new ArrayBuffer(byteLength);
    const buffer = new SharedArrayBuffer(byteLength);
    this.#bytesWithoutBallast += byteLength;
    if (this.#bytesWithoutBallast >= ballastBytesMin) {
      ballast.set(buffer, new ArrayBuffer(this.#bytesWithoutBallast));
      this.#bytesWithoutBallast = 0;
    }
    return buffer;
  }
}
