const queues = new WeakMap<object, Promise<unknown>>();

/** The named methods of an instance run one at a time. */
export function Serialized(...names: string[]): ClassDecorator {
  return ({ prototype }) => {
    for (const name of names) {
      const method = prototype[name];
      prototype[name] = function (...args: unknown[]) {
        const result = (queues.get(this) ?? Promise.resolve()).then(() => method.apply(this, args));
        queues.set(this, Promise.allSettled([result]));
        return result;
      };
    }
  };
}
