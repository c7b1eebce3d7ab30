/**
 * Tests disks that report success for a write that was lost, short, misdirected or stale.
 *
 * Invariants:
 * - Recovery delivers no corrupted entry.
 * - A group that is up is missing no entry, unless the log merely appears to end earlier. Only
 *   peers can detect that case; see test/process/broughtBack.test.ts.
 *
 * With BISIM_LONG=1, each kind of fault is applied to 100,000 writes.
 */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { LogUnreadable } from '../../../src/storage/log/log.ts';
import { LogFile } from '../../../src/storage/log/logFile.ts';
import { sectorBytes, SimulatedDisk } from '../../simulation/disk.ts';
import type { SimulatedFile } from '../../simulation/disk.ts';
import { SeededRandom } from '../../simulation/seededRandom.ts';
import { groups, options, Recovered, runWorkload, workloads } from './logModel.ts';

const isLong = process.env['BISIM_LONG'] === '1';
const writesMin = isLong ? 100_000 : 100;
const seed = Number(process.env['BISIM_SEED'] ?? 1);

/** A write to a file that still exists at the end of the workload. */
interface Write {
  readonly name: string;
  readonly at: number;
  readonly bytes: Buffer;
}

class WatchedDisk extends SimulatedDisk {
  /** Keyed by a file's content object, whose identity survives a rename. */
  readonly #writes = new Map<unknown, Omit<Write, 'name'>[]>();

  override async open(name: string, mode: 'create' | 'existing'): Promise<SimulatedFile> {
    const file = await super.open(name, mode);
    const content = this.files.get(name);
    const writes = this.#writes.get(content) ?? [];
    this.#writes.set(content, writes);
    const write: SimulatedFile['write'] = async (bytes, at) => {
      const taken = await file.write(bytes, at);
      writes.push({ at, bytes: Buffer.from(bytes.subarray(0, taken)) });
      return taken;
    };
    return { ...file, write };
  }

  get writes(): readonly Write[] {
    return [...this.files].flatMap(([name, content]) =>
      (this.#writes.get(content) ?? []).map((write) => ({ name, ...write })),
    );
  }
}

type Instead = (write: Write, all: readonly Write[], random: SeededRandom) => readonly Write[];

/** For each kind of fault, the writes that the disk performs instead of the requested one. */
const kinds: Readonly<Record<string, Instead>> = {
  lost: () => [],
  short: (write, _, random) => [
    { ...write, bytes: write.bytes.subarray(0, random.below(write.bytes.length)) },
  ],
  misdirected: ({ bytes }, all, random) => {
    const { name, at } = random.pick(all);
    return [{ name, bytes, at: at + random.pick([0, 0, sectorBytes]) }];
  },
  /** The target range holds the bytes of another write. */
  stale: (write, all, random) => [
    { ...write, bytes: random.pick(all).bytes.subarray(0, write.bytes.length) },
  ],
};

async function diskOf(names: readonly string[], writes: readonly Write[]): Promise<SimulatedDisk> {
  const disk = new SimulatedDisk();
  for (const name of names) {
    const file = await disk.open(name, 'create');
    for (const write of writes) if (write.name === name) await file.write(write.bytes, write.at);
  }
  return disk.copy();
}

async function outcomeOf(disk: SimulatedDisk, submitted: ReadonlyMap<number, number>): Promise<string> {
  const recovered = new Recovered();
  const log = await LogFile.open(disk, { ...options, onRecord: recovered.onRecord }).catch(
    (error: unknown) => {
      if (!(error instanceof LogUnreadable)) throw error;
    },
  );
  if (log === undefined) return 'seen';
  const up = groups.filter((group) => log.modeOf(group) === 'up');
  await log.close();
  if (recovered.wrong > 0) return 'wrong entries';
  if (up.some((group) => recovered.of(group) !== submitted.get(group))) return 'ends earlier';
  return up.length < groups.length ? 'seen' : 'whole';
}

it.each(Object.entries(kinds))(
  'a %s write yields no corrupted entry and no undetected gap',
  { timeout: isLong ? 3_600_000 : 120_000 },
  async (_, instead) => {
    const random = new SeededRandom(seed);
    let [writes, seen] = [0, 0];
    while (writes < writesMin) {
      const [drawn = []] = fc.sample(workloads, { seed: random.next(), numRuns: 1 });
      const workload = drawn.filter((action) => action !== 'crash');
      const disk = new WatchedDisk();
      const { submitted } = await runWorkload(disk, workload, -1);
      const [names, all] = [await disk.list(), disk.writes];
      const last = all.findLast(({ name }) => name.endsWith('.wal'));
      for (const write of all) {
        const done = [...all.filter((each) => each !== write), ...instead(write, all, random)];
        const outcome = await outcomeOf(await diskOf(names, done), submitted);
        const right = ['seen', 'whole', ...(write === last ? ['ends earlier'] : [])];
        expect(right, `${write.name} at ${write.at}, of ${JSON.stringify(workload)}`).toContain(
          outcome,
        );
        writes += 1;
        if (outcome === 'seen') seen += 1;
      }
    }
    expect(seen).toBeGreaterThan(writes / 10);
  },
);
