/**
 * Decodes the text that users supply. It must be UTF-8, and may start with a byte order mark.
 *
 * Invariant: different bytes never become the same value.
 */
const startDecoder = new TextDecoder('utf-8', { fatal: true });
/** After the start of a file, U+FEFF is a character like any other, and may begin a key. */
const restDecoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Returns undefined if the bytes are not UTF-8 text. `isStart` says that they begin a file. */
export function utf8TextOf(bytes: Uint8Array, isStart: boolean): string | undefined {
  try {
    return (isStart ? startDecoder : restDecoder).decode(bytes);
  } catch {
    return undefined;
  }
}

/** Decodes a whole file, or throws an error that names it. */
export function decodeFile(bytes: Uint8Array, name: string): string {
  const text = utf8TextOf(bytes, true);
  // UTF-16 without a mark can be valid UTF-8, but has a zero byte beside each ASCII character.
  if (text === undefined || text.includes('\0'))
    throw new Error(`${name} is not UTF-8 text; save it as UTF-8`);
  return text;
}
