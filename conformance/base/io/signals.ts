/** Handlers for the signals that terminate a command. */
import { setImmediate } from 'node:timers/promises';

const terminationSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const handlers = new Set<() => void>();
/** The number of running `withDefaultSignals` calls. The handlers are off while it is positive. */
let suspensionCount = 0;
let termination = new AbortController();

/** Aborted when a handler catches a signal. Asking for it installs no handler. */
export const terminationSignal = (): AbortSignal => termination.signal;

function toggleListeners(method: 'on' | 'off', selectedHandlers: Iterable<() => void>): void {
  for (const handler of selectedHandlers)
    for (const name of terminationSignals) process[method](name, handler);
}

/** Calls the callback on a termination signal. Returns a function that removes the handler. */
export function onTerminationSignal(callback: () => void): () => void {
  const handler = (): void => {
    termination.abort();
    callback();
  };
  handlers.add(handler);
  if (suspensionCount === 0) toggleListeners('on', [handler]);
  return () => {
    handlers.delete(handler);
    toggleListeners('off', [handler]);
    if (handlers.size === 0 && termination.signal.aborted) termination = new AbortController();
  };
}

/**
 * Lets a signal terminate the process immediately during `work`. A handler cannot run while user
 * code blocks the thread, so Ctrl-C would otherwise be ignored. Throws instead if a signal has
 * already arrived.
 */
export async function withDefaultSignals<T>(work: () => Promise<T>): Promise<T> {
  // Node drops a signal that it has caught but not yet dispatched when the last handler is removed.
  // The event loop polls for signals between any two immediates.
  if (handlers.size > 0) await setImmediate().then(() => setImmediate());
  if (termination.signal.aborted) throw new Error('interrupted');
  if (suspensionCount++ === 0) toggleListeners('off', handlers);
  try {
    return await work();
  } finally {
    if (--suspensionCount === 0) toggleListeners('on', handlers);
  }
}
