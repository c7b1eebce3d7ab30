// Kills child JVMs when this process exits.
//
// Invariant: however this process exits (Ctrl-C, SIGTERM or an exception), no JVM or working
// directory of a run is left behind. After a SIGKILL, watchdog.ts cleans up instead.

import { rmSync } from 'node:fs';
import { onExit } from 'signal-exit';

interface Living {
  /** The leader of the child's process group. */
  readonly pid: number | undefined;
  readonly folder?: string;
}

const living = new Set<Living>();
let release = (): void => undefined;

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

function endAll(): void {
  for (const { pid, folder } of living) {
    killGroup(pid);
    if (folder !== undefined) rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  }
  living.clear();
}

/**
 * Registers a run for cleanup at exit. The returned function unregisters it without affecting the
 * child.
 */
export function guard(run: Living): () => void {
  // If the program handles the signal itself, cleanup waits until it exits, so that it can stop its
  // runs gracefully.
  if (living.size === 0) release = onExit(endAll);
  living.add(run);
  return () => {
    if (living.delete(run) && living.size === 0) release();
  };
}
