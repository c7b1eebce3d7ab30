// Runs one JVM to completion in its own process group, with a time limit and an abort signal, and
// streams its output to the caller.
//
// Invariant: when the promise settles, no process of the group is left.

import { spawn, type ChildProcess } from 'node:child_process';
import type { Readable } from 'node:stream';
import { registerForCleanup, killGroup } from './children.ts';
import { EnvironmentError } from '../../base/errors/environmentError.ts';
import { watch } from './watchdog.ts';

type JvmStopReason = 'exited' | 'timeout' | 'aborted' | 'stopped';

export interface JvmRun {
  /** Why the run ended. `stopped` means that the caller used the function passed to `onStart`. */
  readonly end: JvmStopReason;
  readonly exitCode: number | undefined;
  /** The signal that terminated the JVM, if any. */
  readonly signal?: NodeJS.Signals | null;
  readonly seconds: number;
  /** The last stderrCharsMax characters of the error output. */
  readonly stderr: string;
}

/**
 * Flags that make a run independent of the machine's locale and network. TLC formats its counts according to the
 * locale, and Java 19 and later choose their own encoding for stdout.
 */
export const localeFlags: readonly string[] = [
  '-Dfile.encoding=UTF-8',
  '-Dstdout.encoding=UTF-8',
  '-Duser.language=en',
  '-Duser.country=US',
  // TLC 1.8 looks this host up at every start, and sends statistics to it if it exists. Java rejects
  // a malformed IPv6 address without a query.
  '-Dutil.ExecutionStatisticsCollector.domain=[off',
];

const stderrCharsMax = 64 * 1024;

export interface JvmOptions {
  readonly java: string;
  readonly args: readonly string[];
  /** The JVM's working directory. */
  readonly cwd: string;
  /** A folder to remove if this process is terminated during the run. */
  readonly folder: string;
  readonly timeoutMs: number;
  /** How long the JVM may take to exit after the time limit. The run is a timeout regardless. */
  readonly graceMs?: number;
  readonly signal?: AbortSignal | undefined;
  /** The JVM's standard input. Default: none. */
  readonly input?: Readable;
  readonly onStdout: (chunk: Uint8Array) => void;
  /**
   * Called after each chunk of output. If it returns true, the JVM is killed and is reported as
   * having exited with 0.
   */
  readonly isDone?: () => boolean;
  /** Called once with a function that stops the run early. */
  readonly onStart?: (stop: () => void) => void;
}

/** Omits JAVA_TOOL_OPTIONS and similar variables, which would silently change the JVM's flags. */
export function cleanEnvironment(): NodeJS.ProcessEnv {
  const { JAVA_TOOL_OPTIONS: _a, _JAVA_OPTIONS: _b, JDK_JAVA_OPTIONS: _c, ...rest } = process.env;
  return rest;
}

export async function runJvm(options: JvmOptions): Promise<JvmRun> {
  const startedMs = performance.now();
  if (options.signal?.aborted)
    return { end: 'aborted', exitCode: undefined, seconds: 0, stderr: '' };
  const child = spawn(options.java, options.args, {
    cwd: options.cwd,
    env: cleanEnvironment(),
    detached: true,
    windowsHide: true,
    stdio: 'pipe',
  });
  // A JVM that ends before it has read its input is reported by its exit.
  child.stdin.on('error', () => undefined);
  if (options.input) options.input.pipe(child.stdin);
  else child.stdin.end();
  const exited = waitForExit(child);
  const unregister = registerForCleanup({ pid: child.pid, folder: options.folder });
  const unwatch = watch(child.pid, options.folder);
  let stopReason: JvmStopReason = 'exited';
  const stop = (reason: JvmStopReason): void => {
    if (stopReason === 'exited') stopReason = reason;
    killGroup(child.pid);
  };
  const onAbort = (): void => stop('aborted');
  let timer = setTimeout(() => {
    if (stopReason === 'exited') stopReason = 'timeout';
    timer = setTimeout(() => stop('timeout'), options.graceMs ?? 0);
  }, options.timeoutMs);
  options.signal?.addEventListener('abort', onAbort, { once: true });
  let stderr = '';
  child.stderr.on('data', (chunk: Buffer) => {
    stderr = (stderr + chunk.toString()).slice(-stderrCharsMax);
  });
  let wasKilledWhenDone = false;
  child.stdout.on('data', (chunk: Buffer) => {
    options.onStdout(chunk);
    if (wasKilledWhenDone || options.isDone?.() !== true) return;
    wasKilledWhenDone = true;
    killGroup(child.pid);
  });
  options.onStart?.(() => stop('stopped'));
  try {
    const exitCode = await exited;
    if (exitCode instanceof Error) throw startError(options.java, exitCode.message);
    const seconds = (performance.now() - startedMs) / 1000;
    // If this thread was busy, the exit may be handled before the timer.
    const isLate = options.graceMs !== undefined && seconds * 1000 >= options.timeoutMs;
    if (isLate && stopReason === 'exited') stopReason = 'timeout';
    return {
      end: stopReason,
      exitCode: wasKilledWhenDone ? 0 : exitCode,
      signal: child.signalCode,
      seconds,
      stderr,
    };
  } finally {
    clearTimeout(timer);
    options.signal?.removeEventListener('abort', onAbort);
    killGroup(child.pid);
    unwatch();
    unregister();
  }
}

/**
 * Resolves to the exit code once the output has closed, to undefined if a signal terminated the
 * child, or to the error if it did not start.
 */
function waitForExit(child: ChildProcess): Promise<number | undefined | Error> {
  return new Promise((resolve) => {
    child.once('error', (error) => child.pid === undefined && resolve(error));
    child.once('close', (code) => resolve(code ?? undefined));
  });
}

function startError(java: string, reason: string): EnvironmentError {
  return new EnvironmentError(
    'tlc-start',
    `${java} could not be started: ${reason}`,
    'Check that this Java runs (`java -version`), and that the machine has processes and memory left.',
  );
}
