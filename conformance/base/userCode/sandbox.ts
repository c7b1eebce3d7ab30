/**
 * Jest runs each test file, and the toolkit with it, in a `vm` context that has classes of its own.
 * Objects from Node's modules, from workers and from `structuredClone` still belong to the main
 * context. `instanceof Set` is false for such a set, which would then be read as an empty record.
 */
import { runInThisContext } from 'node:vm';

const classNames = [
  'ArrayBuffer',
  'Date',
  'Error',
  'Map',
  'Promise',
  'RangeError',
  'RegExp',
  'Set',
  'SyntaxError',
  'TypeError',
] as const;

interface Class {
  readonly prototype: object;
}

/** Jest gives each test file a copy of `process`, which Node itself does not use. */
export const realProcess = (): NodeJS.Process => runInThisContext('process') as NodeJS.Process;

/**
 * Makes `instanceof` in a test runner's context accept the main context's instances too, as it
 * would without that runner. Does nothing in the main context.
 */
export function acceptMainContextInstances(): void {
  const main = runInThisContext('globalThis') as typeof globalThis;
  for (const name of classNames) {
    const [own, other]: readonly [Class, Class] = [globalThis[name], main[name]];
    if (own.prototype === other.prototype) continue;
    Object.defineProperty(own, Symbol.hasInstance, {
      configurable: true,
      value(this: Class, candidate: object): boolean {
        const isInstanceOf = ({ prototype }: Class): boolean =>
          Object.prototype.isPrototypeOf.call(prototype, candidate);
        // Subclasses inherit this method, but must not accept every instance of their base.
        return isInstanceOf(this) || (this.prototype === own.prototype && isInstanceOf(other));
      },
    });
  }
}
