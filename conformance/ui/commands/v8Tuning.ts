import { setFlagsFromString } from 'node:v8';

/** Sets V8's flags, except those that the user has passed to Node. */
function setFlags(flags: Readonly<Record<string, number>>): void {
  // Later versions of Node have a cheaper intermediate tier, and would print an error for these flags.
  if (!process.versions.node.startsWith('20.')) return;
  for (const [flag, value] of Object.entries(flags))
    if (!process.execArgv.some((argument) => argument.startsWith(flag)))
      setFlagsFromString(`${flag}=${value}`);
}

/**
 * Makes V8 optimize a function later than by default. Each spec compiles to new code, and most of it runs
 * too briefly to benefit from optimization. The setting affects the whole process, so only commands may call
 * this, and before they compile a spec. V8 recompiles code that was cached under other flags.
 */
export function delayOptimization(): void {
  setFlags({ '--interrupt-budget': 1_000_000 });
}

/**
 * Like `delayOptimization`, for a process that spends its time in one search. That profits from earlier
 * optimization, and from less inlining, which would compile the memo's runtime into each of its callers.
 */
export function tuneForSearch(): void {
  setFlags({ '--interrupt-budget': 300_000, '--max-inlined-bytecode-size-cumulative': 300 });
}
