/**
 * The file formats of the storage layer. The golden files are samples that each format's first
 * version wrote; see golden/make.ts.
 *
 * Invariants:
 * - Files of every released format stay readable forever.
 * - The bytes that are written change only with a new format version.
 * - A file of a newer format is rejected, and nothing is modified.
 */
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { Archive } from '../../../src/storage/archive/archive.ts';
import {
  archiveSegmentName,
  archiveManifestKind,
  encodeArchiveManifest,
  manifestName,
} from '../../../src/storage/archive/archiveManifest.ts';
import { archiveKind, encodeSegment } from '../../../src/storage/archive/archiveSegment.ts';
import { writePrefix } from '../../../src/storage/fileFormat.ts';
import type { FileKind } from '../../../src/storage/fileFormat.ts';
import { itemKey, sealItem, encodeGroupMetadata } from '../../../src/storage/items/itemCodec.ts';
import { diskEngine } from '../../../src/storage/items/itemEngine.ts';
import { ItemStore } from '../../../src/storage/items/itemStore.ts';
import { LogFile } from '../../../src/storage/log/logFile.ts';
import { encodeManifest, manifestKind } from '../../../src/storage/log/logManifest.ts';
import { diskStore } from '../../../src/storage/archive/objectStore.ts';
import {
  encodeCover,
  encodeRepair,
  encodeVerdict,
} from '../../../src/storage/log/internalRecords.ts';
import { recordBytes, writeRecord } from '../../../src/storage/log/record.ts';
import { encodeSegmentHeader, segmentKind, segmentName } from '../../../src/storage/log/segment.ts';
import { realDisk } from '../../../src/platform/disk.ts';
import { archivedEntries, itemWrites, logEntries } from './golden/content.ts';
import { entryOf, groups, options, RecoveredEntries } from './log/logModel.ts';

const goldenDirectory = join(dirname(fileURLToPath(import.meta.url)), 'golden');
const root = mkdtempSync(join(tmpdir(), 'triad-golden-'));
afterAll(() => rmSync(root, { recursive: true }));

const formats = readdirSync(goldenDirectory).filter((name) => name.startsWith('format-'));

/** Returns a writable copy of golden files. */
function copyOf(format: string, component: string): string {
  const copy = mkdtempSync(join(root, `${component}-`));
  cpSync(join(goldenDirectory, format, component), copy, { recursive: true });
  return copy;
}

const contents = (folder: string): string[] =>
  readdirSync(folder)
    .sort()
    .map((name) => `${name} ${readFileSync(join(folder, name)).toString('base64')}`);

describe.each(formats)('files of %s', (format) => {
  it('reads a log with entries, a repaired record and a group that was reset', async () => {
    const disk = await realDisk(copyOf(format, 'log'));
    const recovered = new RecoveredEntries();
    const log = await LogFile.open(disk, { ...options, onRecord: recovered.onRecord });
    expect([log.mode, log.repaired, log.segments.length]).toEqual(['up', [], 3]);
    expect(groups.map((group) => recovered.lastSlotOf(group))).toEqual([4, 3, 8]);
    expect([recovered.invalidCount, log.lastWrittenPosition]).toEqual([0, logEntries.length + 4]);
    await log.append(entryOf(0, 5, 100));
    await log.close();
  });

  it('reads an item store', async () => {
    const folder = copyOf(format, 'items');
    const engine = await diskEngine(await realDisk(folder), join(folder, 'items'));
    const store = await ItemStore.open(engine, { pendingBytesMax: 1 });
    expect(store.groups).toEqual(itemWrites.map(([group]) => group));
    for (const [group, writes] of itemWrites) {
      expect(store.applied(group)).toBe(3);
      for (const { key, value } of writes) {
        expect(Buffer.compare(store.get(group, key) ?? Buffer.of(1), value)).toBe(0);
      }
    }
    await store.close();
  });

  it('reads an archive', async () => {
    const archive = new Archive(diskStore(await realDisk(copyOf(format, 'archive'))));
    expect([await archive.lastSegmentSlot(5), await archive.verify(5)]).toEqual([4, []]);
    const found = [];
    for await (const entry of archive.entries(5, 1, 4))
      found.push({ ...entry, body: String(entry.body) });
    expect(found).toEqual(archivedEntries.map((entry) => ({ ...entry, body: String(entry.body) })));
  });
});

// The bytes that this version writes must equal the snapshot. Only a new format may alter them.
describe('what is written', () => {
  it('changes with its format alone', () => {
    const { body, sum } = entryOf(2, 5, 11);
    const record = Buffer.alloc(recordBytes(body.length), 0xff);
    const before = { group: 3, kind: 2, slot: 2 ** 40 + 1 };
    const fields = {
      kind: 1,
      group: 2,
      slot: 5,
      position: 2 ** 33 + 7,
      durableThrough: 2 ** 33,
      groupBackDistance: 4,
      previousOwner: before,
      previousHeaderSum: 0x0102_0304,
      bodySum: sum,
    };
    writeRecord(record, 0, { fields, body, salt: 0xdead_beef });
    const log = '000102030405060708090a0b0c0d0e0f';
    const segment = { first: 2 ** 33 + 1, salt: 0xdead_beef };
    const key = itemKey(7, Buffer.from('k'));
    const written = {
      record,
      segmentHeader: encodeSegmentHeader({ log, ...segment }),
      manifest: encodeManifest({ log, generation: 9, segments: [{ first: 1, salt: 2 }, segment] }),
      // `verdict`, `repair` and `cover` are the log's internal records about damage, and `facts` is
      // a group's metadata in the item store.
      verdict: encodeVerdict([
        { position: 3, reason: 'torn' },
        { position: 4, reason: 'corrupt' },
      ]),
      repair: encodeRepair({ position: 3, entry: entryOf(1, 2, 8) }),
      cover: encodeCover({ group: 4, position: 6 }),
      item: Buffer.concat([key, sealItem(key, Buffer.from('v'))]),
      facts: encodeGroupMetadata(7, { state: 'live', applied: 12 }),
      archiveSegment: encodeSegment(5, archivedEntries),
      archiveManifest: encodeArchiveManifest(5, [{ first: 1, last: 4, digest: 'ab'.repeat(32) }]),
    };
    const hex = Object.entries(written).map(([name, bytes]) => [name, bytes.toString('hex')]);
    expect(Object.fromEntries(hex)).toMatchSnapshot();
  });
});

describe('a file of a newer format', () => {
  const bumpFormat = (path: string, { magic, format }: FileKind): void => {
    const bytes = readFileSync(path);
    writePrefix(bytes, { magic, format: format + 1 });
    writeFileSync(path, bytes);
  };

  it.each([
    ['a manifest', 'manifest-b', manifestKind],
    ['the last segment', undefined, segmentKind],
  ])('%s of a log is rejected, and nothing is modified', async (_, name, kind) => {
    const folder = copyOf('format-1', 'log');
    const last = readdirSync(folder)
      .filter((file) => file.endsWith('.wal'))
      .sort()
      .at(-1);
    bumpFormat(join(folder, name ?? last ?? segmentName(1)), kind);
    const before = contents(folder);
    const opening = LogFile.open(await realDisk(folder), options);
    await expect(opening).rejects.toThrow(/has format 2; this version only reads up to 1/);
    expect(contents(folder)).toEqual(before);
  });

  it('is rejected in an archive', async () => {
    const folder = copyOf('format-1', 'archive');
    bumpFormat(join(folder, archiveSegmentName(5, 3, 4)), archiveKind);
    const archive = new Archive(diskStore(await realDisk(folder)));
    const read = async (): Promise<void> => {
      for await (const _ of archive.entries(5, 1, 4)) continue;
    };
    await expect(read()).rejects.toThrow(/damaged|format 2/);
    bumpFormat(join(folder, manifestName(5)), archiveManifestKind);
    await expect(archive.lastSegmentSlot(5)).rejects.toThrow(/has format 4/);
  });
});
