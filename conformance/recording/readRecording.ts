/**
 * Reads the NDJSON that a recorder wrote. What must hold: any file gives a recording or a
 * UsageError with file and line; memory is bounded by what is good of it; only a last line that a
 * crash tore is passed over, and that is said.
 */
import type { Hash } from 'node:crypto';
import { closeSync, createReadStream, openSync, readSync } from 'node:fs';
import { unpacked } from '../history/file/unpacked.ts';
import { HistoryError } from '../history/operation.ts';
import { UsageError } from '../sources/usageError.ts';
import { EventReader } from './eventReader.ts';
import type { Decoding } from './decodeValue.ts';
import type { Recording } from './recording.ts';

/** A longer line is no event one could check. */
const lineBytesMax = 16 << 20;
/** TLC holds a trace in memory as a value. */
const eventsMax = 200_000;

interface ReadRecording extends Decoding {
  /** The file's name in errors and reports. */
  readonly name: string;
  /** Takes every byte that was read: what a cached verdict is known by. */
  readonly hash?: Hash;
}

/** Reads and parses a recording for trace validation. */
export async function readRecording(path: string, o: ReadRecording): Promise<Recording> {
  const reader = new EventReader(o);
  let rest: Buffer[] = [];
  let restBytes = 0;
  for await (const bytes of textOf(path, o)) {
    o.hash?.update(bytes);
    let from = 0;
    for (let end = bytes.indexOf(10); end >= 0; end = bytes.indexOf(10, from)) {
      const piece = bytes.subarray(from, end);
      reader.line(decoded(rest.length === 0 ? piece : Buffer.concat([...rest, piece])));
      [rest, restBytes] = [[], 0];
      from = end + 1;
    }
    if (from < bytes.length) {
      rest.push(Buffer.from(bytes.subarray(from)));
      restBytes += bytes.length - from;
      if (restBytes > lineBytesMax) reader.fail(`the line is longer than ${lineBytesMax} bytes`);
    }
    if (reader.count > eventsMax) {
      throw new UsageError(
        'too-long',
        `${o.name} contains more than ${eventsMax} events`,
        'Record shorter runs, each from a known state (the recorder’s `state`).',
      );
    }
  }
  if (restBytes > 0) reader.last(decoded(Buffer.concat(rest)));
  return reader.recording();
}

/** As UTF-8, also where it was packed by gzip, or saved as UTF-16. */
async function* textOf(path: string, { name }: ReadRecording): AsyncIterable<Buffer> {
  const source = createReadStream(path, { highWaterMark: 1 << 18 }) as AsyncIterable<Buffer>;
  try {
    yield* unpacked(source, headOf(path), name) ?? source;
  } catch (error) {
    if (!(error instanceof HistoryError)) throw error;
    const [message = '', next = 'save it as plain text'] =
      error.message.split(/(?:; |: (?=unpack))/);
    throw new UsageError('packed', message, `To read it, ${next}.`, error);
  }
}

/** Its first bytes: they tell how it was saved. */
export function headOf(path: string): Buffer {
  const fd = openSync(path, 'r');
  try {
    const bytes = Buffer.alloc(256);
    return bytes.subarray(0, readSync(fd, bytes, 0, bytes.length, 0));
  } finally {
    closeSync(fd);
  }
}

const decoder = new TextDecoder('utf-8');

function decoded(bytes: Uint8Array): string {
  const text = decoder.decode(bytes);
  return text.endsWith('\r') ? text.slice(0, -1) : text;
}
