/**
 * Decodes the text that users supply. It must be UTF-8, and may start with a byte order mark, which
 * the decoder drops.
 *
 * Invariant: different bytes never become the same value. A lenient decoder reads both Zoé and Zoë
 * in Latin-1 as Zo and U+FFFD, and a check then accepts one for the other.
 */
import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';
import { UsageError } from '../errors/usageError.ts';

export class NotUtf8Error extends UsageError {
  constructor(name: string, line: number) {
    super(
      'not-utf-8',
      `${name} is not UTF-8 text (line ${line})`,
      'Save it as UTF-8. If it is compressed or an archive, unpack it first.',
    );
  }
}

const strictDecoder = (): TextDecoder => new TextDecoder('utf-8', { fatal: true });
const decoder = strictDecoder();

const startBytes = 256;

/**
 * UTF-16 without a mark can be valid UTF-8, but has single zero bytes between its ASCII characters,
 * as the header of a tar archive has between its fields. One such byte, or the run of zeros that a
 * crash leaves, is for the reader of the format to judge.
 */
export const isUtf16 = (start: Uint8Array): boolean =>
  /[^\0]\0[^\0]+\0(?!\0)/.test(String.fromCharCode(...start.subarray(0, startBytes)));

export function rejectUtf16(start: Uint8Array, name: string): void {
  if (isUtf16(start)) throw new NotUtf8Error(name, 1);
}

/** Gives the decoder's error its line. `bytes` start within the line with this number. */
function decodingError(cause: unknown, bytes: Uint8Array, name: string, line: number): unknown {
  if ((cause as NodeJS.ErrnoException).code !== 'ERR_ENCODING_INVALID_ENCODED_DATA') return cause;
  let start = 0;
  let end = bytes.indexOf(0x0a);
  for (; end >= 0 && isUtf8(bytes.subarray(start, end)); end = bytes.indexOf(0x0a, start)) {
    start = end + 1;
    line += 1;
  }
  return new NotUtf8Error(name, line);
}

/** Decodes a whole file, or whole lines of one from the line with this number. */
export function decodeText(bytes: Uint8Array, name: string, line = 1): string {
  if (line === 1) rejectUtf16(bytes, name);
  try {
    return decoder.decode(bytes);
  } catch (cause) {
    throw decodingError(cause, bytes, name, line);
  }
}

export const readText = (path: string, name = path): string => decodeText(readFileSync(path), name);

/** Stands for a character that a crash has cut, so that the line does not read as a whole one. */
export const cutCharacter = '\ufffd';

/** Decodes a line that a crash may have cut within a character, and then padded with zeros. */
export function decodeCutLine(bytes: Uint8Array, name: string, line: number): string {
  if (isUtf8(bytes)) return decodeText(bytes, name, line);
  const written = bytes.subarray(0, bytes.findLastIndex((byte) => byte !== 0) + 1);
  try {
    return strictDecoder().decode(written, { stream: true }) + cutCharacter;
  } catch (cause) {
    throw decodingError(cause, bytes, name, line);
  }
}

/** Decodes a stream, whose chunks may end within a character. */
export async function* decodeChunks(
  chunks: AsyncIterable<Uint8Array>,
  name: string,
): AsyncIterable<string> {
  const streamDecoder = strictDecoder();
  let line = 1;
  const decode = (bytes: Uint8Array): string => {
    try {
      const text = streamDecoder.decode(bytes, { stream: true });
      line += countLineBreaks(text);
      return text;
    } catch (cause) {
      throw decodingError(cause, bytes.subarray(0, -1), name, line);
    }
  };
  let isFirst = true;
  for await (const chunk of chunks) {
    if (isFirst) rejectUtf16(chunk, name);
    isFirst = false;
    // The line of an error can be found only in bytes that start with a whole character.
    const secondLine = chunk.indexOf(0x0a) + 1;
    yield decode(chunk.subarray(0, secondLine)) + decode(chunk.subarray(secondLine));
  }
  try {
    streamDecoder.decode();
  } catch {
    throw new NotUtf8Error(name, line);
  }
}

/** Like `decodeChunks`, for a stream whose end a crash may have cut as in `decodeCutLine`. */
export async function* decodeCutChunks(
  chunks: AsyncIterable<Uint8Array>,
  name: string,
): AsyncIterable<string> {
  /** The bytes after the last ASCII character other than zero, which include any cut character. */
  const tail: Uint8Array[] = [];
  async function* beforeTail(): AsyncIterable<Uint8Array> {
    for await (const chunk of chunks) {
      const end = chunk.findLastIndex((byte) => byte > 0 && byte < 0x80) + 1;
      if (end > 0) yield Buffer.concat([...tail.splice(0), chunk.subarray(0, end)]);
      tail.push(chunk.subarray(end));
    }
  }
  let line = 1;
  for await (const text of decodeChunks(beforeTail(), name)) {
    line += countLineBreaks(text);
    yield text;
  }
  yield decodeCutLine(Buffer.concat(tail), name, line);
}

function countLineBreaks(text: string): number {
  let count = 0;
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) count += 1;
  return count;
}

/** Decodes leniently, to recognize or quote a file. No value that is checked may come from this. */
export const previewText = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);
