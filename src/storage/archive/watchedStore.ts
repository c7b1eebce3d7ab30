/**
 * Wraps an object store to detect requests that neither complete nor fail, as happens on a network
 * folder whose server is unavailable.
 *
 * Invariant: A stalled request is only reported. Ending it is left to the store, because an
 * abandoned write could complete later and overwrite a newer one.
 */
import type { Clock } from '../../platform/clock.ts';
import type { ObjectStore } from './objectStore.ts';

/** A request that takes this long counts as stalled. */
export const stalledMs = 60_000;

export interface WatchedStore extends ObjectStore {
  /** An error that describes the oldest stalled request, or undefined if none is stalled. */
  readonly stalled: Error | undefined;
}

export function watchedStore(store: ObjectStore, clock: Clock): WatchedStore {
  /** The requests in flight, oldest first. Their number is bounded by the callers' concurrency. */
  const inFlight = new Map<symbol, { readonly operation: string; readonly sinceMs: number }>();
  const track = async <T>(operation: string, work: () => Promise<T>): Promise<T> => {
    const id = Symbol(operation);
    inFlight.set(id, { operation, sinceMs: clock.nowMs() });
    try {
      return await work();
    } finally {
      inFlight.delete(id);
    }
  };
  return {
    put: (name, bytes) => track(`putting ${name}`, () => store.put(name, bytes)),
    get: (name) => track(`getting ${name}`, () => store.get(name)),
    list: (prefix, max, after) => track(`listing ${prefix}`, () => store.list(prefix, max, after)),
    delete: (name) => track(`deleting ${name}`, () => store.delete(name)),
    close: () => store.close?.(),
    get stalled() {
      const [oldest] = inFlight.values();
      const elapsedMs = clock.nowMs() - (oldest?.sinceMs ?? Infinity);
      if (oldest === undefined || elapsedMs < stalledMs) return undefined;
      return new Error(
        `${oldest.operation} has had no answer for ${Math.floor(elapsedMs / 1_000)} s`,
      );
    },
  };
}
