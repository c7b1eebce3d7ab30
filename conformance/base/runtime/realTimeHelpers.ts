/** `util.debounce` and `util.throttle` keep Node's real timers, so their work would escape a search unseen. */
import { syncBuiltinESMExports } from 'node:module';
import util from 'node:util';
import { UsageError } from '../errors/usageError.ts';
import { currentHost } from './storeHost.ts';
import { wrapMethod } from './wrapMethod.ts';

type Callable = (...args: unknown[]) => unknown;

let isInstalled = false;

/** Makes their functions end the run if a deterministic instance calls them. */
export function refuseRealTimeHelpers(): void {
  if (isInstalled) return;
  isInstalled = true;
  for (const name of ['debounce', 'throttle'].filter((each) => each in util)) {
    const apply = (target: Callable, self: unknown, args: unknown[]): unknown => {
      const host = currentHost();
      if (host === undefined) return target.apply(self, args);
      const error = new UsageError(
        'real-time',
        `the code calls a function of util.${name}, which waits in real time and not in virtual time`,
        'Give the code one that uses `setTimeout`, or set `deterministic: false`.',
      );
      host.fail(error);
      throw error;
    };
    wrapMethod(util, name, (_, args, create) => new Proxy(create(...args) as Callable, { apply }));
  }
  syncBuiltinESMExports();
}
