/**
 * Encodes a caller's values as the strings that the region stores. Binary data becomes base64 after
 * a marker, which is a Unicode noncharacter. A string that itself starts with the marker is
 * escaped.
 *
 * Invariant: Binary data is read back unchanged, and is never confused with a string.
 */

/** A value to store: a well-formed Unicode string, or binary data. */
export type Value = string | Uint8Array;

const mark = '\ufdd0';
const bytesMark = `${mark}b`;
const textMark = `${mark}t`;

/**
 * Returns anything other than a string or bytes unchanged, for src/services/requests/texts.ts to
 * reject.
 */
export function keptAs<T>(value: T): Exclude<T, Uint8Array> | string {
  if (typeof value === 'string') return value.startsWith(mark) ? textMark + value : value;
  if (!(value instanceof Uint8Array)) return value as Exclude<T, Uint8Array>;
  const { buffer, byteOffset, byteLength } = value;
  return bytesMark + Buffer.from(buffer, byteOffset, byteLength).toString('base64');
}

export function textOf(key: string, kept: string | null): string | null {
  if (kept?.startsWith(mark) !== true) return kept;
  if (kept.startsWith(bytesMark))
    throw new TypeError(`${key} holds binary data: read it with getBytes`);
  return kept.startsWith(textMark) ? kept.slice(textMark.length) : kept;
}

export function bytesOf(key: string, kept: string | null): Uint8Array | null {
  if (kept?.startsWith(bytesMark) === true) {
    return new Uint8Array(Buffer.from(kept.slice(bytesMark.length), 'base64'));
  }
  const text = textOf(key, kept);
  return text === null ? null : new TextEncoder().encode(text);
}
