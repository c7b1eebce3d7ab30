/** The timers as they were when the toolkit was loaded, whatever replaces the globals later. */
import { clearImmediate, clearTimeout, setImmediate, setTimeout } from 'node:timers';

export const real = { setImmediate, clearImmediate, setTimeout, clearTimeout };
