/**
 * A time limit for user code that has to run in the calling thread: a module that is being loaded,
 * or a binding that exists only in memory. A timer cannot fire while that code loops, so a second
 * thread interrupts it. Code that can be loaded from a file runs in a worker instead, which is safer.
 */
import { clearTimeout, setImmediate, setTimeout } from 'node:timers';
import { isMainThread, Worker } from 'node:worker_threads';

/** Captured at load, because the code may install fake timers. */
const real = { clearTimeout, setImmediate, setTimeout };

export class TimeLimitError extends Error {
  override readonly name = 'TimeLimitError';
}

/** The longest delay that `setTimeout` accepts. */
export const timerMsMax = 2 ** 31 - 1;

interface Watch {
  readonly timeoutMs: number;
  /** What the code may be doing, and a shared cell with the index of the current entry. */
  readonly activities: readonly string[];
  readonly activity?: Int32Array;
}

/**
 * The watched thread clears `armed` as soon as it reaches its event loop after the limit. Only the
 * main thread can be interrupted, and Node may abort if it was inside a timer's callback, so the
 * diagnosis is printed first. A process with a debugger may be at a breakpoint, and is left alone.
 */
const watchdogSource = `
const { parentPort, workerData: isMainThread } = require('node:worker_threads');
function interrupt() {
  if (!isMainThread || !process.features.inspector) return process.kill(process.pid, 'SIGKILL');
  const session = new (require('node:inspector').Session)();
  session.connectToMainThread();
  // With async hooks, which a deterministic binding enables, Node aborts on a context left open.
  const expression = 'process.binding("async_wrap").clearAsyncIdStack()';
  session.post('Runtime.evaluate', { expression, silent: true });
  session.post('Runtime.terminateExecution', () => session.disconnect());
}
parentPort.on('message', ({ timeoutMs, activities, activity, armed }) => {
  let checks = 0;
  const check = () => {
    if (Atomics.load(armed, 0) === 0) return;
    const doing = activities[activity?.[0] ?? 0];
    if (checks === 1) require('node:fs').writeSync(2, 'bisim: interrupting blocked code (' + doing + ')\\n');
    if (checks++ > 0) interrupt();
    setTimeout(check, 1000);
  };
  setTimeout(check, timeoutMs);
});`;

let watchdog: Worker | undefined;

async function hasDebugger(): Promise<boolean> {
  return process.features.inspector && (await import('node:inspector')).url() !== undefined;
}

/** Rejects with a `TimeLimitError` after the limit, even if `work` never yields. It is then abandoned. */
export async function withWatchdog<T>(work: () => Promise<T>, watch: Watch): Promise<T> {
  if (await hasDebugger()) return work();
  const timeoutMs = Math.min(watch.timeoutMs, timerMsMax);
  const armed = new Int32Array(new SharedArrayBuffer(4)).fill(1);
  watchdog ??= new Worker(watchdogSource, { eval: true, execArgv: [], workerData: isMainThread });
  watchdog.unref();
  watchdog.postMessage({ ...watch, timeoutMs, armed });
  let timer: NodeJS.Timeout | undefined;
  const expired = new Promise<never>((_resolve, reject) => {
    timer = real.setTimeout(() => {
      Atomics.store(armed, 0, 0);
      reject(new TimeLimitError(`the time limit of ${timeoutMs / 1000} s was exceeded`));
    }, timeoutMs);
  });
  try {
    // An interruption unwinds the whole stack, so the work gets one of its own.
    return await Promise.race([new Promise(real.setImmediate).then(work), expired]);
  } finally {
    Atomics.store(armed, 0, 0);
    real.clearTimeout(timer);
  }
}
