/**
 * Captures the stack of a store call. An ORM sends its statements from a queue or a lazy promise, where
 * the stack has lost the caller, so the stacks that led to the running callback are kept too.
 */
import { createHook, executionAsyncResource, type AsyncHook } from 'node:async_hooks';
import type { CallSite } from '../text/sourceLine.ts';

/** A query builder puts many frames between the code and its store. */
const framesMax = 60;
/** Bounds the cost of a livelock. */
const resourcesMax = 20_000;
const siteByResource = new WeakMap<object, CallSite>();

export function captureSite(callee: (...args: never[]) => unknown): CallSite {
  const site = { origin: siteByResource.get(executionAsyncResource()) };
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = framesMax;
  Error.captureStackTrace(site, callee);
  Error.stackTraceLimit = stackTraceLimit;
  return site;
}

/** Records where promises and callbacks are created, which is slow, until the hook is disabled. */
export function traceOrigins(isWanted: () => boolean): AsyncHook {
  let count = 0;
  const init = (_id: number, _type: string, _trigger: number, resource: object): void => {
    if (isWanted() && (count += 1) <= resourcesMax) siteByResource.set(resource, captureSite(init));
  };
  return createHook({ init }).enable();
}
