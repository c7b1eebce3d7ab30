/**
 * The source of randomness for unique names and tokens. It is global to the process instead of
 * being passed as an argument, because callers need only uniqueness. The simulator substitutes a
 * seeded, deterministic source.
 */
import { randomBytes as systemBytes } from 'node:crypto';

export type RandomSource = (length: number) => Buffer;

/**
 * Random bytes are fetched in blocks of this size, because each call to the system costs as much as
 * hashing 1 KB.
 */
const poolBytes = 4_096;
let pool: Buffer = Buffer.alloc(0);

/** No bytes are returned twice. */
function takeFromPool(length: number): Buffer {
  if (length > poolBytes) return systemBytes(length);
  if (length > pool.length) pool = systemBytes(poolBytes);
  const bytes = pool.subarray(0, length);
  pool = pool.subarray(length);
  return bytes;
}

let source: RandomSource = takeFromPool;

/** Replaces the source of all randomness, and returns a function that restores the previous one. */
export function setRandomSource(replacement: RandomSource): () => void {
  const previous = source;
  source = replacement;
  return () => {
    source = previous;
  };
}

export const randomBytes: RandomSource = (length) => source(length);

const uuidBytes = 16;

/** Returns 128 random bits in hexadecimal. */
export const randomName = (): string => randomBytes(uuidBytes).toString('hex');

/** Returns a random integer from 0 up to, but excluding, `bound`, which must be at most 2 ** 32. */
export function randomBelow(bound: number): number {
  return Math.floor((randomBytes(4).readUInt32LE() / 2 ** 32) * bound);
}
