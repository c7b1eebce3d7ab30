/**
 * Runs a script in a child process, so that a library that aborts on corrupted data cannot crash
 * this process.
 */
import { spawn } from 'node:child_process';

export interface ChildExit {
  readonly code: number | null;
  readonly signal: string | null;
}

/** `script` is CommonJS source, and its arguments start at `process.argv[1]`. */
export function runIsolated(script: string, args: readonly string[]): Promise<ChildExit> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, ['-e', script, ...args], { stdio: 'ignore' });
    child.once('error', reject);
    child.once('exit', (code, signal) => resolve({ code, signal }));
  });
}
