/** Replaces members of Node and of libraries, and puts them back. */
import { syncBuiltinESMExports } from 'node:module';

type Method<This> = (this: This, ...args: unknown[]) => unknown;

export class Patches {
  readonly #undoings: (() => void)[] = [];
  #isRemoved = false;

  replace(holder: object, name: PropertyKey, value: unknown): void {
    const before = Object.getOwnPropertyDescriptor(holder, name);
    Object.defineProperty(holder, name, { value, writable: true, configurable: true });
    this.#undoings.unshift(() => {
      // Another library's later patch must stay.
      if (Reflect.get(holder, name) !== value) return;
      if (before === undefined) Reflect.deleteProperty(holder, name);
      else Object.defineProperty(holder, name, before);
    });
  }

  /** After `remove`, a retained reference to the wrapper behaves like the original. */
  wrap<This>(
    holder: object,
    name: PropertyKey,
    wrapper: (original: Method<This>) => Method<This>,
  ): void {
    const original = Reflect.get(holder, name) as Method<This>;
    const wrapped = wrapper(original);
    const current = (): Method<This> => (this.#isRemoved ? original : wrapped);
    this.replace(holder, name, function (this: This, ...args: unknown[]) {
      return current().apply(this, args);
    });
  }

  /** Call this after patching an export of one of Node's modules, so that named imports follow. */
  syncImports(): void {
    syncBuiltinESMExports();
    this.#undoings.push(syncBuiltinESMExports);
  }

  remove(): void {
    this.#isRemoved = true;
    for (const undo of this.#undoings.splice(0)) undo();
  }
}
