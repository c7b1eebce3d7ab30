/**
 * What keys, values and tokens may be, for the client that is given them and for the node that is
 * sent them and trusts nobody. What must hold: what passes comes back as it was written, and is no
 * larger than a record of the log can hold.
 */

/** In UTF-8. */
export const keyBytesMax = 2 << 10;
/** Entries of secondary indexes have up to four sort attributes in their keys, and the item's key. */
const rangeBytesMax = 10 << 10;
export const valueBytesMax = 1 << 20;
/** The client's are 36 bytes long. */
export const tokenBytesMax = 256;

/** Of a change of an item: it brings the values of its expressions too, and JSON has six bytes for a zero. */
export const changeBytesMax = 8 << 20;

/** What a request brings beside its key. */
interface Texts {
  readonly kind: string;
  readonly token?: string;
  readonly value?: string | null;
  readonly expected?: string | null;
  readonly change?: string;
  readonly until?: string;
}

export function isLonger(text: string, bytesMax: number): boolean {
  if (text.length > bytesMax) return true;
  // No character takes more than three bytes of a string's length.
  return 3 * text.length > bytesMax && Buffer.byteLength(text) > bytesMax;
}

/** What of a request that came from elsewhere is not taken, or undefined. */
export function refusalOf(key: string, texts: Texts): string | undefined {
  const { token, value, expected, change = '', until = '' } = texts;
  if (isLonger(change, changeBytesMax)) return `a change of more than ${changeBytesMax} bytes`;
  const keyMax = texts.kind === 'range' ? rangeBytesMax : keyBytesMax;
  if (isLonger(key, keyMax) || isLonger(until, keyMax)) return `a key of more than ${keyMax} bytes`;
  // Reads have none, and go by the empty one.
  if (token === '') return 'a write without a token';
  if (isLonger(token ?? '', tokenBytesMax)) return `a token of more than ${tokenBytesMax} bytes`;
  if (isLonger(value ?? '', valueBytesMax) || isLonger(expected ?? '', valueBytesMax))
    return `a value of more than ${valueBytesMax} bytes`;
  return undefined;
}

/** Throws a TypeError or a RangeError, in a caller's own terms. */
function checkText(what: string, given: unknown, bytesMax: number): void {
  if (typeof given !== 'string') {
    const is = given === null ? 'null' : typeof given;
    const may = what === 'a key' ? 'a string' : 'a string or a Uint8Array';
    throw new TypeError(`${what} must be ${may}, but is ${is}`);
  }
  if (isLonger(given, bytesMax)) {
    throw new RangeError(`${what} of more than ${bytesMax} bytes in UTF-8 is not allowed`);
  }
  if (!given.isWellFormed()) {
    const at = given.search(/\p{Surrogate}/u);
    throw new RangeError(
      `${what} must be well-formed, but has an unpaired surrogate at index ${at}, which ` +
        'UTF-8 cannot encode; pass binary values as a Uint8Array',
    );
  }
}

export function checkKey(key: unknown): void {
  checkText('a key', key, keyBytesMax);
}

/** Of `put`, which deletes nothing. */
export function checkValue(value: unknown): void {
  if (value === null) throw new TypeError('a value must be a string: delete(key) removes a key');
  checkText('a value', value, valueBytesMax);
}

/** Of `putIf`, where null stands for no value. */
export function checkValueOrNull(what: 'a value' | 'an expected value', value: unknown): void {
  if (value !== null) checkText(what, value, valueBytesMax);
}
