/** Simulates torn writes in a log, as a power failure leaves them. */
import { headerBytes, recordBytes } from '../../../../src/storage/log/record.ts';
import type { RecordHeader } from '../../../../src/storage/log/record.ts';
import { decodeSegmentHeader, scanSegment } from '../../../../src/storage/log/segment.ts';
import { readWhole, writeFully } from '../../../../src/storage/wholeFile.ts';
import type { Disk } from '../../../../src/platform/disk.ts';

/**
 * Corrupts one record of the newest segment, as if its sectors had not been synced. It is the last
 * record for which `isTarget` holds, and by default the last record of all.
 */
export async function tear(
  disk: Disk,
  isTarget: (header: RecordHeader, last: RecordHeader) => boolean = (candidate, last) =>
    candidate === last,
  /** Corrupting only the body leaves the header, which identifies the record's group. */
  part: 'header' | 'body' = 'header',
): Promise<void> {
  const name = (await disk.list()).filter((candidate) => candidate.endsWith('.wal')).at(-1)!;
  const bytes = (await readWhole(disk, name))!;
  const { first, salt } = decodeSegmentHeader(bytes, name)!;
  const records = [...scanSegment({ bytes, salt }, { position: first, previous: undefined })];
  const last = records.at(-1)!.header!;
  const { header, end } = records.findLast(
    (candidate) => candidate.header && isTarget(candidate.header, last),
  )!;
  const file = await disk.open(name, 'existing');
  const start = end - recordBytes(header!.bodyLength);
  if (part === 'header') await writeFully(file, Buffer.alloc(8), start);
  else await writeFully(file, Buffer.of(~bytes[start + headerBytes]!), start + headerBytes);
  await file.close();
}
