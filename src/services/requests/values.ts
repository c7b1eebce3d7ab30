/**
 * Values of a caller as the region keeps them, which are texts: bytes stand in base64 behind a mark that
 * Unicode leaves to programs, and so does a text that begins with that mark itself. What must hold: what
 * was put as bytes comes back as the same bytes, and is never taken for a text, nor a text for bytes.
 */

/** A value to store: a well-formed Unicode string, or binary data. */
export type Value = string | Uint8Array;

const mark = '\ufdd0';
const bytesMark = `${mark}b`;
const textMark = `${mark}t`;

/** Of anything else than bytes and texts: itself, for texts.ts to judge. */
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
