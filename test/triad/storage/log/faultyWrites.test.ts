/**
 * Tests the log on disks that report success for a write that was lost, short, misdirected or
 * stale.
 *
 * Invariants:
 * - Recovery delivers no corrupted entry.
 * - A group that is up (not quarantined because of damage) is missing no entry, unless the log
 *   merely appears to end earlier. Only peers can detect that case; see
 *   test/triad/process/staleFolder.slow.test.ts.
 *
 * With BISIM_LONG=1, each kind of fault is applied to 100,000 writes.
 */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { LogUnreadable } from '../../../../src/storage/log/log.ts';
import { LogFile } from '../../../../src/storage/log/logFile.ts';
import { sectorBytes, SimulatedDisk } from '../../../simulation/disk.ts';
import type { SimulatedFile } from '../../../simulation/disk.ts';
import { SeededRandom } from '../../../simulation/seededRandom.ts';
import { groups, options, RecoveredEntries, runWorkload, workloads } from './logModel.ts';
import { isLong } from '../../../tier.ts';

const writesMin = isLong ? 100_000 : 100;
const seed = Number(process.env['BISIM_SEED'] ?? 1);

/** A write to a file that still exists at the end of the workload. */
interface Write {
  readonly name: string;
  readonly at: number;
  readonly bytes: Buffer;
}

class WriteRecordingDisk extends SimulatedDisk {
  /** Keyed by a file's content object, whose identity survives a rename. */
  readonly #writes = new Map<unknown, Omit<Write, 'name'>[]>();

  override async open(name: string, mode: 'create' | 'existing'): Promise<SimulatedFile> {
    const file = await super.open(name, mode);
    const content = this.files.get(name);
    const writes = this.#writes.get(content) ?? [];
    this.#writes.set(content, writes);
    const write: SimulatedFile['write'] = async (bytes, at) => {
      const bytesWritten = await file.write(bytes, at);
      writes.push({ at, bytes: Buffer.from(bytes.subarray(0, bytesWritten)) });
      return bytesWritten;
    };
    return { ...file, write };
  }

  get writes(): readonly Write[] {
    return [...this.files].flatMap(([name, content]) =>
      (this.#writes.get(content) ?? []).map((write) => ({ name, ...write })),
    );
  }
}

type WriteFault = (
  write: Write,
  allWrites: readonly Write[],
  random: SeededRandom,
) => readonly Write[];

/** For each kind of fault, the writes that the disk performs instead of the requested one. */
const writeFaults: Readonly<Record<string, WriteFault>> = {
  lost: () => [],
  short: (write, _, random) => [
    { ...write, bytes: write.bytes.subarray(0, random.below(write.bytes.length)) },
  ],
  misdirected: ({ bytes }, allWrites, random) => {
    const { name, at } = random.pick(allWrites);
    return [{ name, bytes, at: at + random.pick([0, 0, sectorBytes]) }];
  },
  /** The target range holds the bytes of another write. */
  stale: (write, allWrites, random) => [
    { ...write, bytes: random.pick(allWrites).bytes.subarray(0, write.bytes.length) },
  ],
};

async function buildDisk(
  names: readonly string[],
  writes: readonly Write[],
): Promise<SimulatedDisk> {
  const disk = new SimulatedDisk();
  for (const name of names) {
    const file = await disk.open(name, 'create');
    for (const write of writes) if (write.name === name) await file.write(write.bytes, write.at);
  }
  return disk.copy();
}

async function recoveryOutcome(
  disk: SimulatedDisk,
  submitted: ReadonlyMap<number, number>,
): Promise<string> {
  const recovered = new RecoveredEntries();
  const log = await LogFile.open(disk, { ...options, onRecord: recovered.onRecord }).catch(
    (error: unknown) => {
      if (!(error instanceof LogUnreadable)) throw error;
    },
  );
  if (log === undefined) return 'detected';
  const upGroups = groups.filter((group) => log.modeOf(group) === 'up');
  await log.close();
  if (recovered.invalidCount > 0) return 'wrong entries';
  if (upGroups.some((group) => recovered.lastSlotOf(group) !== submitted.get(group)))
    return 'ends earlier';
  return upGroups.length < groups.length ? 'detected' : 'intact';
}

it.each(Object.entries(writeFaults))(
  'a %s write yields no corrupted entry and no undetected gap',
  { timeout: isLong ? 3_600_000 : 120_000 },
  async (_, fault) => {
    const random = new SeededRandom(seed);
    let [writes, detectedCount] = [0, 0];
    while (writes < writesMin) {
      const [sampled = []] = await fc.sample(workloads, { seed: random.next(), numRuns: 1 });
      const workload = sampled.filter((action) => action !== 'crash');
      const disk = new WriteRecordingDisk();
      const { submitted } = await runWorkload(disk, workload, -1);
      const [names, allWrites] = [await disk.list(), disk.writes];
      const lastSegmentWrite = allWrites.findLast(({ name }) => name.endsWith('.wal'));
      for (const write of allWrites) {
        const performedWrites = [
          ...allWrites.filter((other) => other !== write),
          ...fault(write, allWrites, random),
        ];
        const outcome = await recoveryOutcome(await buildDisk(names, performedWrites), submitted);
        const allowedOutcomes = [
          'detected',
          'intact',
          ...(write === lastSegmentWrite ? ['ends earlier'] : []),
        ];
        expect(
          allowedOutcomes,
          `${write.name} at ${write.at}, of ${JSON.stringify(workload)}`,
        ).toContain(outcome);
        writes += 1;
        if (outcome === 'detected') detectedCount += 1;
      }
    }
    expect(detectedCount).toBeGreaterThan(writes / 10);
  },
);
