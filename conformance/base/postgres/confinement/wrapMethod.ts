type Method<This> = (this: This, ...args: unknown[]) => unknown;

/** Replaces a method of Node or of a library. Returns a function that puts it back. */
export function wrapMethod<This>(
  holder: object,
  name: PropertyKey,
  wrapper: (original: Method<This>) => Method<This>,
): () => void {
  const original = Reflect.get(holder, name) as Method<This>;
  const define = (value: Method<This>): void =>
    void Object.defineProperty(holder, name, { value, writable: true, configurable: true });
  define(wrapper(original));
  return () => define(original);
}
