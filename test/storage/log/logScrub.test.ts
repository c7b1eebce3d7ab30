/**
 * Tests scrubbing, in which an open log rereads its files. A scrub must find any changed byte and
 * report no false positives.
 */
import { describe, expect, it } from 'vitest';
import type { Kept } from '../../../src/storage/log/log.ts';
import { LogFile } from '../../../src/storage/log/logFile.ts';
import { pieceBytes } from '../../../src/storage/log/logScrub.ts';
import { segmentName } from '../../../src/storage/log/segment.ts';
import { SimulatedDisk } from '../../simulation/disk.ts';
import { SeededRandom } from '../../simulation/seededRandom.ts';
import { entryOf, imageKind, options, Recovered } from './logModel.ts';

const small = { ...options, segmentBytesMax: 200 };
const slots = 5;

/**
 * Returns a log of three segments. The second was started before the log was reopened, and has
 * grown since.
 */
async function smallLog(disk: SimulatedDisk): Promise<LogFile> {
  const before = await LogFile.open(disk, small);
  for (const slot of [1, 2, 3]) await before.append(entryOf(0, slot, 11));
  await before.close();
  const log = await LogFile.open(disk, small);
  for (const slot of [4, slots]) await log.append(entryOf(0, slot, 11));
  return log;
}

/** Runs one scrub pass and returns how often it paused. */
async function pass(log: LogFile): Promise<number> {
  let pauses = 0;
  for await (const _ of log.scrub.pass()) pauses += 1;
  return pauses;
}

function flip(disk: SimulatedDisk, name: string, at: number): void {
  const { cached, durable } = disk.files.get(name)!;
  for (const bytes of [cached, durable]) bytes[at]! ^= 1 << (at % 8);
}

const keptTo = (slot: number): Kept => {
  const image = entryOf(0, slot, 16, imageKind);
  return { archived: slot, snapshot: slot, needed: slot + 1, image };
};

function failing(disk: SimulatedDisk, name: string, code: string): void {
  disk.hook = (operation) => {
    if (operation === `open ${name}`) throw Object.assign(new Error(code), { code });
  };
}

/** Repairs the log as a node does: starts a new segment, then truncates the old ones. */
async function mend(log: LogFile): Promise<void> {
  while (log.scrub.wantsNewSegment) await log.leaveSegment();
  await log.truncate(() => keptTo(slots));
}

describe('a scrub of an open log', () => {
  it('finds a flip in any byte of any file, and after repair the log reopens clean', async () => {
    const whole = new SimulatedDisk();
    await smallLog(whole);
    expect(whole.files.size).toBe(5);
    const wrong: string[] = [];
    for (const [name, { cached }] of whole.files) {
      for (let at = 0; at < cached.length; at += 1) {
        const disk = new SimulatedDisk();
        const log = await smallLog(disk);
        flip(disk, name, at);
        await pass(log);
        if (log.scrub.rotten.join() !== name) wrong.push(`${name} ${at} is not found`);
        await mend(log);
        const recovered = new Recovered();
        const { onRecord } = recovered;
        const { mode, mended } = await LogFile.open(disk.copy(), { ...small, onRecord });
        const isWhole = mode === 'up' && mended.length === 0 && recovered.of(0) === slots;
        if (!isWhole || log.scrub.rotten.length > 0) wrong.push(`${name} ${at} is not repaired`);
      }
    }
    expect(wrong).toEqual([]);
  });

  it.each<[string, (disk: SimulatedDisk, name: string) => unknown]>([
    ['is gone', (disk, name) => disk.remove(name)],
    ['is cut short', async (disk, name) => (await disk.open(name, 'existing')).truncate(20)],
    ['the device cannot read', (disk, name) => failing(disk, name, 'EIO')],
  ])('reports a file that %s only once', async (_, harm) => {
    for (const name of [segmentName(1), 'manifest-b']) {
      const disk = new SimulatedDisk();
      const log = await smallLog(disk);
      await harm(disk, name);
      await pass(log);
      await pass(log);
      expect([log.scrub.rotten, log.scrub.found]).toEqual([[name], 1]);
    }
  });

  it('reads a large segment in chunks, up to its last byte', async () => {
    const disk = new SimulatedDisk();
    const log = await LogFile.open(disk, options);
    await log.append(entryOf(0, 1, 2 * pieceBytes));
    expect([await pass(log), log.scrub.found]).toEqual([3, 0]);
    flip(disk, segmentName(1), disk.files.get(segmentName(1))!.cached.length - 1);
    await pass(log);
    expect(log.scrub.rotten).toEqual([segmentName(1)]);
  });

  it('rolls over from a damaged segment that has no records yet', async () => {
    const disk = new SimulatedDisk();
    await (await smallLog(disk)).close();
    const name = segmentName(slots);
    await (await disk.open(name, 'existing')).truncate(70);
    const log = await LogFile.open(disk, small);
    await pass(log);
    expect(log.scrub.found).toBe(0);
    flip(disk, name, 20);
    await pass(log);
    expect(log.scrub.rotten).toEqual([name]);
    await mend(log);
    expect([log.scrub.rotten, log.segments]).toEqual([[], [slots + 1]]);
  });
});

describe('a scrub reports no false positive', () => {
  it('while segments are written, created and dropped', async () => {
    const random = new SeededRandom(1);
    const log = await LogFile.open(new SimulatedDisk(), small);
    let [passes, dropped, isOver] = [0, 0, false];
    const passing = (async () => {
      for (; !isOver; passes += 1) {
        for await (const _ of log.scrub.pass())
          for (let turns = random.below(100); turns > 0; turns -= 1) await Promise.resolve();
      }
    })();
    for (let slot = 1; slot <= 1_000; slot += 1) {
      await log.append(entryOf(0, slot, 8 + random.below(100)));
      if (random.chance(0.2)) dropped += await log.truncate(() => keptTo(slot));
    }
    isOver = true;
    await passing;
    expect(Math.min(passes, dropped)).toBeGreaterThan(100);
    expect(log.scrub.found).toBe(0);
  });

  it('for damage found at startup, but does report new damage', async () => {
    const disk = new SimulatedDisk();
    await (await smallLog(disk)).close();
    for (const at of [20, 70]) flip(disk, segmentName(1), at);
    flip(disk, 'manifest-a', 20);
    await disk.remove(segmentName(3));
    const log = await LogFile.open(disk, small);
    await pass(log);
    expect([log.mode, log.scrub.found]).toEqual(['quarantined', 0]);
    flip(disk, segmentName(1), 200);
    await pass(log);
    expect(log.scrub.rotten).toEqual([segmentName(1)]);
  });

  it('if the disk filled up between writing the two copies of the manifest', async () => {
    const disk = new SimulatedDisk();
    const log = await smallLog(disk);
    await log.append(entryOf(0, slots + 1, 11));
    failing(disk, 'manifest-b.new', 'ENOSPC');
    await expect(log.append(entryOf(0, slots + 2, 11))).rejects.toThrow('full');
    await pass(log);
    expect(log.scrub.found).toBe(0);
  });

  it('if the process has run out of file descriptors', async () => {
    const disk = new SimulatedDisk();
    const log = await smallLog(disk);
    failing(disk, segmentName(1), 'EMFILE');
    await expect(pass(log)).rejects.toThrow('EMFILE');
    expect(log.scrub.found).toBe(0);
  });
});
