/** Decides how much of the machine a run of `verify` uses. */
import { parallelMax } from '../../base/limits/limits.ts';
import type { Machine } from '../../base/limits/machine.ts';
import { smallTaskMb } from './estimates.ts';
import type { Capacity } from './schedule.ts';

/** For the operating system, the main thread and the resident parser. */
const reservedMb = 1_536;

/** `parallel` is the user's choice, which no estimate overrules, or 0 if there is none. */
export function capacityOf({ cores, memoryBytes }: Machine, parallel: number): Capacity {
  if (parallel > 0) return { threads: parallel, memoryMb: Infinity };
  const memoryMb = memoryBytes / 2 ** 20 - reservedMb;
  const fitting = Math.max(1, Math.floor(memoryMb / smallTaskMb));
  return { threads: Math.min(cores, fitting, parallelMax), memoryMb };
}
