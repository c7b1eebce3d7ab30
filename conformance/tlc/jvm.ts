// Runs one JVM to its end: its own process group, a time limit, an abort signal, its output handed on as it comes.
// What must hold: when the promise settles, no process of the group is left.

import { spawn, type ChildProcess } from 'node:child_process';
import { guard, killGroup } from './children.ts';
import { EnvironmentError } from './environmentError.ts';
import { watch } from './watchdog.ts';

type JvmEnd = 'exited' | 'timeout' | 'aborted' | 'stopped';

export interface JvmRun {
  readonly end: JvmEnd;
  readonly exitCode: number | undefined;
  /** The signal that terminated it, if any. */
  readonly signal?: NodeJS.Signals | null;
  readonly seconds: number;
  /** The last stderrCharsMax characters of the error output. */
  readonly stderr: string;
}

/**
 * Text and numbers as they are read here, whatever the machine's language: TLC prints its counts as the locale has them,
 * and Java 19 and later choose the encoding of what they print by themselves.
 */
export const textFlags: readonly string[] = [
  '-Dfile.encoding=UTF-8',
  '-Dstdout.encoding=UTF-8',
  '-Duser.language=en',
  '-Duser.country=US',
];

const stderrCharsMax = 64 * 1024;

export interface JvmOptions {
  readonly java: string;
  readonly args: readonly string[];
  /** Where it runs. */
  readonly cwd: string;
  /** Removed if this process is ended from outside. */
  readonly folder: string;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
  readonly onStdout: (chunk: Uint8Array) => void;
  /** Asked after each piece of output: has it done all that it is for? Then it is ended, and counts as exited with 0. */
  readonly isDone?: () => boolean;
  /** Called once with a function that ends the run early. */
  readonly onStart?: (stop: () => void) => void;
}

/** What JAVA_TOOL_OPTIONS and its like would change behind the caller's back is left out. */
function cleanEnvironment(): NodeJS.ProcessEnv {
  const { JAVA_TOOL_OPTIONS: _a, _JAVA_OPTIONS: _b, JDK_JAVA_OPTIONS: _c, ...rest } = process.env;
  return rest;
}

export async function runJvm(o: JvmOptions): Promise<JvmRun> {
  const started = performance.now();
  if (o.signal?.aborted) return { end: 'aborted', exitCode: undefined, seconds: 0, stderr: '' };
  const child = spawn(o.java, o.args, {
    cwd: o.cwd,
    env: cleanEnvironment(),
    detached: true,
    windowsHide: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const ended = endOf(child);
  const unguard = guard({ pid: child.pid, folder: o.folder });
  const unwatch = watch(child.pid, o.folder);
  let end: JvmEnd = 'exited';
  const stop = (why: JvmEnd): void => {
    if (end === 'exited') end = why;
    killGroup(child.pid);
  };
  const onAbort = (): void => stop('aborted');
  const timer = setTimeout(() => stop('timeout'), o.timeoutMs);
  o.signal?.addEventListener('abort', onAbort, { once: true });
  let stderr = '';
  child.stderr.on('data', (chunk: Buffer) => {
    stderr = (stderr + chunk.toString()).slice(-stderrCharsMax);
  });
  let done = false;
  child.stdout.on('data', (chunk: Buffer) => {
    o.onStdout(chunk);
    if (done || o.isDone?.() !== true) return;
    done = true;
    killGroup(child.pid);
  });
  o.onStart?.(() => stop('stopped'));
  try {
    const exitCode = await ended;
    if (exitCode instanceof Error) throw cannotStart(o.java, exitCode.message);
    const seconds = (performance.now() - started) / 1000;
    return { end, exitCode: done ? 0 : exitCode, signal: child.signalCode, seconds, stderr };
  } finally {
    clearTimeout(timer);
    o.signal?.removeEventListener('abort', onAbort);
    killGroup(child.pid);
    unwatch();
    unguard();
  }
}

/** Its exit code once its output has ended, undefined where a signal ended it; or why it did not start. */
function endOf(child: ChildProcess): Promise<number | undefined | Error> {
  return new Promise((settle) => {
    child.once('error', (error) => child.pid === undefined && settle(error));
    child.once('close', (code) => settle(code ?? undefined));
  });
}

function cannotStart(java: string, why: string): EnvironmentError {
  return new EnvironmentError(
    'tlc-start',
    `${java} could not be started: ${why}`,
    'Check that this Java runs (`java -version`), and that the machine has processes and memory left.',
  );
}
