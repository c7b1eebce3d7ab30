/** Checks proper-lockfile against Lock.tla, on the real file system. */
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { callbackify } from 'node:util';
import type { RunningBinding } from 'bisim';
import lockfile from 'proper-lockfile';

interface Subject {
  readonly options: lockfile.LockOptions & { lockfilePath: string };
  /** The function that releases the lock, for each client that has acquired it. */
  readonly releases: Map<string, () => Promise<void>>;
}

let folder: string | undefined;

export const lock: RunningBinding<Subject> = {
  name: 'lock',
  spec: 'proper-lockfile/Lock.tla',
  model: 'proper-lockfile/Lock.cfg',
  // The file system uses the real clock. Starting in the past makes a new directory look fresh.
  deterministic: { now: 1_000_000 },
  // A failed takeover may remove the stale lock, which is harmless but not a step of the spec.
  overlap: { caller: 'c', faults: 0 },
  start: (_constants, { exists }, runtime) => {
    const lockfilePath = join((folder ??= fs.mkdtempSync(join(tmpdir(), 'lock-'))), 'lock');
    fs.rmSync(lockfilePath, { recursive: true, force: true });
    if (exists === true) {
      fs.mkdirSync(lockfilePath);
      fs.utimesSync(lockfilePath, 0, 0);
    }
    // Each operation is synchronous, so that it is one step. The library expects callbacks.
    const { mkdir, rmdir, stat, utimes } = runtime.interleave({
      mkdir: async (path: string) => fs.mkdirSync(path),
      rmdir: async (path: string) => fs.rmdirSync(path),
      stat: async (path: string) => fs.statSync(path),
      utimes: async (path: string, atime: fs.TimeLike, mtime: fs.TimeLike) =>
        fs.utimesSync(path, atime, mtime),
    });
    const paused = {
      mkdir: callbackify(mkdir),
      rmdir: callbackify(rmdir),
      stat: callbackify(stat),
      utimes: callbackify(utimes),
    };
    return { options: { fs: paused, lockfilePath, realpath: false }, releases: new Map() };
  },
  actions: {
    // The library records its locks by file name, so a name per client stands for a process each.
    Acquire: ({ options, releases }, { c }: { c: string }) =>
      lockfile.lock(c, options).then(
        (release) => void releases.set(c, release),
        (error: NodeJS.ErrnoException) =>
          error.code === 'ELOCKED' ? false : Promise.reject(error),
      ),
    Release: ({ releases }, { c }: { c: string }) => {
      const release = releases.get(c);
      return releases.delete(c) && release!();
    },
  },
  observe: ({ options, releases }) => ({
    holders: new Set(releases.keys()),
    exists: fs.existsSync(options.lockfilePath),
  }),
  close: () => {
    if (folder !== undefined) fs.rmSync(folder, { recursive: true });
    folder = undefined;
  },
};
