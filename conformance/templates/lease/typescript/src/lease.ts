/** A lease that is kept in a store. It ends when its holder releases it, or when it expires. */
import type { Grant, Store } from './store.ts';

export function holderOf(grant: Grant): string | null {
  return Date.now() < grant.expiresAtMs ? grant.holder : null;
}

export async function acquire(store: Store, client: string, ttlMs: number): Promise<boolean> {
  const seen = await store.get();
  if (holderOf(seen) !== null) return false;
  const granted = { holder: client, expiresAtMs: Date.now() + ttlMs };
  // Another client may have acquired the lease since the read above, so the write must check again.
  // To see that race, call store.set(granted) instead, and run the tests.
  const isWritten = await store.setIfVersion(seen.version, granted);
  // bisim-accept-mutant drop-clause: the spec also allows a refusal, but the lease may be free again.
  return isWritten || acquire(store, client, ttlMs);
}

export async function release(store: Store, client: string): Promise<boolean> {
  const seen = await store.get();
  if (holderOf(seen) !== client) return false;
  return store.setIfVersion(seen.version, { holder: null, expiresAtMs: 0 });
}
