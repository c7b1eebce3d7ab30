/**
 * Jest and Vitest's `vm` pools run each test file, and the toolkit with it, in a `vm` context that
 * has classes of its own. Objects from Node's modules, from workers and from `structuredClone` still belong to the main
 * context. `instanceof Set` is false for such a set, which would then be read as an empty record.
 */
import { Module } from 'node:module';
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

/** Vitest's pools have their own class `Module`, which lacks two things that jiti needs of Node's. */
export function completeModuleClass(): void {
  const descriptor = Object.getOwnPropertyDescriptor(Module.prototype, 'require');
  if (descriptor?.get === undefined) return;
  const nodeModule = realProcess().getBuiltinModule('node:module');
  Object.assign(Module, {
    _nodeModulePaths: Reflect.get(nodeModule, '_nodeModulePaths') as unknown,
  });
  Object.defineProperty(Module.prototype, 'require', {
    ...descriptor,
    set(this: Module, value: unknown): void {
      Object.defineProperty(this, 'require', { value, configurable: true, writable: true });
    },
  });
}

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
