/**
 * Measures the write-ahead log on a real disk, in records per second with 1, 8, 64 and 1,000
 * writers. Each writer has its own group and waits for its fsync. Runs alternate with a raw append
 * and fdatasync of the same bytes. The benchmark also times reading back a 200 MB log.
 *
 * Usage: npx jiti bench/wal.ts [SECONDS]
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { LogEntry } from '../src/storage/log/log.ts';
import { LogFile } from '../src/storage/log/logFile.ts';
import { checksum } from '../src/storage/log/record.ts';
import { realDisk } from '../src/platform/disk.ts';

const durationMs = 1_000 * Number(process.argv[2] ?? 2);
const folder = mkdtempSync(join(process.env['TMPDIR'] ?? tmpdir(), 'triad-bench-'));
const body = Buffer.alloc(1_024, 7);
const sum = checksum(body);
const entryOf = (group: number): LogEntry => ({ group, kind: 1, slot: 1, body, sum });
const options = { segmentBytesMax: 64 << 20, pendingMax: 2_000 };

interface Rate {
  readonly perSecond: number;
  readonly perCpuSecond: number;
}

async function measureRate(
  writeOne: (writer: number) => Promise<unknown>,
  writers: number,
): Promise<Rate> {
  const startMs = performance.now();
  const cpu = process.cpuUsage();
  let done = 0;
  const writer = async (number: number): Promise<void> => {
    while (performance.now() - startMs < durationMs) {
      await writeOne(number);
      done += 1;
    }
  };
  await Promise.all(Array.from({ length: writers }, (_, number) => writer(number)));
  const { user, system } = process.cpuUsage(cpu);
  const seconds = (performance.now() - startMs) / 1_000;
  return { perSecond: done / seconds, perCpuSecond: done / ((user + system) / 1e6) };
}

async function measureLog(writers: number): Promise<Rate> {
  const disk = await realDisk(join(folder, `log-${writers}-${performance.now()}`));
  const log = await LogFile.open(disk, options);
  const rate = await measureRate((group) => log.append(entryOf(group)), writers);
  await log.close();
  return rate;
}

/** The baseline: one writer that appends to a plain file, with an fsync for every record. */
async function measureRawDisk(): Promise<Rate> {
  const disk = await realDisk(folder);
  const file = await disk.open(`raw-${performance.now()}`, 'create');
  let offset = 0;
  const rate = await measureRate(async () => {
    offset += await file.write(body, offset);
    await file.sync();
  }, 1);
  await file.close();
  return rate;
}

async function readBack(): Promise<string> {
  const disk = await realDisk(join(folder, 'read-back'));
  const log = await LogFile.open(disk, options);
  const count = 200_000;
  for (let written = 0; written < count; written += 1_000) {
    await Promise.all(Array.from({ length: 1_000 }, (_, group) => log.append(entryOf(group))));
  }
  await log.close();
  const [startMs, cpu] = [performance.now(), process.cpuUsage()];
  let read = 0;
  const reopened = await LogFile.open(disk, { ...options, onRecord: () => (read += 1) });
  const { user, system } = process.cpuUsage(cpu);
  const seconds = (performance.now() - startMs) / 1_000;
  await reopened.close();
  if (read !== count) throw new Error(`${read} of ${count} records were read back`);
  const cpuSeconds = ((user + system) / 1e6).toFixed(2);
  return `${count} records of 1 KB read back in ${seconds.toFixed(2)} s, ${cpuSeconds} CPU s`;
}

const formatRate = ({ perSecond, perCpuSecond }: Rate): string =>
  `${Math.round(perSecond)} records/s, ${Math.round(perCpuSecond)} per CPU second`;

try {
  for (const writers of [1, 8, 64, 1_000]) {
    const raw = await measureRawDisk();
    const log = await measureLog(writers);
    const ratio = (log.perSecond / raw.perSecond).toFixed(2);
    console.log(
      `${writers} writers: ${formatRate(log)}; raw disk: ${formatRate(raw)}; ratio ${ratio}`,
    );
  }
  console.log(await readBack());
} finally {
  rmSync(folder, { recursive: true });
}
