// Cleans up after a SIGKILL, which bisim cannot handle itself. A second Node process receives the
// list of running JVMs on stdin. When stdin closes, it kills the remaining JVMs and removes their
// folders.

import { spawn } from 'node:child_process';
import type { Socket } from 'node:net';

/**
 * The script is inline, because Node cannot run a toolkit file if the toolkit was loaded from
 * TypeScript sources.
 */
const script = `// bisim-watchdog
let runs = [];
let partial = '';
process.stdin.setEncoding('utf8').on('data', (text) => {
  const lines = (partial + text).split('\\n');
  partial = lines.pop();
  if (lines.length > 0) runs = JSON.parse(lines.at(-1));
});
process.on('exit', () => {
  for (const { pid } of runs) {
    try {
      if (pid) process.kill(process.platform === 'win32' ? pid : -pid, 'SIGKILL');
    } catch {
      // It has already exited.
    }
  }
  for (const { folder } of runs) {
    if (folder) require('node:fs').rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  }
});`;

interface Run {
  readonly pid?: number;
  readonly folder: string | undefined;
}

const runs = new Set<Run>();
/** One watchdog serves all runs of this thread, so Node's startup cost is paid once. */
let watchdogStdin: Socket | undefined;

function startWatchdog(): Socket | undefined {
  const child = spawn(process.execPath, ['-e', script], {
    // Its own process group keeps a Ctrl-C in the terminal from reaching it.
    detached: true,
    windowsHide: true,
    stdio: ['pipe', 'ignore', 'ignore'],
    cwd: '/',
    // Preloaded modules and extra certificates would only slow its start.
    env: { ...process.env, NODE_OPTIONS: undefined, NODE_EXTRA_CA_CERTS: undefined },
  });
  const onWatchdogExit = (): void => {
    watchdogStdin = undefined;
  };
  child.on('error', onWatchdogExit).on('exit', onWatchdogExit).unref();
  // There is no stdin if this process has run out of file descriptors.
  const stdin = child.stdin as Socket | undefined;
  return stdin?.on('error', () => undefined).unref();
}

function sendRuns(): void {
  watchdogStdin?.write(`${JSON.stringify([...runs])}\n`);
}

/** Watches the process group `pid` until the returned function is called. */
export function watch(pid: number | undefined, folder?: string): () => void {
  return pid === undefined ? () => undefined : add({ pid, folder });
}

/** Watches a folder that no process of this thread works in, until the returned function is called. */
export const watchFolder = (folder: string): (() => void) => add({ folder });

function add(run: Run): () => void {
  watchdogStdin ??= startWatchdog();
  runs.add(run);
  sendRuns();
  return () => {
    runs.delete(run);
    sendRuns();
  };
}
