/**
 * Makes `instanceof` accept the instances of this class in other copies of the package. The command
 * runs from a bundle, while a user's `.mjs` file imports the unbundled modules.
 */
export function shareClass(type: { readonly prototype: object }, name: string): void {
  const brand = Symbol.for(`bisim.${name}`);
  Object.defineProperty(type.prototype, brand, { value: true });
  Object.defineProperty(type, Symbol.hasInstance, {
    value(this: unknown, candidate: unknown): boolean {
      // Subclasses inherit this method, but must not accept every instance of their base.
      if (this !== type) return Function.prototype[Symbol.hasInstance].call(this, candidate);
      return typeof candidate === 'object' && candidate !== null && brand in candidate;
    },
  });
}
