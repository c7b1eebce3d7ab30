// Kills child JVMs when this process exits.
//
// Invariant: however this process exits (Ctrl-C, SIGTERM or an exception), no JVM or working
// directory of a run is left behind. After a SIGKILL, watchdog.ts cleans up instead.

import { rmSync } from 'node:fs';
import { onExit } from 'signal-exit';

interface ActiveRun {
  /** The leader of the child's process group. */
  readonly pid: number | undefined;
  readonly folder?: string;
}

const activeRuns = new Set<ActiveRun>();
let removeExitHook = (): void => undefined;

/** Kills a whole process group. It is not an error if the group has already exited. */
export function killGroup(pid: number | undefined): void {
  if (pid === undefined) return;
  try {
    process.kill(process.platform === 'win32' ? pid : -pid, 'SIGKILL');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    // macOS reports EPERM for a group whose processes have exited but are not yet reaped.
    if (code !== 'ESRCH' && code !== 'EPERM') throw error;
  }
}

function cleanUpAll(): void {
  for (const { pid, folder } of activeRuns) {
    killGroup(pid);
    if (folder !== undefined) rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  }
  activeRuns.clear();
}

/**
 * Registers a run for cleanup at exit. The returned function unregisters it without affecting the
 * child.
 */
export function registerForCleanup(run: ActiveRun): () => void {
  // If the program handles the signal itself, cleanup waits until it exits, so that it can stop its
  // runs gracefully.
  if (activeRuns.size === 0) removeExitHook = onExit(cleanUpAll);
  activeRuns.add(run);
  return () => {
    if (activeRuns.delete(run) && activeRuns.size === 0) removeExitHook();
  };
}
