/**
 * Wraps an object store to detect requests that neither complete nor fail, as happens on a network
 * folder whose server is unavailable.
 *
 * Invariant: A stalled request is reported but never abandoned, because an abandoned write could
 * complete later and overwrite a newer one.
 */
import type { Clock } from '../../world/clock.ts';
import type { ObjectStore } from './objectStore.ts';

/** A request that takes this long counts as stalled. */
export const stalledMs = 60_000;

export interface WatchedStore extends ObjectStore {
  /** An error that describes the oldest stalled request, or undefined if none is stalled. */
  readonly stalled: Error | undefined;
}

export function watchedStore(store: ObjectStore, clock: Clock): WatchedStore {
  /** The requests in flight, oldest first. Their number is bounded by the callers' concurrency. */
  const asked = new Map<symbol, { readonly what: string; readonly sinceMs: number }>();
  const watched = async <T>(what: string, work: () => Promise<T>): Promise<T> => {
    const id = Symbol(what);
    asked.set(id, { what, sinceMs: clock.nowMs() });
    try {
      return await work();
    } finally {
      asked.delete(id);
    }
  };
  return {
    put: (name, bytes) => watched(`putting ${name}`, () => store.put(name, bytes)),
    get: (name) => watched(`getting ${name}`, () => store.get(name)),
    list: (prefix, max, after) =>
      watched(`listing ${prefix}`, () => store.list(prefix, max, after)),
    delete: (name) => watched(`deleting ${name}`, () => store.delete(name)),
    close: () => store.close?.(),
    get stalled() {
      const [oldest] = asked.values();
      const forMs = clock.nowMs() - (oldest?.sinceMs ?? Infinity);
      if (oldest === undefined || forMs < stalledMs) return undefined;
      return new Error(`${oldest.what} has had no answer for ${Math.floor(forMs / 1_000)} s`);
    },
  };
}
