/**
 * Tests scrubbing, in which an open log rereads its files. A scrub must find any changed byte and
 * report no false positives. `entryOf` takes a group, a slot and a body size in bytes.
 */
import { describe, expect, it } from 'vitest';
import type { GroupRetention } from '../../../../src/storage/log/log.ts';
import { LogFile } from '../../../../src/storage/log/logFile.ts';
import { scrubChunkBytes } from '../../../../src/storage/log/logScrub.ts';
import { segmentName } from '../../../../src/storage/log/segment.ts';
import { SimulatedDisk } from '../../../simulation/disk.ts';
import { SeededRandom } from '../../../simulation/seededRandom.ts';
import { entryOf, imageKind, options, RecoveredEntries } from './logModel.ts';

const smallOptions = { ...options, segmentBytesMax: 200 };
const lastSlot = 5;

/**
 * Returns a log of three segments. The second was started before the log was reopened, and has
 * grown since.
 */
async function openSmallLog(disk: SimulatedDisk): Promise<LogFile> {
  const previousLog = await LogFile.open(disk, smallOptions);
  for (const slot of [1, 2, 3]) await previousLog.append(entryOf(0, slot, 11));
  await previousLog.close();
  const log = await LogFile.open(disk, smallOptions);
  for (const slot of [4, lastSlot]) await log.append(entryOf(0, slot, 11));
  return log;
}

/** Runs one scrub pass and returns how often it paused. */
async function runScrub(log: LogFile): Promise<number> {
  let pauses = 0;
  for await (const _ of log.scrub.pass()) pauses += 1;
  return pauses;
}

function flipBit(disk: SimulatedDisk, name: string, offset: number): void {
  const { cached, durable } = disk.files.get(name)!;
  for (const bytes of [cached, durable]) bytes[offset]! ^= 1 << (offset % 8);
}

/** A retention that lets truncation drop all slots up to this one. */
const retentionThrough = (slot: number): GroupRetention => {
  const image = entryOf(0, slot, 16, imageKind);
  return { archived: slot, snapshot: slot, needed: slot + 1, image };
};

function failOnOpen(disk: SimulatedDisk, name: string, code: string): void {
  disk.hook = (operation) => {
    if (operation === `open ${name}`) throw Object.assign(new Error(code), { code });
  };
}

/** Repairs the log as a node does: starts a new segment, then truncates the old ones. */
async function repairLog(log: LogFile): Promise<void> {
  while (log.scrub.wantsNewSegment) await log.triggerRoll();
  await log.truncate(() => retentionThrough(lastSlot));
}

describe('a scrub of an open log', () => {
  it(
    'finds a flip in any byte of any file, and after repair the log reopens clean',
    { tags: 'full' },
    async () => {
      const intactDisk = new SimulatedDisk();
      await openSmallLog(intactDisk);
      expect(intactDisk.files.size).toBe(5);
      const problems: string[] = [];
      for (const [name, { cached }] of intactDisk.files) {
        for (let offset = 0; offset < cached.length; offset += 1) {
          const disk = new SimulatedDisk();
          const log = await openSmallLog(disk);
          flipBit(disk, name, offset);
          await runScrub(log);
          if (log.scrub.corruptFiles.join() !== name)
            problems.push(`${name} ${offset} is not found`);
          await repairLog(log);
          const recovered = new RecoveredEntries();
          const { onRecord } = recovered;
          const { mode, repaired } = await LogFile.open(disk.copy(), {
            ...smallOptions,
            onRecord,
          });
          const isIntact =
            mode === 'up' && repaired.length === 0 && recovered.lastSlotOf(0) === lastSlot;
          if (!isIntact || log.scrub.corruptFiles.length > 0)
            problems.push(`${name} ${offset} is not repaired`);
        }
      }
      expect(problems).toEqual([]);
    },
  );

  it.each<[string, (disk: SimulatedDisk, name: string) => unknown]>([
    ['is gone', (disk, name) => disk.remove(name)],
    ['is cut short', async (disk, name) => (await disk.open(name, 'existing')).truncate(20)],
    ['the device cannot read', (disk, name) => failOnOpen(disk, name, 'EIO')],
  ])('reports a file that %s only once', async (_, damage) => {
    for (const name of [segmentName(1), 'manifest-b']) {
      const disk = new SimulatedDisk();
      const log = await openSmallLog(disk);
      await damage(disk, name);
      await runScrub(log);
      await runScrub(log);
      expect([log.scrub.corruptFiles, log.scrub.damagedFileCount]).toEqual([[name], 1]);
    }
  });

  it('reads a large segment in chunks, up to its last byte', async () => {
    const disk = new SimulatedDisk();
    const log = await LogFile.open(disk, options);
    await log.append(entryOf(0, 1, 2 * scrubChunkBytes));
    expect([await runScrub(log), log.scrub.damagedFileCount]).toEqual([3, 0]);
    flipBit(disk, segmentName(1), disk.files.get(segmentName(1))!.cached.length - 1);
    await runScrub(log);
    expect(log.scrub.corruptFiles).toEqual([segmentName(1)]);
  });

  it('replaces a damaged segment that has no records yet with a new one', async () => {
    const disk = new SimulatedDisk();
    await (await openSmallLog(disk)).close();
    const name = segmentName(lastSlot);
    await (await disk.open(name, 'existing')).truncate(70);
    const log = await LogFile.open(disk, smallOptions);
    await runScrub(log);
    expect(log.scrub.damagedFileCount).toBe(0);
    flipBit(disk, name, 20);
    await runScrub(log);
    expect(log.scrub.corruptFiles).toEqual([name]);
    await repairLog(log);
    expect([log.scrub.corruptFiles, log.segments]).toEqual([[], [lastSlot + 1]]);
  });
});

describe('a scrub reports no false positive', () => {
  it('while segments are written, created and dropped', async () => {
    const random = new SeededRandom(1);
    const log = await LogFile.open(new SimulatedDisk(), smallOptions);
    let [passes, dropped, isDone] = [0, 0, false];
    const scrubbing = (async () => {
      for (; !isDone; passes += 1) {
        for await (const _ of log.scrub.pass())
          for (let turns = random.below(100); turns > 0; turns -= 1) await Promise.resolve();
      }
    })();
    for (let slot = 1; slot <= 1_000; slot += 1) {
      await log.append(entryOf(0, slot, 8 + random.below(100)));
      if (random.chance(0.2)) dropped += await log.truncate(() => retentionThrough(slot));
    }
    isDone = true;
    await scrubbing;
    expect(Math.min(passes, dropped)).toBeGreaterThan(100);
    expect(log.scrub.damagedFileCount).toBe(0);
  });

  it('for damage found at startup, but does report new damage', async () => {
    const disk = new SimulatedDisk();
    await (await openSmallLog(disk)).close();
    for (const offset of [20, 70]) flipBit(disk, segmentName(1), offset);
    flipBit(disk, 'manifest-a', 20);
    await disk.remove(segmentName(3));
    const log = await LogFile.open(disk, smallOptions);
    await runScrub(log);
    expect([log.mode, log.scrub.damagedFileCount]).toEqual(['quarantined', 0]);
    flipBit(disk, segmentName(1), 200);
    await runScrub(log);
    expect(log.scrub.corruptFiles).toEqual([segmentName(1)]);
  });

  it('if the disk filled up between writing the two copies of the manifest', async () => {
    const disk = new SimulatedDisk();
    const log = await openSmallLog(disk);
    await log.append(entryOf(0, lastSlot + 1, 11));
    failOnOpen(disk, 'manifest-b.new', 'ENOSPC');
    await expect(log.append(entryOf(0, lastSlot + 2, 11))).rejects.toThrow('full');
    await runScrub(log);
    expect(log.scrub.damagedFileCount).toBe(0);
  });

  it('if the process has run out of file descriptors', async () => {
    const disk = new SimulatedDisk();
    const log = await openSmallLog(disk);
    failOnOpen(disk, segmentName(1), 'EMFILE');
    await expect(runScrub(log)).rejects.toThrow('EMFILE');
    expect(log.scrub.damagedFileCount).toBe(0);
  });
});
