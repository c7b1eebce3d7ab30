// Detects a solver call that computes without using up its resource limit, which would otherwise
// never end. Z3 does so in some searches for a model. The allowance is CPU time, which other
// processes cannot use up, and it grows on a slow machine.

import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { setTimeout } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { Settings } from './strategies.ts';

/** Together several times what the slowest calls need that do reach their resource limit. */
const baseMs = 5_000;
const msPerResourceUnit = 0.04;
const msPerScriptCharacter = 0.05;

const pollMs = 1_000;
/** What `measureSlowness` takes on the machine for which the allowance was chosen. */
const referenceMs = 30;
/** Linux reports CPU time in hundredths of a second on every architecture that Node supports. */
const msPerTick = 10;
/** Where CPU time cannot be read, the solver is taken to get this share of a core. */
const assumedShare = 0.25;

export function allowanceMs({ rlimit, patience = 1 }: Settings, scriptLength: number): number {
  return patience * (baseMs + rlimit * msPerResourceUnit + scriptLength * msPerScriptCharacter);
}

function measureSlowness(): number {
  const numbers = Float64Array.from({ length: 200_000 }, (_, i) => Math.sin(i));
  const start = process.cpuUsage();
  numbers.sort();
  const { user, system } = process.cpuUsage(start);
  return Math.max(1, (user + system) / 1_000 / referenceMs);
}

let slowness: number | undefined;

/** Parses `[[days-]hours:]minutes:seconds`, in which `ps` prints CPU time. */
export function parseCpuTimeMs(text: string): number {
  const parts = text.trim().split(/[-:]/).toReversed();
  return parts.reduce((sum, part, i) => sum + Number(part) * [1, 60, 3_600, 86_400][i]! * 1_000, 0);
}

/** A clock that advances while the process computes. Rejects if the process is gone. */
async function cpuTimeMs(pid: number): Promise<number> {
  if (process.platform === 'win32') return performance.now() * assumedShare;
  if (process.platform !== 'linux') {
    const { stdout } = await promisify(execFile)('ps', ['-o', 'time=', '-p', String(pid)]);
    return parseCpuTimeMs(stdout);
  }
  const stat = await readFile(`/proc/${pid}/stat`, 'utf8');
  // The fields follow the program's name, which is in parentheses and may contain spaces.
  const [user, system] = stat.slice(stat.lastIndexOf(')')).split(' ').slice(12, 14);
  return (Number(user) + Number(system)) * msPerTick;
}

/**
 * Resolves to true once the process has used up the allowance, or to false when `signal` aborts or
 * the process cannot be observed. Most calls end before the first poll, and so cost nothing.
 */
export async function hasStalled(
  pid: number,
  limitMs: number,
  signal: AbortSignal,
): Promise<boolean> {
  const poll = async (): Promise<number> => {
    await setTimeout(Math.min(pollMs, limitMs), undefined, { signal });
    return cpuTimeMs(pid);
  };
  try {
    const startMs = await poll();
    for (;;) {
      const usedMs = (await poll()) - startMs;
      if (usedMs > limitMs && usedMs > limitMs * (slowness ??= measureSlowness()))
        return !signal.aborted;
    }
  } catch {
    return false;
  }
}
