/**
 * Writes and checks the owner that a lock file records. The kernel lock is the primary mechanism,
 * but the kernel drops it if the holder closes any other descriptor of the file, for example by
 * copying the folder.
 */
import { readFile } from 'node:fs/promises';
import { hasCode } from './kernelLock.ts';

/** Returns the lock file's contents for this process: `0 kernel:PID:START_TIME`. */
export async function formatLockOwner(): Promise<string> {
  return `0 kernel:${process.pid}:${await startTimeOf(process.pid)}\n`;
}

/** Returns whether a live process owns the lock file that contains `text`, which may also be `PID START_TIME`. */
export async function hasLiveOwner(text: string): Promise<boolean> {
  const [, pid, startTime] = /^(?:0 kernel:)?(\d+)[: ](\S+)\n$/.exec(text) ?? [];
  if (pid === undefined) return false;
  return startTime !== 'unknown' && (await startTimeOf(Number(pid))) === startTime;
}

/**
 * Returns a process's start time, '' if the process is gone, or 'unknown' if the system does not
 * report it.
 */
async function startTimeOf(pid: number): Promise<string> {
  try {
    const stat = await readFile(`/proc/${pid}/stat`, 'utf8');
    // Skip the command name, which is in parentheses and may contain spaces. Of the remaining
    // fields, field 0 is the state (Z for zombie, X for dead) and field 19 is the start time.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return 'ZX'.includes(fields[0] ?? 'X') ? '' : (fields[19] ?? '');
  } catch {
    return isAlive(pid) ? 'unknown' : '';
  }
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return hasCode(error, 'EPERM');
  }
}
