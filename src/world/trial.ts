/**
 * Runs a script in a child process, so that a library that aborts on corrupted data cannot crash
 * this process.
 */
import { spawn } from 'node:child_process';

/** How the child process exited. */
export interface Trial {
  readonly code: number | null;
  readonly signal: string | null;
}

/** `script` is CommonJS source, and its arguments start at `process.argv[1]`. */
export function tryApart(script: string, args: readonly string[]): Promise<Trial> {
  return new Promise((done, failed) => {
    const child = spawn(process.execPath, ['-e', script, ...args], { stdio: 'ignore' });
    child.once('error', failed);
    child.once('exit', (code, signal) => done({ code, signal }));
  });
}
