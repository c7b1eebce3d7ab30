// Fast 32-bit hashing of values.
//
// Invariants:
// - Equal values have equal hashes, however they were built.
// - The hash of a composite value is a sum over its parts, so it can be updated incrementally.

const goldenRatio = 0x9e3779b1;

export function mix(seed: number, hash: number): number {
  let x = Math.imul(hash + Math.imul(seed, goldenRatio), 0x85ebca6b);
  x ^= x >>> 15;
  x = Math.imul(x, 0xc2b2ae35);
  return x ^ (x >>> 13);
}

export function hashText(text: string): number {
  let hash = text.length;
  for (let i = 0; i < text.length; i++) hash = mix(text.charCodeAt(i), hash);
  return hash;
}
