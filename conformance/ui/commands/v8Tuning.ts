import { setFlagsFromString } from 'node:v8';

/** Sets V8's flags, except those that the user has passed to Node. */
function setFlags(...flags: string[]): void {
  // Later versions of Node have a cheaper intermediate tier, and would print an error for these flags.
  if (!process.versions.node.startsWith('20.')) return;
  for (const flag of flags)
    if (!process.execArgv.some((argument) => argument.startsWith(flag.split('=')[0]!)))
      setFlagsFromString(flag);
}

/**
 * Makes V8 optimize a function later than by default. Each spec compiles to new code, and most of it runs
 * too briefly to benefit from optimization. The setting affects the whole process, so only commands may call
 * this, and before they compile a spec. V8 recompiles code that was cached under other flags.
 */
export function delayOptimization(): void {
  // A larger --interrupt-budget would also delay the baseline compiler while coverage is measured.
  setFlags(
    '--ticks-before-optimization=24',
    '--bytecode-size-allowance-per-tick=20',
    '--max-bytecode-size-for-early-opt=0',
    '--max-inlined-bytecode-size-cumulative=300',
  );
}

/**
 * Tunes garbage collection for a worker on each core. No core is free to help a collection, and a worker
 * that waits for TLC soon needs its heap again. Heap limits stay, because searches measure against them.
 */
export function tuneForWorkers(): void {
  setFlags('--min-semi-space-size=16', '--no-parallel-scavenge', '--no-memory-reducer');
}

/**
 * Like `delayOptimization`, for a process that spends its time in one search. That profits from earlier
 * optimization, and from less inlining, which would compile the memo's runtime into each of its callers.
 */
export function tuneForSearch(): void {
  setFlags('--interrupt-budget=300000', '--max-inlined-bytecode-size-cumulative=300');
}
