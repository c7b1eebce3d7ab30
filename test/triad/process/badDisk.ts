/**
 * Disk faults for real processes: a small disk that fills up, an fsync that fails or is slow, and a
 * flipped bit in a log. `canMount` and `canTrace` report whether this machine supports them.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { recordKinds } from '../../../src/services/replica/groupRecords.ts';
import { scanSegment } from '../../../src/storage/log/segment.ts';

const megabyte = 1 << 20;

/**
 * Creates `folder` and mounts a small tmpfs on it. Returns a function that unmounts it, or
 * undefined if mounting fails.
 */
export function mountSmallDisk(folder: string, megabytes: number): (() => void) | undefined {
  mkdirSync(folder, { recursive: true });
  try {
    const options = ['-t', 'tmpfs', '-o', `size=${megabytes}m`, 'tmpfs', folder];
    execFileSync('mount', options, { stdio: 'ignore' });
  } catch {
    return undefined;
  }
  return () => execFileSync('umount', ['-l', folder]);
}

/** Uses up all free space in a folder. Returns a function that frees it again. */
export function fillDisk(folder: string): () => void {
  const path = join(folder, 'filler');
  for (let size = megabyte; size >= 1; size = Math.floor(size / 2)) {
    try {
      for (;;) writeFileSync(path, Buffer.alloc(size, 1), { flag: 'a' });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
    }
  }
  return () => rmSync(path);
}

export const canMount = ((): boolean => {
  const folder = join('/tmp', `triad-mount-${process.pid}`);
  const unmount = mountSmallDisk(folder, 1);
  unmount?.();
  rmSync(folder, { recursive: true });
  return unmount !== undefined;
})();

export const canTrace = ((): boolean => {
  try {
    execFileSync('strace', ['-o', '/dev/null', 'true'], { stdio: 'ignore' });
    return true;
  } catch {
    return false;
  }
})();

/**
 * Injects a fault into a process's fsyncs, with `inject` in strace's syntax. Returns a function
 * that stops the injection, which also stops when the process exits.
 */
export async function injectFsyncFault(pid: number, inject: string): Promise<() => Promise<void>> {
  // The log uses synchronous writes, so they count as fsyncs too.
  const calls = 'fsync,fdatasync,pwrite64';
  const args = ['-f', '-o', '/dev/null', '-e', `trace=${calls}`, '-e', `inject=${calls}:${inject}`];
  const tracer = spawn('strace', [...args, '-p', String(pid)], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const exited = once(tracer, 'exit');
  // strace prints a line once it has attached.
  await Promise.race([once(tracer.stderr, 'data'), exited]);
  tracer.stderr.resume();
  return async () => {
    tracer.kill('SIGINT');
    await exited;
  };
}

/** Flips a bit in a command in the middle of a group's entries in a node's log. */
export function damageLog(folder: string, group: number): void {
  const names = readdirSync(folder).filter((name) => name.endsWith('.wal'));
  const path = join(folder, names.sort()[0]!);
  const bytes = readFileSync(path);
  // The segment's header holds the salt of its checksums at byte 40.
  const salt = bytes.readUInt32LE(40);
  const recordEnds: number[] = [];
  for (const { header, end } of scanSegment(
    { bytes, salt },
    { position: 1, previous: undefined },
  )) {
    if (header?.group === group && header.kind === recordKinds.append) recordEnds.push(end);
  }
  if (recordEnds.length < 10)
    throw new Error(`${path} holds ${recordEnds.length} commands of group ${group}`);
  // The last bytes of a record may be padding, so step back into its body.
  const offset = recordEnds[Math.floor(recordEnds.length / 2)]! - 12;
  bytes.writeUInt8(bytes.readUInt8(offset) ^ 4, offset);
  writeFileSync(path, bytes);
}
