/** Calls of the method share its first successful result. */
export function once<T>(method: () => Promise<T>, _context: ClassMethodDecoratorContext) {
  const results = new WeakMap<object, Promise<T>>();
  return async function (this: object): Promise<T> {
    const result = results.get(this) ?? method.call(this);
    results.set(this, result);
    try {
      return await result;
    } catch (error) {
      results.delete(this);
      throw error;
    }
  };
}
