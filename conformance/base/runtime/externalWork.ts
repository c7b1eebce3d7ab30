/** Marks the work of a store that is declared as `external`, which the guard of a scratch database lets pass. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { thread } from './storeHost.ts';

/** Tracking slows down every promise of the thread, so it is off until a guard needs it. */
export function trackExternalWork(): void {
  thread.externalCalls ??= new AsyncLocalStorage();
}

/** Runs work that may use any database, until it settles. What outlasts it is background work. */
export function asExternalWork<T>(work: () => Promise<T>): Promise<T> {
  if (thread.externalCalls === undefined) return work();
  const call = { isOpen: true };
  const close = (): void => void (call.isOpen = false);
  const result = thread.externalCalls.run(call, work);
  result.then(close, close);
  return result;
}

export const isExternalWork = (): boolean => thread.externalCalls?.getStore()?.isOpen === true;

/** Whether the running work was begun by a call of an external store, even one that has returned. */
export const isBegunByExternalStore = (): boolean => thread.externalCalls?.getStore() !== undefined;
