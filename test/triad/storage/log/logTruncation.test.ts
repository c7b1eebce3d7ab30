/**
 * Tests which segments truncation may drop. A slot may be dropped once it is in the archive
 * (`archived`) and in a durable snapshot (`snapshot`), and no member needs it (`needed` is the
 * first slot still needed). Truncation first appends each group's image, an entry with its current
 * Paxos state. `entryOf` takes a group, a slot and a body size in bytes.
 */
import { describe, expect, it } from 'vitest';
import type { GroupRetention, LogEntry } from '../../../../src/storage/log/log.ts';
import { LogFile } from '../../../../src/storage/log/logFile.ts';
import { segmentName } from '../../../../src/storage/log/segment.ts';
import { SimulatedDisk } from '../../../simulation/disk.ts';
import { entryOf, imageKind, options, RecoveredEntries } from './logModel.ts';

/** Appends slots 1 to 9 alternately to groups 0 and 1, in segments of about three records. */
async function openFilledLog(disk = new SimulatedDisk()): Promise<LogFile> {
  const log = await LogFile.open(disk, options);
  for (let slot = 1; slot <= 9; slot += 1) {
    for (const group of [0, 1]) await log.append(entryOf(group, slot, 600));
  }
  expect(log.segments.length).toBeGreaterThan(4);
  return log;
}

const retentionOf = (group: number, overrides: Partial<GroupRetention> = {}): GroupRetention => ({
  archived: 9,
  snapshot: 9,
  needed: 10,
  image: entryOf(group, 9, 16, imageKind),
  ...overrides,
});

describe('truncation', () => {
  it('drops all segments but the last, and replaces them with an image of each group', async () => {
    const disk = new SimulatedDisk();
    const log = await openFilledLog(disk);
    const before = log.segments.length;
    expect(await log.truncate((group) => retentionOf(group))).toBeGreaterThanOrEqual(before - 1);
    await log.append(entryOf(0, 10, 16));
    await log.close();
    const recovered = new RecoveredEntries();
    const reopened = await LogFile.open(disk, { ...options, onRecord: recovered.onRecord });
    expect([
      reopened.mode,
      recovered.lastSlotOf(0),
      recovered.lastSlotOf(1),
      recovered.invalidCount,
    ]).toEqual(['up', 10, 9, 0]);
    expect([...disk.files.keys()].filter((name) => name.endsWith('.wal'))).toEqual(
      reopened.segments.map(segmentName),
    );
  });

  it.each([
    ['is not in the archive', { archived: 2 }],
    ['is in no durable snapshot', { snapshot: 2 }],
    ['is needed by a member', { needed: 3 }],
  ])('keeps a segment with a slot that %s', async (_, overrides) => {
    const log = await openFilledLog();
    const [, second = 0] = log.segments;
    expect(await log.truncate((group) => retentionOf(group, group === 1 ? overrides : {}))).toBe(1);
    expect(log.segments[0]).toBe(second);
    expect(await log.truncate((group) => retentionOf(group, group === 1 ? overrides : {}))).toBe(0);
  });

  it('is not held back by a deleted group', async () => {
    const disk = new SimulatedDisk();
    const log = await openFilledLog(disk);
    await log.truncate((group) => (group === 1 ? undefined : retentionOf(group)));
    await log.close();
    const recovered = new RecoveredEntries();
    await LogFile.open(disk, { ...options, onRecord: recovered.onRecord });
    expect(recovered.lastSlotOf(0)).toBe(9);
  });

  it('keeps a damaged segment until the damage is repaired', async () => {
    const disk = new SimulatedDisk();
    await (await openFilledLog(disk)).close();
    const bytes = disk.files.get(segmentName(1))?.cached;
    if (bytes !== undefined) bytes[200] = 99;
    const log = await LogFile.open(disk, options);
    expect(log.damage).toMatchObject([{ position: 1, group: 0, slot: 1 }]);
    expect(await log.truncate((group) => retentionOf(group))).toBe(0);
    await log.repair(1, entryOf(0, 1, 600));
    expect(await log.truncate((group) => retentionOf(group))).toBeGreaterThan(3);
    expect(log.mode).toBe('up');
  });

  it('never drops an entry that was appended without a slot', async () => {
    const log = await LogFile.open(new SimulatedDisk(), options);
    const { slot: _, ...withoutSlot } = entryOf(0, 1, 2_000);
    await log.append(withoutSlot);
    await log.append(entryOf(0, 2, 2_000));
    expect(await log.truncate((group) => retentionOf(group))).toBe(0);
  });

  it('leaves the log unchanged if the disk is full, and stops it if the disk fails', async () => {
    for (const [code, mode] of [
      ['ENOSPC', 'up'],
      ['EIO', 'down'],
    ] as const) {
      const disk = new SimulatedDisk();
      const log = await openFilledLog(disk);
      // This append starts a new segment, which has room for the images that truncation writes.
      await log.append(entryOf(0, 10, 16));
      const image = (group: number): LogEntry => entryOf(group, 10 - group, 16, imageKind);
      const before = log.segments;
      disk.hook = (operation) => {
        if (operation.startsWith('sync manifest')) throw Object.assign(new Error(code), { code });
      };
      await expect(
        log.truncate((group) => retentionOf(group, { image: image(group) })),
      ).rejects.toThrow(/full|stopped after a disk failure/);
      disk.hook = () => undefined;
      expect([log.mode, log.segments.slice(0, before.length)]).toEqual([mode, before]);
      if (mode === 'up')
        expect(
          await log.truncate((group) => retentionOf(group, { image: image(group) })),
        ).toBeGreaterThan(0);
      await log.close();
      const recovered = new RecoveredEntries();
      await LogFile.open(disk, { ...options, onRecord: recovered.onRecord });
      expect([recovered.lastSlotOf(0), recovered.lastSlotOf(1), recovered.invalidCount]).toEqual([
        10, 9, 0,
      ]);
    }
  });

  it('appends hundreds of images in batches that respect the pending limit', async () => {
    const disk = new SimulatedDisk();
    const log = await LogFile.open(disk, { ...options, segmentBytesMax: 20_000, pendingMax: 64 });
    for (let group = 0; group < 500; group += 1) await log.append(entryOf(group, 1, 8));
    await log.truncate((group) => retentionOf(group, { image: entryOf(group, 1, 16, imageKind) }));
    await log.close();
    const recovered = new RecoveredEntries();
    await LogFile.open(disk, { ...options, onRecord: recovered.onRecord });
    for (let group = 0; group < 500; group += 1) expect(recovered.lastSlotOf(group)).toBe(1);
  });

  it('appends large images a few at a time, to limit the delay of other entries', async () => {
    const disk = new SimulatedDisk();
    const log = await LogFile.open(disk, { segmentBytesMax: 2_000, pendingMax: 100 });
    for (let slot = 1; slot <= 9; slot += 1) {
      for (let group = 0; group < 6; group += 1) await log.append(entryOf(group, slot, 600));
    }
    let largestWrite = 0;
    disk.bytesAccepted = (length) => {
      largestWrite = Math.max(largestWrite, length);
      return length;
    };
    const image = (group: number): LogEntry => entryOf(group, 9, 100_000, imageKind);
    const truncated = log.truncate((group) => retentionOf(group, { image: image(group) }));
    // A concurrent append is written with the current batch of images, not after all of them.
    let isDone = false;
    void truncated.then(() => (isDone = true));
    await log.append(entryOf(0, 10, 16));
    expect(isDone).toBe(false);
    expect(await truncated).toBeGreaterThan(10);
    expect(largestWrite).toBeGreaterThan(200_000);
    expect(largestWrite).toBeLessThan(400_000);
    await log.close();
    const recovered = new RecoveredEntries();
    await LogFile.open(disk, { ...options, onRecord: recovered.onRecord });
    expect([recovered.lastSlotOf(0), recovered.lastSlotOf(5)]).toEqual([10, 9]);
  });
});
