/** All that the guard installs in a thread, from the moment that it is needed until it is removed. */
import { executionAsyncResource } from 'node:async_hooks';
import { traceOrigins } from '../../runtime/callSites.ts';
import { interceptPg } from '../pgCalls.ts';
import { interceptChildren, isPatchedStart, type ChildWatcher } from './children.ts';
import { Patches } from './patches.ts';
import { interceptSockets } from './sockets.ts';
import { UnconfinedChildren, type UnconfinedWatcher } from './unconfinedChildren.ts';
import type { Interceptor } from './use.ts';

export class Watchers {
  readonly unconfined: UnconfinedChildren;
  readonly #patches = new Patches();
  #isThorough = false;

  constructor(
    private readonly intercept: Interceptor,
    children: ChildWatcher & UnconfinedWatcher,
  ) {
    interceptSockets(this.#patches, intercept);
    interceptChildren(this.#patches, children);
    this.unconfined = new UnconfinedChildren(this.#patches, children, isPatchedStart);
  }

  /** Adds the watchers that are too costly for a thread without a scratch database. */
  makeThorough(isBindingCode: () => boolean, isBackground: () => boolean): void {
    if (this.#isThorough) return;
    this.#isThorough = true;
    interceptPg(this.#patches, this.intercept);
    const begunByTimers = new WeakSet<object>();
    const isBegunByTimer = (resource: object): boolean => {
      const cause = executionAsyncResource();
      if (!(begunByTimers.has(cause) || 'refresh' in cause) || !isBackground()) return false;
      begunByTimers.add(resource);
      return true;
    };
    // Many libraries send from a queue, where the stack has lost the code's line. The timers of modules
    // get a hook of their own, because a search soon exhausts its budget.
    for (const hook of [traceOrigins(isBindingCode), traceOrigins(isBegunByTimer)])
      this.#patches.onRemove(() => hook.disable());
  }

  remove(): void {
    this.#patches.remove();
  }
}
