/**
 * Converts a file to plain UTF-8 lines before it is parsed. It handles gzip, UTF-16 as Windows
 * writes it, and the line endings of classic Mac OS. For other compression and archive formats, the
 * error names the command that unpacks them.
 */
import { Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { printable } from '../text/printable.ts';
import { HistoryError } from '../errors/historyError.ts';

/** The file cannot be converted to text. `remedy` is a clause, such as "save it as UTF-8". */
export class UnpackError extends HistoryError {
  readonly summary: string;
  readonly remedy: string;

  constructor(
    summary: string,
    remedy: string,
    { separator = ';', ...options }: ErrorOptions & { separator?: string },
  ) {
    super(`${summary}${separator} ${remedy}`, options);
    this.summary = printable(summary);
    this.remedy = remedy;
  }
}

interface Encoding {
  readonly magic: readonly number[];
  /** The offset of the magic bytes in the file. Default: 0. */
  readonly magicOffset?: number;
  /** A decoder, or the shell command to suggest if the format is unsupported. */
  readonly decoderOrCommand:
    | string
    | ((source: AsyncIterable<Buffer>, name: string) => AsyncIterable<Buffer>);
}

const encodings: readonly Encoding[] = [
  { magic: [0x1f, 0x8b], decoderOrCommand: gunzip },
  { magic: [0xff, 0xfe], decoderOrCommand: (source, name) => transcode(source, 'utf-16le', name) },
  { magic: [0xfe, 0xff], decoderOrCommand: (source, name) => transcode(source, 'utf-16be', name) },
  { magic: [0x28, 0xb5, 0x2f, 0xfd], decoderOrCommand: 'zstd -d' },
  { magic: [0xfd, 0x37, 0x7a, 0x58], decoderOrCommand: 'xz -d' },
  { magic: [0x42, 0x5a, 0x68], decoderOrCommand: 'bunzip2' },
  { magic: [0x50, 0x4b, 0x03, 0x04], decoderOrCommand: 'unzip' },
  { magic: [...Buffer.from('ustar')], magicOffset: 257, decoderOrCommand: 'tar -xf' },
];

/**
 * Returns a stream with one layer of compression or encoding removed, or undefined if there is
 * none. `head` holds the first bytes of `source`.
 */
export function unpack(
  source: AsyncIterable<Buffer>,
  head: Buffer,
  name: string,
): AsyncIterable<Buffer> | undefined {
  const encoding = encodings.find(({ magic, magicOffset: from = 0 }) => {
    return magic.every((byte, at) => head[from + at] === byte);
  });
  if (encoding !== undefined) {
    if (typeof encoding.decoderOrCommand !== 'string')
      return encoding.decoderOrCommand(source, name);
    throw new UnpackError(
      `${name}: unsupported compression or archive format`,
      `unpack it first, with ${encoding.decoderOrCommand}`,
      { separator: ':' },
    );
  }
  // UTF-16 without a byte order mark: one of the two bytes of an ASCII character is zero.
  if (head[0] !== 0 && head[1] === 0) return transcode(source, 'utf-16le', name);
  if (head[0] === 0 && head[1] !== 0) return transcode(source, 'utf-16be', name);
  if (head.includes(carriageReturn) && !head.includes(newline)) return convertLineEndings(source);
  return undefined;
}

const newline = 10;
const carriageReturn = 13;

/**
 * Replaces carriage returns with newlines. Some spreadsheets still end lines with a carriage return
 * alone.
 */
async function* convertLineEndings(source: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
  for await (const chunk of source) {
    yield Buffer.from(chunk.map((byte) => (byte === carriageReturn ? newline : byte)));
  }
}

async function* gunzip(source: AsyncIterable<Buffer>, name: string): AsyncIterable<Buffer> {
  const compressed = Readable.from(source, { objectMode: false });
  const unzip = createGunzip();
  compressed.on('error', (cause) => unzip.destroy(cause));
  try {
    yield* compressed.pipe(unzip) as AsyncIterable<Buffer>;
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    if (code?.startsWith('Z_') !== true) throw cause;
    const problem =
      code === 'Z_BUF_ERROR' ? 'the compressed file is truncated' : `gzip: ${message}`;
    throw new UnpackError(`${name}: ${problem}`, 'copy it again, or decompress the readable part', {
      cause,
    });
  }
}

async function* transcode(
  source: AsyncIterable<Buffer>,
  encoding: string,
  name: string,
): AsyncIterable<Buffer> {
  const decoder = new TextDecoder(encoding, { fatal: true });
  try {
    for await (const chunk of source) yield Buffer.from(decoder.decode(chunk, { stream: true }));
    yield Buffer.from(decoder.decode());
  } catch (cause) {
    if (!(cause instanceof TypeError)) throw cause;
    throw new UnpackError(`${name}: invalid or truncated UTF-16`, 'save it as UTF-8', { cause });
  }
}
