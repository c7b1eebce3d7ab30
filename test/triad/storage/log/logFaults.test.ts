/**
 * Tests how the log handles disk faults: short writes, a full disk, failed fsyncs, and two
 * processes opening one folder. `entryOf` takes a group, a slot and a body size in bytes.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { LogFull, LogInUse, LogStopped } from '../../../../src/storage/log/log.ts';
import { LogFile } from '../../../../src/storage/log/logFile.ts';
import { manifestNames } from '../../../../src/storage/log/logManifest.ts';
import { segmentName } from '../../../../src/storage/log/segment.ts';
import { realDisk } from '../../../../src/platform/disk.ts';
import { SimulatedDisk } from '../../../simulation/disk.ts';
import { entryOf, options, RecoveredEntries } from './logModel.ts';

const root = mkdtempSync(join(tmpdir(), 'triad-log-'));
afterAll(() => rmSync(root, { recursive: true }));

/**
 * Makes the disk operations that match `operationPattern` fail with a system error code, starting
 * with attempt number `firstFailingAttempt`. Returns a live count of the matching attempts.
 */
function injectFailures(
  disk: SimulatedDisk,
  operationPattern: RegExp,
  code: string,
  firstFailingAttempt = 1,
): { count: number } {
  const attempts = { count: 0 };
  disk.hook = (operation) => {
    if (!operationPattern.test(operation)) return;
    attempts.count += 1;
    if (attempts.count >= firstFailingAttempt) throw Object.assign(new Error(code), { code });
  };
  return attempts;
}

async function recoverAfterKill(disk: SimulatedDisk): Promise<RecoveredEntries> {
  const recovered = new RecoveredEntries();
  const log = await LogFile.open(disk.killProcesses(), {
    ...options,
    onRecord: recovered.onRecord,
  });
  expect(log.mode).toBe('up');
  await log.close();
  return recovered;
}

describe('a short write', () => {
  it('is followed by writes of the remaining bytes', async () => {
    const disk = new SimulatedDisk();
    disk.bytesAccepted = (length) => Math.max(1, Math.floor(length / 3));
    const log = await LogFile.open(disk, options);
    for (let slot = 1; slot <= 9; slot += 1) await log.append(entryOf(0, slot, 700));
    await log.close();
    const recovered = await recoverAfterKill(disk);
    expect([recovered.lastSlotOf(0), recovered.invalidCount]).toEqual([9, 0]);
  });

  it('that makes no progress stops the log', async () => {
    const disk = new SimulatedDisk();
    const log = await LogFile.open(disk, options);
    await log.append(entryOf(0, 1, 100));
    disk.bytesAccepted = () => 0;
    await expect(log.append(entryOf(0, 2, 100))).rejects.toThrow(/made no progress/);
    expect(log.mode).toBe('down');
  });
});

describe('a full disk', () => {
  it.each([
    ['while an entry is written', /^write \d+\.wal$/, 2],
    ['while a segment is made', /^open .*\.new$/, 2],
    ['while a manifest is written', /^write manifest.*/, 5],
  ])(
    '%s makes the log read-only and preserves durable entries',
    async (_, operationPattern, firstFailingAttempt) => {
      const disk = new SimulatedDisk();
      const log = await LogFile.open(disk, options);
      const attempts = injectFailures(disk, operationPattern, 'ENOSPC', firstFailingAttempt);
      let lastAcknowledged = 0;
      let outcome: unknown;
      for (let slot = 1; slot <= 20 && outcome === undefined; slot += 1) {
        await log.append(entryOf(0, slot, 600)).then(
          () => (lastAcknowledged = slot),
          (error: unknown) => (outcome = error),
        );
      }
      expect(outcome).toBeInstanceOf(LogFull);
      expect([log.mode, log.modeOf(0)]).toEqual(['readOnly', 'readOnly']);
      const before = attempts.count;
      await expect(log.append(entryOf(0, lastAcknowledged + 1, 8))).rejects.toBeInstanceOf(LogFull);
      expect(attempts.count).toBe(before);
      await log.close();
      const recovered = await recoverAfterKill(disk);
      expect(recovered.invalidCount).toBe(0);
      expect(recovered.lastSlotOf(0)).toBeGreaterThanOrEqual(lastAcknowledged);
    },
  );

  it('can leave half an entry, which is dropped when the log is reopened', async () => {
    const disk = new SimulatedDisk();
    const log = await LogFile.open(disk, options);
    await log.append(entryOf(0, 1, 100));
    disk.bytesAccepted = (length) => Math.floor(length / 2);
    injectFailures(disk, /^write/, 'ENOSPC', 2);
    await expect(log.append(entryOf(0, 2, 500))).rejects.toBeInstanceOf(LogFull);
    await log.close();
    disk.bytesAccepted = (length) => length;
    expect((await recoverAfterKill(disk)).lastSlotOf(0)).toBe(1);
  });
});

describe('an fsync that fails', () => {
  it.each(['EIO', 'ENOSPC'])('with %s stops the log and is never retried', async (code) => {
    const disk = new SimulatedDisk();
    const log = await LogFile.open(disk, options);
    await log.append(entryOf(0, 1, 100));
    const attempts = injectFailures(disk, /^sync \d+\.wal$/, code);
    const pending = [2, 3, 4].map((slot) => log.append(entryOf(0, slot, 100)));
    for (const append of pending)
      await expect(append).rejects.toThrow(/stopped after a disk failure/);
    expect([log.mode, log.durable]).toEqual(['down', 1]);
    disk.hook = () => undefined;
    await expect(log.append(entryOf(0, 5, 8))).rejects.toBeInstanceOf(LogStopped);
    await expect(log.begin(entryOf(0, 5, 8))).rejects.toBeInstanceOf(LogStopped);
    expect(attempts.count).toBe(1);
  });

  // After a failed fsync the pages are marked clean, so another fsync would not write them.
  it('leaves entries in the page cache, which recovery rewrites before relying on them', async () => {
    const disk = new SimulatedDisk();
    const first = await LogFile.open(disk, options);
    await first.append(entryOf(0, 1, 100));
    disk.dropsWritesOnSync = true;
    await expect(first.append(entryOf(0, 2, 700))).rejects.toBeInstanceOf(LogStopped);
    disk.dropsWritesOnSync = false;
    // The next process reads an entry that never reached the disk, and may report it to peers as
    // durable.
    expect((await recoverAfterKill(disk)).lastSlotOf(0)).toBe(2);
    expect((await recoverAfterKill(disk.afterCrash(() => false))).lastSlotOf(0)).toBe(2);
  });

  it('at any point loses no acknowledged entry', async () => {
    let wasInjected = true;
    for (let nth = 1; wasInjected; nth += 1) {
      const disk = new SimulatedDisk();
      const attempts = injectFailures(disk, /^sync/, 'EIO', nth);
      let lastAcknowledged = 0;
      try {
        const log = await LogFile.open(disk, options);
        for (let slot = 1; slot <= 8; slot += 1) {
          await log.append(entryOf(0, slot, 600));
          lastAcknowledged = slot;
        }
      } catch (error) {
        expect(String(error)).toMatch(/EIO/);
      }
      wasInjected = attempts.count >= nth;
      const recovered = new RecoveredEntries();
      const crashedDisk = disk.afterCrash(() => false);
      const log = await LogFile.open(crashedDisk, { ...options, onRecord: recovered.onRecord });
      if (log.mode === 'up')
        expect(recovered.lastSlotOf(0)).toBeGreaterThanOrEqual(lastAcknowledged);
    }
  });
});

describe('an entry that was damaged in memory', () => {
  it('stops the log and is not written', async () => {
    const disk = new SimulatedDisk();
    const log = await LogFile.open(disk, options);
    await log.append(entryOf(0, 1, 100));
    const size = disk.files.get(segmentName(1))?.cached.length;
    const entry = entryOf(0, 2, 100);
    const appended = log.append(entry);
    entry.body[50] = 1;
    await expect(appended).rejects.toThrow(/damaged in memory/);
    expect([log.mode, disk.files.get(segmentName(1))?.cached.length]).toEqual(['down', size]);
  });
});

describe('appends beyond the pending limit', () => {
  it('are rejected, while the pending ones succeed', async () => {
    const log = await LogFile.open(new SimulatedDisk(), { ...options, pendingMax: 3 });
    const appended = [1, 2, 3, 4].map((slot) => log.append(entryOf(0, slot, 8)));
    await expect(appended[3]).rejects.toThrow(/3 entries are already pending/);
    expect(await Promise.all(appended.slice(0, 3))).toEqual([1, 2, 3]);
  });
});

describe('the lock on a log folder', () => {
  it('excludes a second log until the first is closed, on simulated and real disks', async () => {
    for (const disk of [new SimulatedDisk(), await realDisk(join(root, 'used'))]) {
      const log = await LogFile.open(disk, options);
      await expect(LogFile.open(disk, options)).rejects.toBeInstanceOf(LogInUse);
      await log.append(entryOf(0, 1, 8));
      await log.close();
      await (await LogFile.open(disk, options)).close();
    }
  });

  it('is released when opening fails', async () => {
    const folder = join(root, 'unreadable');
    const disk = await realDisk(folder);
    for (const name of manifestNames) writeFileSync(join(folder, name), 'no manifest');
    for (let time = 0; time < 2; time += 1) {
      await expect(LogFile.open(disk, options)).rejects.toThrow(/no copy of the log's manifest/);
    }
  });
});
