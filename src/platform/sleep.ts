/** Sleeps on any clock. This is a separate module for code that must not import the real clock. */
import type { Clock } from './clock.ts';

/** Resolves after `delayMs`, or as soon as `signal` aborts. It never rejects: callers check the signal. */
export function sleep(clock: Clock, delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal === undefined) return void clock.after(delayMs, resolve);
    if (signal.aborted) return resolve();
    const wake = (): void => {
      timer.cancel();
      signal.removeEventListener('abort', wake);
      resolve();
    };
    const timer = clock.after(delayMs, wake);
    signal.addEventListener('abort', wake);
  });
}
