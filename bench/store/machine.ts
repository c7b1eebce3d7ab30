/**
 * Measures the raw speed of a disk, as a baseline: each write appends a given number of 1 KB
 * records and is followed by an fdatasync. Pass the directory that holds the region's logs.
 */
import { closeSync, fdatasyncSync, openSync, rmSync, statfsSync, writeSync } from 'node:fs';
import { join } from 'node:path';

export interface DiskRate {
  readonly perSecond: number;
  readonly syncMs: number;
  readonly p99Ms: number;
}

export function measureDisk(folder: string, records: number, seconds: number): DiskRate {
  const path = join(folder, 'machine');
  const file = openSync(path, 'w');
  const bytes = Buffer.alloc(1_024 * records, 7);
  const runStartMs = performance.now();
  const latenciesMs: number[] = [];
  try {
    while (performance.now() - runStartMs < 1_000 * seconds) {
      const startMs = performance.now();
      writeSync(file, bytes, 0, bytes.length, latenciesMs.length * bytes.length);
      fdatasyncSync(file);
      latenciesMs.push(performance.now() - startMs);
    }
  } finally {
    closeSync(file);
    rmSync(path);
  }
  const elapsedMs = performance.now() - runStartMs;
  const syncs = latenciesMs.length;
  const p99Ms = latenciesMs.sort((a, b) => a - b)[Math.floor(0.99 * (syncs - 1))]!;
  return { perSecond: (1_000 * syncs * records) / elapsedMs, syncMs: elapsedMs / syncs, p99Ms };
}

/** File system names, by their Linux magic numbers. */
const fileSystems = new Map([
  [0x01021994, 'tmpfs: an fsync costs nothing here'],
  [0xef53, 'ext4'],
  [0x58465342, 'xfs'],
  [0x9123683e, 'btrfs'],
  [0x794c7630, 'overlayfs'],
]);

export const fileSystemOf = (folder: string): string => {
  const { type } = statfsSync(folder);
  return fileSystems.get(type) ?? `file system 0x${type.toString(16)}`;
};
