/**
 * Tests groups that are in doubt. A group whose last entries were torn resumes from the entries
 * before them, but stays quarantined until the service trusts it again.
 */
import { describe, expect, it } from 'vitest';
import { LogFile } from '../../../src/storage/log/logFile.ts';
import { checksum, recordBytes } from '../../../src/storage/log/record.ts';
import { segmentHeaderBytes, segmentName } from '../../../src/storage/log/segment.ts';
import { SimulatedDisk } from '../../simulation/disk.ts';

const group = 1;

function entry(text: string) {
  const body = Buffer.from(text);
  return { group, kind: 0, slot: 1, body, sum: checksum(body) };
}

/** Opens the log, and also returns the concatenated bodies of the recovered entries. */
async function opened(
  disk: SimulatedDisk,
  segmentBytesMax = 1 << 20,
): Promise<{ log: LogFile; held: string }> {
  let held = '';
  const onRecord = ({ body }: { body: Uint8Array }): void => void (held += String(body));
  const options = { segmentBytesMax, pendingMax: 100, onRecord };
  const log = await LogFile.open(disk, options);
  return { log, held };
}

/**
 * Zeroes a record as if it had not been synced. The index is 0-based, and all bodies are one byte.
 */
function lose(disk: SimulatedDisk, place: number): void {
  const at = segmentHeaderBytes + place * recordBytes(1);
  const content = disk.files.get(segmentName(1))!;
  content.cached.fill(0, at, at + recordBytes(1));
}

/**
 * Returns a disk that has lost one entry of the last batch, `b` or `c`. If `c` is lost, no later
 * header identifies its group.
 */
async function torn(lost: 'b' | 'c'): Promise<SimulatedDisk> {
  const disk = new SimulatedDisk();
  const { log } = await opened(disk);
  await log.append(entry('a'));
  await Promise.all([log.append(entry('b')), log.append(entry('c'))]);
  await log.close();
  lose(disk, lost === 'b' ? 1 : 2);
  return disk;
}

describe('a group in doubt', () => {
  it.each([
    ['b', 'a'],
    ['c', 'ab'],
  ] as const)('after losing %s stays quarantined across restarts until it is trusted', async (lost, left) => {
    const disk = await torn(lost);
    const first = await opened(disk);
    expect([first.held, first.log.modeOf(group), first.log.isTorn(group)]).toEqual([
      ...[left, 'quarantined', true],
    ]);
    await expect(first.log.append(entry('x'))).rejects.toThrow('damaged');
    await first.log.doubt(group);
    await first.log.append(entry('d'));
    await first.log.close();

    const again = await opened(disk);
    expect([again.held, again.log.modeOf(group), again.log.isTorn(group)]).toEqual([
      ...[`${left}d`, 'quarantined', true],
    ]);
    await again.log.doubt(group);
    await again.log.append(entry('e'));
    await again.log.trust(group);
    expect(again.log.modeOf(group)).toBe('up');
    await again.log.append(entry('f'));
    await again.log.close();

    const trusted = await opened(disk);
    expect([trusted.held, trusted.log.modeOf(group)]).toEqual([`${left}def`, 'up']);
    await trusted.log.close();
  });

  it('blocks truncation until it is trusted, even if the owner of the lost record is unknown', async () => {
    const disk = await torn('c');
    const { log } = await opened(disk, 200);
    expect(log.damage).toEqual([{ position: 3, reason: 'torn' }]);
    await log.doubt(group);
    for (const text of 'defghi') await log.append(entry(text));
    const image = entry('z');
    const keptOf = () => ({ archived: 9, snapshot: 9, needed: 9, image });
    expect(await log.truncate(keptOf)).toBe(0);
    await log.trust(group);
    expect(await log.truncate(keptOf)).toBeGreaterThan(0);
    expect([log.mode, log.damage]).toEqual(['up', []]);
    await log.close();
    expect((await opened(disk)).log.mode).toBe('up');
  });

  it('stays quarantined on a full disk, because a read-only replica could still grant leases', async () => {
    const disk = await torn('b');
    let writes = 0;
    disk.hook = (operation) => {
      if (!operation.startsWith('write')) return;
      writes += 1;
      if (writes > 1) throw Object.assign(new Error('no space left'), { code: 'ENOSPC' });
    };
    const { log } = await opened(disk);
    expect([log.mode, log.modeOf(group), log.modeOf(2)]).toEqual([
      ...['readOnly', 'quarantined', 'readOnly'],
    ]);
  });

  it('does not arise if a later record proves that the lost record was durable', async () => {
    const disk = await torn('b');
    lose(disk, 0);
    const { log } = await opened(disk);
    expect([log.modeOf(group), log.isTorn(group)]).toEqual(['quarantined', false]);
    await log.close();
  });
});

describe('lost durable records of unknown owner', () => {
  it.each(['records', 'file'])(
    'are truncated once their group restarts from an image (lost %s)',
    async (lost) => {
      const disk = new SimulatedDisk();
      const first = await opened(disk, 400);
      for (const text of 'abcdefghijklm') await first.log.append(entry(text));
      await first.log.close();
      if (lost === 'file') disk.files.delete(segmentName(first.log.segments[1]!));
      else for (const place of [1, 2]) lose(disk, place);
      const { log } = await opened(disk, 400);
      const keptOf = () => ({ archived: 9, snapshot: 9, needed: 9, image: entry('z') });
      expect([log.damage[0]?.group, await log.truncate(keptOf)]).toEqual([undefined, 0]);
      await log.begin(entry('z'));
      await log.truncate(keptOf);
      expect([log.mode, log.damage]).toEqual(['up', []]);
      await log.close();
      expect((await opened(disk)).log.mode).toBe('up');
    },
  );
});
