/**
 * Tests damage to the log's files at rest: flipped bits, changed bytes, lost files and forged
 * records. A record's owner is the group that wrote it. An image is an entry that replaces all
 * earlier entries of its group. Damage is `torn` if a crash could have caused it, and `corrupt` if
 * the record is known to have been durable. `entryOf` takes a group, a slot and a body size in
 * bytes.
 *
 * Invariants:
 * - The damage is detected, and recovery delivers no corrupted entry.
 * - Unaffected groups continue with all their entries.
 * - Affected groups can be repaired from their peers' copies.
 */
import { describe, expect, it } from 'vitest';
import type { LogEntry } from '../../../../src/storage/log/log.ts';
import { LogFile } from '../../../../src/storage/log/logFile.ts';
import { checksum, headerBytes, writeRecord } from '../../../../src/storage/log/record.ts';
import { segmentHeaderBytes, segmentName } from '../../../../src/storage/log/segment.ts';
import { sectorBytes, SimulatedDisk } from '../../../simulation/disk.ts';
import {
  entryOf,
  fixedWorkload,
  groups,
  imageKind,
  options,
  RecoveredEntries,
  runWorkload,
} from './logModel.ts';
import { isLong } from '../../../tier.ts';

const timeout = isLong ? 14_400_000 : 120_000;

/** `longWorkload` repeats these batches so that it fills more than two segments. */
const batches = fixedWorkload.filter((action) => typeof action !== 'string');
const longWorkload = [...batches, ...batches, ...batches];

/** Runs the fixed workload, and returns the closed log's disk and each group's last slot. */
async function writeFixedLog(): Promise<{
  disk: SimulatedDisk;
  submitted: ReadonlyMap<number, number>;
}> {
  return runWorkload(new SimulatedDisk(), fixedWorkload, -1);
}

function copyWithDamage(
  disk: SimulatedDisk,
  name: string,
  change: (bytes: Buffer) => void,
): SimulatedDisk {
  const copy = disk.afterCrash(() => true);
  const content = copy.files.get(name);
  if (content === undefined) throw new Error(`${name} does not exist`);
  change(content.cached);
  content.durable = Buffer.from(content.cached);
  return copy;
}

interface OpenedLog {
  readonly log: LogFile;
  readonly recovered: RecoveredEntries;
}

async function openLog(disk: SimulatedDisk): Promise<OpenedLog> {
  const recovered = new RecoveredEntries();
  const log = await LogFile.open(disk, { ...options, onRecord: recovered.onRecord });
  return { log, recovered };
}

/**
 * Returns 'detected' if the damage was detected, no corrupted entry was delivered and every group
 * that is up has all its entries. Otherwise describes what went wrong.
 */
async function detectionOutcome(
  disk: SimulatedDisk,
  submitted: ReadonlyMap<number, number>,
): Promise<string> {
  const { log, recovered } = await openLog(disk);
  const isDetected = log.mode === 'quarantined' || log.repaired.length > 0;
  const areUpGroupsComplete = groups.every(
    (group) => log.modeOf(group) !== 'up' || recovered.lastSlotOf(group) === submitted.get(group),
  );
  await log.close();
  if (recovered.invalidCount > 0) return 'wrong entries';
  if (!isDetected) return 'undetected';
  return areUpGroupsComplete ? 'detected' : 'a group that is up lacks entries';
}

const segmentsOf = (disk: SimulatedDisk): string[] =>
  [...disk.files.keys()].filter((name) => name.endsWith('.wal')).sort();

describe('damage at rest', () => {
  it(
    'to any bit of any file is detected, and no corrupted entry is delivered',
    { tags: 'full', timeout },
    async () => {
      const { disk, submitted } = await writeFixedLog();
      const outcomes = new Map<string, number>();
      const step = isLong ? 1 : 13;
      for (const [name, { durable }] of disk.files) {
        for (let bit = 0; bit < durable.length * 8; bit += step) {
          const flipped = copyWithDamage(disk, name, (bytes) => {
            bytes[bit >> 3] = (bytes[bit >> 3] ?? 0) ^ (1 << (bit & 7));
          });
          const outcome = await detectionOutcome(flipped, submitted);
          outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + 1);
        }
      }
      expect([...outcomes.keys()]).toEqual(['detected']);
      expect(outcomes.get('detected')).toBeGreaterThan(1_000);
    },
  );

  it('that changes any byte of any file to any other value is detected', { timeout }, async () => {
    const { disk, submitted } = await writeFixedLog();
    let checkedCount = 0;
    for (const [name, { durable }] of disk.files) {
      for (let offset = 0; offset < durable.length; offset += isLong ? 1 : 293) {
        for (let mask = 1; mask < 256; mask += isLong ? 1 : 19) {
          const other = copyWithDamage(disk, name, (bytes) => {
            bytes[offset] = (bytes[offset] ?? 0) ^ mask;
          });
          expect(await detectionOutcome(other, submitted)).toBe('detected');
          checkedCount += 1;
        }
      }
    }
    expect(checkedCount).toBeGreaterThan(100);
  });

  it('that deletes, empties or overwrites a segment with another is detected', async () => {
    const { disk, submitted } = await runWorkload(new SimulatedDisk(), longWorkload, -1);
    const names = segmentsOf(disk);
    expect(names.length).toBeGreaterThan(3);
    for (const name of names) {
      const lost = disk.afterCrash(() => true);
      await lost.remove(name);
      expect(await detectionOutcome(lost, submitted)).toBe('detected');
      const empty = disk.afterCrash(() => true);
      const content = empty.files.get(name);
      if (content !== undefined) content.cached = Buffer.alloc(0);
      expect(await detectionOutcome(empty, submitted)).toBe('detected');
      const other = names.find((candidate) => candidate !== name) ?? '';
      const swapped = disk.afterCrash(() => true);
      const [from, to] = [swapped.files.get(other), swapped.files.get(name)];
      if (from !== undefined && to !== undefined) to.cached = Buffer.from(from.cached);
      expect(await detectionOutcome(swapped, submitted)).toBe('detected');
    }
  });

  it(
    'that zeroes a sector or overwrites it with another is detected',
    { tags: 'full' },
    async () => {
      const { disk, submitted } = await runWorkload(new SimulatedDisk(), longWorkload, -1);
      const files = [...disk.files].map(([name, { durable }]) => ({ name, bytes: durable }));
      const sectors = files.flatMap(({ name, bytes }) =>
        Array.from({ length: Math.ceil(bytes.length / sectorBytes) }, (_, index) => {
          const offset = index * sectorBytes;
          return { name, at: offset, bytes: bytes.subarray(offset, offset + sectorBytes) };
        }),
      );
      const zeros = Buffer.alloc(sectorBytes);
      let damageCount = 0;
      for (const { name, at: offset, bytes } of sectors) {
        for (const other of [zeros, ...sectors.map((sector) => sector.bytes)]) {
          const replacement = Buffer.concat([other, zeros]).subarray(0, bytes.length);
          if (replacement.equals(bytes)) continue;
          damageCount += 1;
          const copy = copyWithDamage(disk, name, (content) => content.set(replacement, offset));
          expect(await detectionOutcome(copy, submitted)).toBe('detected');
        }
      }
      expect(damageCount).toBeGreaterThan(100);
    },
  );

  it('to both copies of the manifest makes opening fail without touching any file', async () => {
    const { disk } = await writeFixedLog();
    for (const shouldDelete of [true, false]) {
      const copy = disk.afterCrash(() => true);
      for (const name of ['manifest-a', 'manifest-b']) {
        if (shouldDelete) await copy.remove(name);
        else copy.files.get(name)?.cached.fill(7, 30, 40);
      }
      const before = await copy.list();
      await expect(openLog(copy)).rejects.toThrow(/no copy of the log's manifest/);
      expect(await copy.list()).toEqual(before);
    }
  });
});

/**
 * Appends records to three groups in rotation, one per batch, and returns each record's offset in
 * the segment.
 */
async function appendRoundRobin(
  count: number,
): Promise<{ disk: SimulatedDisk; offsets: number[] }> {
  const disk = new SimulatedDisk();
  const log = await LogFile.open(disk, options);
  const offsets: number[] = [];
  for (let index = 0; index < count; index += 1) {
    offsets.push(disk.files.get(segmentName(1))?.cached.length ?? segmentHeaderBytes);
    await log.append(entryOf(index % 3, Math.floor(index / 3) + 1, 32));
  }
  await log.close();
  return { disk, offsets };
}

/**
 * Returns a copy with a bit flipped at each offset of the first segment. In the tests, 20 bytes
 * into a record is in its header, and 70 is in its body.
 */
const flipAt = (disk: SimulatedDisk, offsets: readonly number[]): SimulatedDisk =>
  copyWithDamage(disk, segmentName(1), (bytes) => {
    for (const offset of offsets) bytes[offset] = (bytes[offset] ?? 0) ^ 0x40;
  });

describe('a damaged log', () => {
  it('identifies the owner of a damaged entry from its own header or from later headers', async () => {
    const { disk, offsets } = await appendRoundRobin(9);
    const offset = offsets[4] ?? 0;
    const expectedDamage = { position: 5, reason: 'corrupt', group: 1, kind: 1, slot: 2 };
    for (const damagedOffset of [offset + headerBytes + 3, offset + 20]) {
      const { log } = await openLog(flipAt(disk, [damagedOffset]));
      expect(log.damage).toEqual([expectedDamage]);
      expect(groups.map((group) => log.modeOf(group))).toEqual(['up', 'quarantined', 'up']);
    }
    // With two consecutive headers damaged, only the group of the first record is known, from that
    // group's next record.
    const { log } = await openLog(flipAt(disk, [offset + 20, (offsets[5] ?? 0) + 20]));
    expect(log.damage).toEqual([
      { position: 5, reason: 'corrupt', group: 1 },
      { position: 6, reason: 'corrupt', group: 2, kind: 1, slot: 2 },
    ]);
    expect(log.modeOf(0)).toBe('up');
  });

  it('quarantines every group that has no record after a lost record of unknown owner', async () => {
    const { disk, offsets } = await appendRoundRobin(9);
    const { log } = await openLog(
      flipAt(
        disk,
        [7, 8].map((index) => (offsets[index] ?? 0) + 20),
      ),
    );
    expect(log.damage.map(({ reason, group }) => [reason, group])).toEqual([['torn', undefined]]);
    // Group 0's last intact record is the seventh, so any group may own the records after it.
    expect(groups.map((group) => log.modeOf(group))).toEqual(Array(3).fill('quarantined'));
    expect(log.modeOf(99)).toBe('quarantined');
  });

  it('reports the same damage after reopening, and never reclassifies a torn entry as corrupt', async () => {
    const { disk, offsets } = await appendRoundRobin(9);
    const damaged = flipAt(disk, [(offsets[8] ?? 0) + 70]);
    for (let time = 0; time < 3; time += 1) {
      const { log } = await openLog(damaged);
      expect(log.damage).toEqual([{ position: 9, reason: 'torn', group: 2, kind: 1, slot: 3 }]);
      await log.append(entryOf(0, 4 + time, 16));
      await log.close();
    }
  });

  it('does not mistake a record embedded in a body for a real one', async () => {
    const disk = new SimulatedDisk();
    const log = await LogFile.open(disk, options);
    const forged = Buffer.alloc(200);
    const body = Buffer.alloc(16, 9);
    const fields = {
      group: 0,
      kind: 1,
      slot: 99,
      position: 2,
      durableThrough: 1,
      groupBackDistance: 1,
      previousHeaderSum: 0,
      previousOwner: { group: 0, kind: 1, slot: 98 },
      bodySum: checksum(body),
    };
    for (let offset = 0; offset < 160; offset += 8)
      writeRecord(forged, 0, { fields, body, salt: 0 });
    const entry: LogEntry = { group: 0, kind: 1, slot: 1, body: forged, sum: checksum(forged) };
    await log.append(entry);
    await log.append(entryOf(1, 1, 16));
    await log.close();
    // Damage the header that gives the body's length, so that the search for the next header scans
    // the body.
    const { log: reopened, recovered } = await openLog(flipAt(disk, [segmentHeaderBytes + 20]));
    expect(reopened.damage).toMatchObject([{ position: 1, group: 0, slot: 1 }]);
    expect(recovered.upTo.get(0)).toBeUndefined();
  });
});

describe('a quarantined group', () => {
  it('rejects appends while the other groups continue', async () => {
    const { disk, offsets } = await appendRoundRobin(9);
    const { log, recovered } = await openLog(flipAt(disk, [(offsets[4] ?? 0) + 70]));
    expect([...recovered.upTo]).toEqual([
      [0, 3],
      [1, 1],
      [2, 3],
    ]);
    await expect(log.append(entryOf(1, 4, 16))).rejects.toThrow(/group 1 are damaged/);
    expect(await log.append(entryOf(0, 4, 16))).toBe(10);
  });

  it('is up again once the damaged position is repaired with a valid copy of its entry', async () => {
    const { disk, offsets } = await appendRoundRobin(9);
    const damaged = flipAt(disk, [(offsets[4] ?? 0) + 70]);
    const { log } = await openLog(damaged);
    const { sum } = entryOf(1, 2, 32);
    await expect(log.repair(5, entryOf(0, 2, 32))).rejects.toThrow(/does not belong to group/);
    await expect(log.repair(5, { ...entryOf(1, 2, 32), sum: sum ^ 1 })).rejects.toThrow(/itself/);
    await expect(log.repair(4, entryOf(1, 2, 32))).rejects.toThrow(/not damaged/);
    await log.repair(5, entryOf(1, 2, 32));
    expect([log.mode, log.modeOf(1)]).toEqual(['up', 'up']);
    await log.append(entryOf(1, 4, 16));
    await log.close();
    const reopened = await openLog(damaged);
    expect([
      reopened.log.mode,
      reopened.recovered.lastSlotOf(1),
      reopened.recovered.invalidCount,
    ]).toEqual(['up', 4, 0]);
    await reopened.log.close();
    // The repair is itself a log record. If it is damaged, the group is quarantined again.
    const name = segmentName(reopened.log.segments.at(-1)!);
    const repairAt = (offsets[0] ?? 0) + headerBytes + 40;
    const damagedAgain = copyWithDamage(damaged, name, (bytes) => (bytes[repairAt] = 99));
    expect((await openLog(damagedAgain)).log.modeOf(1)).toBe('quarantined');
  });

  it('is up again once it restarts from an image, even if it was only a possible owner of the damage', async () => {
    const { disk, offsets } = await appendRoundRobin(9);
    const damaged = flipAt(disk, [(offsets[3] ?? 0) + 70, (offsets[8] ?? 0) + 20]);
    const { log } = await openLog(damaged);
    expect(groups.map((group) => log.modeOf(group))).toEqual(Array(3).fill('quarantined'));
    for (const group of groups) await log.begin(entryOf(group, 5, 24, imageKind));
    expect(groups.map((group) => log.modeOf(group))).toEqual(Array(3).fill('up'));
    await log.append(entryOf(0, 6, 16));
    await log.close();
    const reopened = await openLog(damaged);
    expect(groups.map((group) => reopened.log.modeOf(group))).toEqual(Array(3).fill('up'));
    expect([
      reopened.recovered.lastSlotOf(0),
      reopened.recovered.lastSlotOf(2),
      reopened.recovered.invalidCount,
    ]).toEqual([6, 5, 0]);
    // A new group can also start from an image, although the lost record's owner is unknown.
    await expect(reopened.log.append(entryOf(7, 1, 16))).rejects.toThrow(/damaged/);
    await reopened.log.begin(entryOf(7, 0, 16, imageKind));
    await reopened.log.append(entryOf(7, 1, 16));
    await reopened.log.repair(9, undefined);
    expect([reopened.log.mode, reopened.log.damage]).toEqual(['up', []]);
  });
});
