/**
 * Turns the bytes of an input file into numbered lines, in bounded memory. Lines may end in LF,
 * CRLF or CR. Each is decoded separately, so an invalid byte affects only one line.
 */
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { utf8TextOf } from '../../platform/utf8.ts';

export interface Line {
  /** Starts at 1. */
  readonly number: number;
  readonly text: string;
  /** The line break, which a quoted CSV field preserves. */
  readonly lineBreak: string;
  readonly isUtf8: boolean;
}

/** An error after which the rest of the file cannot be read. */
export class UnreadableFileError extends Error {
  /** Undefined means the line after the last record. */
  readonly line: number | undefined;

  constructor(message: string, line?: number) {
    super(message);
    this.line = line;
  }
}

export const notUtf8Message = 'it is not UTF-8 text; save the file as UTF-8';
const notTextMessage = `${notUtf8Message}, or, if it is gzipped, set InputCompressionType to GZIP and compress it only once`;

const pieceBytes = 64 << 10;
/** UTF-16, which can be valid UTF-8, and archives have a zero byte among their first bytes. */
const headBytes = 256;

type Bytes = AsyncIterable<Uint8Array>;

/** Each piece has one character for each byte. */
async function* piecesOf(bytes: Bytes): AsyncGenerator<string> {
  let headLeft = headBytes;
  for await (const { buffer, byteOffset, length } of bytes) {
    const chunk = Buffer.from(buffer, byteOffset, length);
    if (chunk.subarray(0, headLeft).includes(0)) throw new UnreadableFileError(notTextMessage, 1);
    headLeft = Math.max(0, headLeft - length);
    for (let at = 0; at < length; at += pieceBytes)
      yield chunk.toString('latin1', at, at + pieceBytes);
  }
}

/** `raw` has one character for each byte. */
function lineOf(number: number, raw: string, lineBreak: string): Line {
  const text = /[\x80-\xff]/.test(raw) ? utf8TextOf(Buffer.from(raw, 'latin1'), number === 1) : raw;
  return { number, text: text ?? raw, lineBreak, isUtf8: text !== undefined };
}

/** Yields the lines that each piece of the file completes. */
export async function* linesOf(
  bytes: Bytes,
  { isGzip, lineBytesMax }: { readonly isGzip: boolean; readonly lineBytesMax: number },
): AsyncGenerator<readonly Line[]> {
  // The callback ignores errors, because they are also thrown where the decompressed stream is
  // read.
  const uncompressed: Bytes = isGzip
    ? pipeline(Readable.from(bytes, { objectMode: false }), createGunzip(), () => undefined)
    : bytes;
  let [partialLine, pendingCr, number] = ['', '', 0];
  for await (const piece of piecesOf(uncompressed)) {
    const text = pendingCr + piece;
    // A final CR may be half of a CRLF.
    pendingCr = text.endsWith('\r') ? '\r' : '';
    const parts = text.slice(0, text.length - pendingCr.length).split(/(\r\n|\r|\n)/);
    parts[0] = partialLine + parts[0]!;
    partialLine = parts.pop()!;
    const lines: Line[] = [];
    for (let i = 0; i < parts.length; i += 2)
      lines.push(lineOf((number += 1), parts[i]!, parts[i + 1]!));
    yield lines;
    if (partialLine.length > lineBytesMax)
      throw new UnreadableFileError(`no line ends within ${lineBytesMax} bytes`, number + 1);
  }
  if (partialLine !== '') yield [lineOf(number + 1, partialLine, pendingCr)];
}
