/**
 * Reads the resource usage of processes from /proc. On systems other than Linux, results are NaN.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';

/** USER_HZ, which is fixed by the Linux ABI. */
const ticksPerSecond = 100;
const bytesPerMb = 1 << 20;

export const hasProcFs = existsSync('/proc/self/stat');

/** The CPU seconds that all threads of the process have used since it started. */
export function cpuOf(pid: number): number {
  if (!hasProcFs) return NaN;
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  // The second field is the program's name in parentheses, which may contain any character.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[11]) + Number(fields[12])) / ticksPerSecond;
}

const readCounter = (path: string, name: string): number =>
  Number(new RegExp(`^${name}:\\s+(\\d+)$`, 'm').exec(readFileSync(path, 'utf8'))?.[1]);

/** Write system calls to sockets, files and event descriptors. */
export function writeCallsOf(pid: number): number {
  const path = `/proc/${pid}/io`;
  return existsSync(path) ? readCounter(path, 'syscw') : NaN;
}

/** Voluntary context switches of all threads. */
export function wakeUpsOf(pid: number): number {
  if (!hasProcFs) return NaN;
  return readdirSync(`/proc/${pid}/task`)
    .map((thread) => readCounter(`/proc/${pid}/task/${thread}/status`, 'voluntary_ctxt_switches'))
    .reduce((sum, count) => sum + count, 0);
}

const kilobytes = (text: string, name: string): number =>
  Number(new RegExp(`^${name}:\\s+(\\d+) kB$`, 'm').exec(text)?.[1] ?? NaN);

export interface Memory {
  /** The resident set size, which includes all shared memory. */
  readonly rssMb: number;
  /** The proportional set size: private memory plus this process's share of shared memory. */
  readonly pssMb: number;
}

export function memoryOf(pid: number): Memory {
  if (!hasProcFs) return { rssMb: NaN, pssMb: NaN };
  const text = readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8');
  const mb = (name: string): number => (kilobytes(text, name) * 1_024) / bytesPerMb;
  return { rssMb: mb('Rss'), pssMb: mb('Pss') };
}
