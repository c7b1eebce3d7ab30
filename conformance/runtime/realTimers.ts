/**
 * The timer functions as they were when the toolkit was loaded, even if the globals are replaced.
 */
import { clearImmediate, clearTimeout, setImmediate, setTimeout } from 'node:timers';

export const realTimers = { setImmediate, clearImmediate, setTimeout, clearTimeout };
