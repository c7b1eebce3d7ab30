/**
 * Encodes key values as strings that preserve their order.
 *
 * Invariant: For two keys of the same type, the UTF-8 bytes of their encodings compare as the keys
 * do, because the item store sorts by those bytes.
 */
import { inOrder } from './bytesText.ts';
import { partsOf } from './number.ts';
import { Refused } from './refused.ts';
import { textBytes } from './size.ts';
import type { Value } from './value.ts';

/** A value of a type that a key attribute can have. */
export type KeyValue = Extract<Value, { type: 'S' | 'N' | 'B' }>;
export const isKeyValue = (value: Value): value is KeyValue =>
  value.type === 'S' || value.type === 'N' || value.type === 'B';

/** Added to decimal exponents, so that they all have three digits. */
const exponentAdded = 500;
const exponentEnd = 999;

/**
 * Encodes the sign, the exponent and the digits. For a negative number, the last two are
 * complemented.
 */
function numberText(number: string): string {
  const { sign, digits, exponent } = partsOf(number);
  if (sign === 0) return '1';
  if (sign > 0) return `2${exponent + exponentAdded}${digits}`;
  const turned = digits.replace(/\d/g, (digit) => String(9 - Number(digit)));
  // A negative number with further digits is smaller, so the terminator sorts after every digit.
  return `0${String(exponentEnd - exponent - exponentAdded).padStart(3, '0')}${turned}~`;
}

export function keyText({ type, value }: KeyValue): string {
  if (type === 'S') return value;
  return type === 'N' ? numberText(value) : inOrder(value);
}

/**
 * Returns the least string that is greater than all strings with this prefix, or undefined if there
 * is none.
 */
function afterBeginning(text: string, last: number): string | undefined {
  const units = [...text];
  for (let unit = units.pop(); unit !== undefined; unit = units.pop()) {
    const next = unit.codePointAt(0)! + 1;
    if (next > last) continue;
    // Skip the surrogate range, which contains no characters.
    return units.join('') + String.fromCodePoint(next === 0xd800 ? 0xe000 : next);
  }
  return undefined;
}

const characterMax = 0x10_ffff;
const byteMax = 0xff;

/**
 * Returns the exclusive upper bound of the encoded keys with this prefix, or undefined if there is
 * none.
 */
export function endOfBeginning({ type, value }: KeyValue): string | undefined {
  if (type !== 'B') return afterBeginning(value, characterMax);
  const end = afterBeginning(value, byteMax);
  return end === undefined ? undefined : inOrder(end);
}

const partitionBytesMax = 2_048;
const sortBytesMax = 1_024;

export const keyBytes = ({ type, value }: KeyValue): number =>
  type === 'S' ? textBytes(value) : type === 'B' ? value.length : 0;

export const keyBytesMax = (isSort: boolean): number => (isSort ? sortBytesMax : partitionBytesMax);

export const isKeySize = (key: KeyValue, isSort: boolean): boolean =>
  keyBytes(key) <= keyBytesMax(isSort);

/** Throws a validation error if a key exceeds the size limit. */
export function checkKeySize(key: KeyValue, isSort: boolean): void {
  const bytes = keyBytes(key);
  const wrong = 'One or more parameter values were invalid:';
  if (!isSort && bytes > partitionBytesMax)
    throw new Refused(
      `${wrong} Size of hashkey has exceeded the maximum size limit of${partitionBytesMax} bytes`,
    );
  if (isSort && bytes > sortBytesMax)
    throw new Refused(
      `${wrong} Aggregated size of all range keys has exceeded the size limit of ${sortBytesMax} bytes`,
    );
}
