/**
 * Encodes a caller's values as the strings that the region stores. Binary data becomes base64 after
 * a marker, which is a Unicode noncharacter. A string that itself starts with the marker is
 * escaped.
 *
 * Invariant: Binary data is read back unchanged, and is never confused with a string.
 */

/** A value to store: a well-formed Unicode string, or binary data. */
export type Value = string | Uint8Array;

const marker = '\ufdd0';
const bytesPrefix = `${marker}b`;
const textPrefix = `${marker}t`;

/**
 * Returns anything other than a string or bytes unchanged, for src/services/requests/requestLimits.ts to
 * reject.
 */
export function encodeValue<T>(value: T): Exclude<T, Uint8Array> | string {
  if (typeof value === 'string') return value.startsWith(marker) ? textPrefix + value : value;
  if (!(value instanceof Uint8Array)) return value as Exclude<T, Uint8Array>;
  const { buffer, byteOffset, byteLength } = value;
  return bytesPrefix + Buffer.from(buffer, byteOffset, byteLength).toString('base64');
}

export function decodeText(key: string, stored: string | null): string | null {
  if (stored?.startsWith(marker) !== true) return stored;
  if (stored.startsWith(bytesPrefix))
    throw new TypeError(`${key} holds binary data: read it with getBytes`);
  return stored.startsWith(textPrefix) ? stored.slice(textPrefix.length) : stored;
}

export function decodeBytes(key: string, stored: string | null): Uint8Array | null {
  if (stored?.startsWith(bytesPrefix) === true) {
    return new Uint8Array(Buffer.from(stored.slice(bytesPrefix.length), 'base64'));
  }
  const text = decodeText(key, stored);
  return text === null ? null : new TextEncoder().encode(text);
}
