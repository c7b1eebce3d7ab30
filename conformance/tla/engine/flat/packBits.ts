// Converts between a vector of bits and its record. Bits are given out in the order of their first
// use, so the first words are dense. The later ones mostly belong to rare messages: each group of
// 32 is stored as a mask, followed by those words that are not 0.
//
// Invariant: a record never ends in 0, so it does not change when further bits are given out.

const denseWords = 12;

/** The longest record of a vector with this many words. */
export const recordLengthMax = (wordCount: number): number => wordCount + (wordCount >> 5) + 1;

/** Returns the length of the record. */
export function packBits(words: Int32Array, wordCount: number, record: Int32Array): number {
  let length = 0;
  let at = 0;
  for (; at < wordCount && at < denseWords; at++)
    if ((record[at] = words[at]!) !== 0) length = at + 1;
  for (let end = denseWords; at < wordCount; at += 32) {
    const maskAt = end++;
    let mask = 0;
    for (let i = 0; i < 32 && at + i < wordCount; i++) {
      const word = words[at + i]!;
      if (word === 0) continue;
      mask |= 1 << i;
      record[end++] = word;
    }
    record[maskAt] = mask;
    if (mask !== 0) length = end;
  }
  return length;
}

export function unpackBits(
  record: Int32Array,
  length: number,
  words: Int32Array,
  wordCount: number,
): void {
  for (let i = 0; i < wordCount; i++) words[i] = i < length && i < denseWords ? record[i]! : 0;
  for (let from = denseWords, at = denseWords; from < length; at += 32)
    for (let mask = record[from++]!; mask !== 0; mask &= mask - 1)
      words[at + 31 - Math.clz32(mask & -mask)] = record[from++]!;
}
