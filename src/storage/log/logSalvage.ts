/**
 * Reads what can still be used of an open log that is damaged: the fingerprints of its damaged records, by which
 * copies of them are recognized, and its intact records, including those behind damage. Nothing is written.
 */
import type { Damage, LogEntry } from './log.ts';
import type { LogFolder } from './logFolder.ts';
import type { ListedSegment } from './logManifest.ts';
import {
  alignmentBytes,
  bodySumAt,
  checksum,
  hadHeaderSum,
  headerBytes,
  noGroup,
  readHeader,
  recordBytes,
} from './record.ts';
import { scanSegment } from './segment.ts';
import type { Scanned } from './segment.ts';

/** What identifies a damaged record. */
export interface Fingerprint {
  readonly position: number;
  readonly group: number;
  readonly kind: number;
  readonly slot: number;
  /** In the file, with header and padding. */
  readonly bytes: number;
  /** The checksum of its body; several candidates if the header is damaged. */
  readonly sums: readonly number[];
}

export interface Salvaged {
  readonly fingerprint: Fingerprint;
  /** Set if only the header or the padding is damaged. */
  readonly body: Uint8Array | undefined;
}

type Remains = Pick<Fingerprint, 'bytes' | 'sums'> & Pick<Salvaged, 'body'>;

const scan = (bytes: Buffer, { first, salt }: ListedSegment): Iterable<Scanned> =>
  scanSegment({ bytes, salt }, { position: first, previous: undefined });

/**
 * Of a record with a damaged header. Its checksum field may have survived, or its body, whose length the padding
 * leaves open. `headerSum` is the checksum of the original header, according to the next record.
 */
function headerless(record: Buffer, salt: number, headerSum: number): Remains | undefined {
  // A valid header in the wrong place is a misdirected write: it describes another record.
  if (record.length <= headerBytes || readHeader(record, 0, salt) !== 'bad') return undefined;
  const field = record.readUInt32LE(bodySumAt);
  const bodies = Array.from({ length: alignmentBytes }, (_, padding) =>
    record.subarray(headerBytes, record.length - padding),
  );
  const sums = bodies.map(checksum);
  const body = bodies[sums.indexOf(field)];
  // A record from another segment has another salt, so it also looks like an intact body behind a bad header.
  if (body !== undefined && !hadHeaderSum(record, salt, headerSum)) return undefined;
  return { bytes: record.length, sums: [field, ...sums], body };
}

function remainsOf(bytes: Buffer, salt: number, one: Scanned, next?: Scanned): Remains | undefined {
  const { header, end } = one;
  if (header !== undefined) {
    const length = recordBytes(header.bodyLength);
    const begin = end - length + headerBytes;
    const body = bytes.subarray(begin, begin + header.bodyLength);
    const isIntact = checksum(body) === header.bodySum;
    return { bytes: length, sums: [header.bodySum], body: isIntact ? body : undefined };
  }
  // Without a header, `end` is where the record begins, and only the next one shows where it ends.
  if (next?.header === undefined) return undefined;
  const record = bytes.subarray(end, next.end - recordBytes(next.header.bodyLength));
  return headerless(record, salt, next.header.previous);
}

export class LogSalvage {
  readonly #folder: LogFolder;

  constructor(folder: LogFolder) {
    this.#folder = folder;
  }

  /** Omits the records of which too little is left to recognize a copy. */
  async damaged(damage: readonly Damage[]): Promise<readonly Salvaged[]> {
    const { segments } = this.#folder;
    const found: Salvaged[] = [];
    for (const [index, listed] of segments.entries()) {
      const until = segments[index + 1]?.first ?? Infinity;
      const own = damage.filter(({ position }) => position >= listed.first && position < until);
      const bytes = own.length > 0 ? await this.#folder.read(listed) : undefined;
      if (bytes === undefined) continue;
      const records = new Map([...scan(bytes, listed)].map((one) => [one.position, one]));
      for (const { position, group, kind, slot } of own) {
        const one = records.get(position);
        const remains = one && remainsOf(bytes, listed.salt, one, records.get(position + 1));
        if (!remains || group === undefined || kind === undefined || slot === undefined) continue;
        const { body, ...rest } = remains;
        found.push({ fingerprint: { position, group, kind, slot, ...rest }, body });
      }
    }
    return found;
  }

  /** Passes on every record of these groups that is as it was written, in order, one segment in memory at a time. */
  async intact(groups: ReadonlySet<number>, take: (entry: LogEntry) => void): Promise<void> {
    for (const listed of this.#folder.segments) {
      const bytes = await this.#folder.read(listed);
      for (const { header, body } of bytes === undefined ? [] : scan(bytes, listed)) {
        if (header === undefined || body === undefined) continue;
        const { group, kind, slot, bodySum: sum } = header;
        if (group !== noGroup && groups.has(group)) take({ group, kind, slot, body, sum });
      }
    }
  }
}
