/**
 * Files that are not plain UTF-8 in lines: packed with gzip, UTF-16 as Windows writes it, or with the
 * line ends of old Macs. All become UTF-8 bytes before any line is read. What no stream of this program
 * unpacks is named.
 */
import { Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { HistoryError } from '../operation.ts';

interface Packing {
  readonly begins: readonly number[];
  /** Where in the file it says so; at its beginning by default. */
  readonly from?: number;
  readonly open: string | ((source: AsyncIterable<Buffer>, name: string) => AsyncIterable<Buffer>);
}

const packings: readonly Packing[] = [
  { begins: [0x1f, 0x8b], open: gunzipped },
  { begins: [0xff, 0xfe], open: (source, name) => transcoded(source, 'utf-16le', name) },
  { begins: [0xfe, 0xff], open: (source, name) => transcoded(source, 'utf-16be', name) },
  { begins: [0x28, 0xb5, 0x2f, 0xfd], open: 'zstd -d' },
  { begins: [0xfd, 0x37, 0x7a, 0x58], open: 'xz -d' },
  { begins: [0x42, 0x5a, 0x68], open: 'bunzip2' },
  { begins: [0x50, 0x4b, 0x03, 0x04], open: 'unzip' },
  { begins: [...Buffer.from('ustar')], from: 257, open: 'tar -xf' },
];

/** UTF-8 bytes of a source that begins with `head`; undefined where it is not packed. */
export function unpacked(
  source: AsyncIterable<Buffer>,
  head: Buffer,
  name: string,
): AsyncIterable<Buffer> | undefined {
  const found = packings.find(({ begins, from = 0 }) => {
    return begins.every((byte, at) => head[from + at] === byte);
  });
  if (found !== undefined) {
    if (typeof found.open !== 'string') return found.open(source, name);
    throw new HistoryError(
      `${name}: unsupported compression or archive format: unpack it first, with ${found.open}`,
    );
  }
  // Without a mark: of two bytes for an ASCII character one is zero.
  if (head[0] !== 0 && head[1] === 0) return transcoded(source, 'utf-16le', name);
  if (head[0] === 0 && head[1] !== 0) return transcoded(source, 'utf-16be', name);
  if (head.includes(carriageReturn) && !head.includes(newline)) return withLineEnds(source);
  return undefined;
}

const newline = 10;
const carriageReturn = 13;

/** Some spreadsheets still end lines with a carriage return alone. */
async function* withLineEnds(source: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
  for await (const chunk of source) {
    yield Buffer.from(chunk.map((byte) => (byte === carriageReturn ? newline : byte)));
  }
}

async function* gunzipped(source: AsyncIterable<Buffer>, name: string): AsyncIterable<Buffer> {
  const packed = Readable.from(source, { objectMode: false });
  const unzip = createGunzip();
  packed.on('error', (cause) => unzip.destroy(cause));
  try {
    yield* packed.pipe(unzip) as AsyncIterable<Buffer>;
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    if (code?.startsWith('Z_') !== true) throw cause;
    const what = code === 'Z_BUF_ERROR' ? 'the compressed file is truncated' : `gzip: ${message}`;
    throw new HistoryError(`${name}: ${what}; copy it again, or decompress the readable part`, {
      cause,
    });
  }
}

async function* transcoded(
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
    throw new HistoryError(`${name}: invalid or truncated UTF-16; save it as UTF-8`, { cause });
  }
}
