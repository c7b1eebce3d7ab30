type Wrapper<This> = (
  self: This,
  args: unknown[],
  original: (...args: unknown[]) => unknown,
) => unknown;

/** Replaces a method of Node or of a library. `original` is bound. Returns a function that puts it back. */
export function wrapMethod<This extends object>(
  holder: This,
  name: PropertyKey,
  wrapper: Wrapper<This>,
): () => void {
  const original = Reflect.get(holder, name) as (...args: unknown[]) => unknown;
  const define = (value: unknown): void =>
    void Object.defineProperty(holder, name, { value, writable: true, configurable: true });
  function wrapped(this: This, ...args: unknown[]): unknown {
    return wrapper(this, args, original.bind(this));
  }
  // This keeps the form for `promisify`.
  define(Object.setPrototypeOf(wrapped, original));
  return () => define(original);
}
