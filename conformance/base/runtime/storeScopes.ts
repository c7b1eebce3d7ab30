/**
 * Marks the work that a binding does outside its instances, so that the adapter of a database can keep
 * that work away from the application's data. The marks follow the asynchronous context.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { thread, type Closing, type StoreHost } from './storeHost.ts';

/** Runs work as if the import of a binding had begun it. */
export type ImportScope = <T>(work: () => T) => T;

/** A check may work on a copy of the binding's object, so these go by its name. */
const idleCopies = new Map<string, ImportScope>();
const latestHosts = new Map<string, StoreHost>();

/** Declares that this thread only reads the bindings that it loads, and leaves running them to workers. */
export function markBindingsAsIdle(): void {
  thread.command ??= {};
}

/** `scope` is present if the binding has a scratch database. */
export function noteImport(name: string, scope: ImportScope | undefined): void {
  if (thread.command !== undefined && scope !== undefined) idleCopies.set(name, scope);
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
    copy(() => Promise.resolve().then(close)).catch(() => undefined);
  } else await close();
}
