/**
 * Marks the work that a binding does outside its instances, so that the adapter of a database can keep
 * that work away from the application's data. The marks follow the asynchronous context.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { commandScope, thread } from './storeHost.ts';

/** Runs work as if the import of a binding had begun it. */
export type ImportScope = <T>(work: () => T) => T;

/** A check may work on a copy of the binding's object, so this goes by its name. */
const idleCopies = new Map<string, ImportScope>();

/** Declares that this thread only reads the bindings that it loads, and leaves running them to workers. */
export function markBindingsAsIdle(): void {
  thread.command ??= {};
}

/** `scope` is present if the binding has a scratch database. */
export function noteImport(name: string, scope: ImportScope | undefined): void {
  if (thread.command !== undefined && scope !== undefined) idleCopies.set(name, scope);
}

export const isClosing = (): boolean => thread.closings?.getStore() !== undefined;

/** Throws an adapter's refusal, even if `close` has swallowed it. */
export async function inCloseScope(name: string, close: () => unknown): Promise<void> {
  const copy = idleCopies.get(name);
  // It never returns if it sends a statement. The workers report a failure of their own copies.
  if (copy !== undefined)
    return void copy(() => Promise.resolve().then(close)).catch(() => undefined);
  let refusal: Error | undefined;
  const closing = { fail: (error: Error): void => void (refusal ??= error) };
  if (commandScope() === undefined) await close();
  else await (thread.closings ??= new AsyncLocalStorage()).run(closing, close);
  if (refusal !== undefined) throw refusal;
}
