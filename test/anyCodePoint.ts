/**
 * The unit of a generated string: any code point but a surrogate. fast-check's unit `binary` has the
 * same values, but first builds a table of them all, which takes seconds and 100 MB in every process.
 */
import * as fc from 'fast-check';

const firstSurrogate = 0xd800;
const surrogateCount = 0x800;

function characterAt(index: number): string {
  return String.fromCodePoint(index < firstSurrogate ? index : index + surrogateCount);
}

/** With this inverse, fast-check also inserts troublesome words, such as `__proto__`. */
function indexOf(character: unknown): number {
  if (typeof character !== 'string' || !/^\P{Surrogate}$/u.test(character))
    throw new Error('not one code point');
  const codePoint = character.codePointAt(0)!;
  return codePoint < firstSurrogate ? codePoint : codePoint - surrogateCount;
}

export const anyCodePoint: fc.Arbitrary<string> = fc
  .nat(0x10ffff - surrogateCount)
  .map(characterAt, indexOf);
