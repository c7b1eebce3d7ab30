/**
 * Marks the work that a binding does outside its instances, so that the adapter of a database can keep
 * that work away from the application's data. Both marks follow the asynchronous context.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { thread, type Closing, type IdleCopy, type StoreHost } from './storeHost.ts';

/** The copies that are loading, or have declared a store. */
const trackedCopies = new Set<IdleCopy>();
/** A check may work on a copy of the binding's object, so these go by its name. */
const idleCopies = new Map<string, IdleCopy>();
const latestHosts = new Map<string, StoreHost>();

/** Declares that this thread only reads the bindings that it loads, and leaves running them to workers. */
export function markBindingsAsIdle(): void {
  thread.idleCopies ??= new AsyncLocalStorage();
}

export async function inLoadScope<T extends { binding: { name: string } }>(
  load: () => Promise<T>,
): Promise<T> {
  if (thread.idleCopies === undefined) return load();
  const copy: IdleCopy = { hasStore: false, isLoaded: false };
  trackedCopies.add(copy);
  try {
    const loaded = await thread.idleCopies.run(copy, load);
    if (copy.hasStore) idleCopies.set(loaded.binding.name, copy);
    return loaded;
  } finally {
    copy.isLoaded = true;
    if (!copy.hasStore) trackedCopies.delete(copy);
    // Tracking contexts slows down every promise of the thread.
    if (trackedCopies.size === 0) thread.idleCopies.disable();
  }
}

export function noteLatestHost(name: string, host: StoreHost | undefined): void {
  if (host === undefined) latestHosts.delete(name);
  else latestHosts.set(name, host);
}

/** Throws an adapter's refusal, even if `close` has swallowed it. */
export async function inCloseScope(name: string, close: () => unknown): Promise<void> {
  const [latest, copy] = [latestHosts.get(name), idleCopies.get(name)];
  latestHosts.delete(name);
  if (latest !== undefined) {
    let refusal: Error | undefined;
    const closing: Closing = { latest, fail: (error) => void (refusal ??= error) };
    await (thread.closings ??= new AsyncLocalStorage()).run(closing, close);
    if (refusal !== undefined) throw refusal;
  } else if (copy !== undefined) {
    // It never returns if it sends a statement. The workers report a failure of their own copies.
    thread.idleCopies!.run(copy, () => Promise.resolve().then(close)).catch(() => undefined);
  } else await close();
}
