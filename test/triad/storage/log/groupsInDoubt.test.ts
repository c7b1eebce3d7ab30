/**
 * Tests groups that are in doubt: their last log entries were torn by a crash, so they may have
 * lost durable state. Such a group resumes from the entries before the torn ones, but stays
 * quarantined until the service calls `trust`. An image is an entry with a group's whole Paxos
 * state, which replaces its earlier entries.
 */
import { describe, expect, it } from 'vitest';
import { LogFile } from '../../../../src/storage/log/logFile.ts';
import { checksum, recordBytes } from '../../../../src/storage/log/record.ts';
import { segmentHeaderBytes, segmentName } from '../../../../src/storage/log/segment.ts';
import { SimulatedDisk } from '../../../simulation/disk.ts';

const group = 1;

function entry(text: string) {
  const body = Buffer.from(text);
  return { group, kind: 0, slot: 1, body, sum: checksum(body) };
}

/** Opens the log, and also returns the concatenated bodies of the recovered entries. */
async function openLog(
  disk: SimulatedDisk,
  segmentBytesMax = 1 << 20,
): Promise<{ log: LogFile; recovered: string }> {
  let recovered = '';
  const onRecord = ({ body }: { body: Uint8Array }): void => void (recovered += String(body));
  const options = { segmentBytesMax, pendingMax: 100, onRecord };
  const log = await LogFile.open(disk, options);
  return { log, recovered };
}

/**
 * Zeroes a record as if it had not been synced. The index is 0-based, and all bodies are one byte.
 */
function eraseRecord(disk: SimulatedDisk, index: number): void {
  const offset = segmentHeaderBytes + index * recordBytes(1);
  const content = disk.files.get(segmentName(1))!;
  content.cached.fill(0, offset, offset + recordBytes(1));
}

/**
 * Returns a disk that has lost one entry of the last batch, `b` or `c`. If `c` is lost, no later
 * header identifies its group.
 */
async function tornDisk(lost: 'b' | 'c'): Promise<SimulatedDisk> {
  const disk = new SimulatedDisk();
  const { log } = await openLog(disk);
  await log.append(entry('a'));
  await Promise.all([log.append(entry('b')), log.append(entry('c'))]);
  await log.close();
  eraseRecord(disk, lost === 'b' ? 1 : 2);
  return disk;
}

describe('a group in doubt', () => {
  it.each([
    ['b', 'a'],
    ['c', 'ab'],
  ] as const)(
    'that lost entry %s stays quarantined across restarts until it is trusted',
    async (lost, surviving) => {
      const disk = await tornDisk(lost);
      const first = await openLog(disk);
      expect([first.recovered, first.log.modeOf(group), first.log.isTorn(group)]).toEqual([
        surviving,
        'quarantined',
        true,
      ]);
      await expect(first.log.append(entry('x'))).rejects.toThrow('damaged');
      await first.log.resumeInDoubt(group);
      await first.log.append(entry('d'));
      await first.log.close();

      const reopened = await openLog(disk);
      expect([reopened.recovered, reopened.log.modeOf(group), reopened.log.isTorn(group)]).toEqual([
        `${surviving}d`,
        'quarantined',
        true,
      ]);
      await reopened.log.resumeInDoubt(group);
      await reopened.log.append(entry('e'));
      await reopened.log.trust(group);
      expect(reopened.log.modeOf(group)).toBe('up');
      await reopened.log.append(entry('f'));
      await reopened.log.close();

      const trusted = await openLog(disk);
      expect([trusted.recovered, trusted.log.modeOf(group)]).toEqual([`${surviving}def`, 'up']);
      await trusted.log.close();
    },
  );

  it('blocks truncation until it is trusted, even if the group of the lost record is unknown', async () => {
    const disk = await tornDisk('c');
    const { log } = await openLog(disk, 200);
    expect(log.damage).toEqual([{ position: 3, reason: 'torn' }]);
    await log.resumeInDoubt(group);
    for (const text of 'defghi') await log.append(entry(text));
    const image = entry('z');
    // This retention allows every slot to be dropped.
    const retentionOf = () => ({ archived: 9, snapshot: 9, needed: 9, image });
    expect(await log.truncate(retentionOf)).toBe(0);
    await log.trust(group);
    expect(await log.truncate(retentionOf)).toBeGreaterThan(0);
    expect([log.mode, log.damage]).toEqual(['up', []]);
    await log.close();
    expect((await openLog(disk)).log.mode).toBe('up');
  });

  it('stays quarantined on a full disk, because a read-only replica could still grant leases', async () => {
    const disk = await tornDisk('b');
    let writes = 0;
    disk.hook = (operation) => {
      if (!operation.startsWith('write')) return;
      writes += 1;
      if (writes > 1) throw Object.assign(new Error('no space left'), { code: 'ENOSPC' });
    };
    const { log } = await openLog(disk);
    expect([log.mode, log.modeOf(group), log.modeOf(2)]).toEqual([
      'readOnly',
      'quarantined',
      'readOnly',
    ]);
  });

  it('is treated as corrupt instead if a later record proves that the lost record was durable', async () => {
    const disk = await tornDisk('b');
    eraseRecord(disk, 0);
    const { log } = await openLog(disk);
    expect([log.modeOf(group), log.isTorn(group)]).toEqual(['quarantined', false]);
    await log.close();
  });
});

describe('lost durable records whose group is unknown', () => {
  it.each(['records', 'file'])(
    'are truncated once their group restarts from an image (lost %s)',
    async (lost) => {
      const disk = new SimulatedDisk();
      const first = await openLog(disk, 400);
      for (const text of 'abcdefghijklm') await first.log.append(entry(text));
      await first.log.close();
      if (lost === 'file') disk.files.delete(segmentName(first.log.segments[1]!));
      else for (const index of [1, 2]) eraseRecord(disk, index);
      const { log } = await openLog(disk, 400);
      const retentionOf = () => ({ archived: 9, snapshot: 9, needed: 9, image: entry('z') });
      expect([log.damage[0]?.group, await log.truncate(retentionOf)]).toEqual([undefined, 0]);
      await log.begin(entry('z'));
      await log.truncate(retentionOf);
      expect([log.mode, log.damage]).toEqual(['up', []]);
      await log.close();
      expect((await openLog(disk)).log.mode).toBe('up');
    },
  );
});
