// Runs one JVM to completion in its own process group, with a time limit and an abort signal, and
// streams its output to the caller.
//
// Invariant: when the promise settles, no process of the group is left.

import type { Readable } from 'node:stream';
import { registerForCleanup, killGroup } from './children.ts';
import { EnvironmentError } from '../../base/errors/environmentError.ts';
import { timerMsMax } from '../../base/userCode/watchdog.ts';
import { loadExeca } from './loadExeca.ts';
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
 * locale, and Java takes the encodings of stdout and stderr from it.
 */
export const localeFlags: readonly string[] = [
  '-Dfile.encoding=UTF-8',
  '-Dstdout.encoding=UTF-8',
  '-Dstderr.encoding=UTF-8',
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
  /** The JVM's standard input, which is destroyed when the JVM exits. Default: none. */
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
  if (options.signal?.aborted)
    return { end: 'aborted', exitCode: undefined, seconds: 0, stderr: '' };
  const execa = await loadExeca();
  const startedMs = performance.now();
  const isLate = (): boolean => performance.now() - startedMs >= options.timeoutMs;
  const child = execa(options.java, options.args, {
    cwd: options.cwd,
    env: cleanEnvironment(),
    extendEnv: false,
    // Its own process group keeps a Ctrl-C in the terminal from reaching it.
    detached: true,
    ...(options.input ? { input: options.input } : { stdin: 'ignore' }),
    buffer: false,
    reject: false,
    // To execa, 0 means no limit.
    timeout: Math.min(Math.max(1, options.timeoutMs + (options.graceMs ?? 0)), timerMsMax),
    ...(options.signal && { cancelSignal: options.signal }),
    killSignal: 'SIGKILL',
    forceKillAfterDelay: false,
  });
  // execa does not clean up after a detached child, and could not after a SIGKILL of this process.
  const unregister = registerForCleanup({ pid: child.pid, folder: options.folder });
  const unwatch = watch(child.pid, options.folder);
  // execa kills only the group's leader, which may be a script that has started the JVM. It then waits
  // for the output to close.
  child.nodeChildProcess.once('exit', () => killGroup(child.pid));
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
  let wasStopped = false;
  try {
    options.onStart?.(() => {
      // The first reason to end the run is the one that is reported.
      wasStopped ||= options.signal?.aborted !== true && !isLate();
      killGroup(child.pid);
    });
    const result = await child;
    if (child.pid === undefined) throw startError(options.java, (result.cause as Error).message);
    let end: JvmStopReason = 'exited';
    if (wasStopped) end = 'stopped';
    else if (result.isCanceled) end = 'aborted';
    else if (result.timedOut || (options.graceMs !== undefined && isLate())) end = 'timeout';
    return {
      end,
      exitCode: wasKilledWhenDone ? 0 : result.exitCode,
      signal: child.nodeChildProcess.signalCode,
      seconds: (performance.now() - startedMs) / 1000,
      stderr,
    };
  } finally {
    killGroup(child.pid);
    unwatch();
    unregister();
  }
}

function startError(java: string, reason: string): EnvironmentError {
  return new EnvironmentError(
    'tlc-start',
    `${java} could not be started: ${reason}`,
    'Check that this Java runs (`java -version`), and that the machine has processes and memory left.',
  );
}
