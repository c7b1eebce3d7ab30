/**
 * The timer functions as they were when the toolkit was loaded, even if the globals are replaced.
 */
import { clearImmediate, clearTimeout, setImmediate, setTimeout } from 'node:timers';

export const realTimers = { setImmediate, clearImmediate, setTimeout, clearTimeout };

/** Resolves in the next turn of the event loop, when all promise callbacks have run. */
export const nextTurn = (): Promise<void> =>
  new Promise((resolve) => realTimers.setImmediate(resolve));
