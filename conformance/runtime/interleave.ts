/**
 * Wraps a store so that each of its method calls pauses before and after it takes effect.
 *
 * Code also reaches a store through handles: the client that `pool.connect()` returns, or the table
 * in `db.users.find()`. These are wrapped too. Nobody has declared which of their methods are
 * asynchronous, so a wrapper must keep a synchronous one synchronous:
 *
 * - An `async` method pauses like those of the store.
 * - Any other method runs at once. If it returns a promise, that pauses before it settles.
 */
import { isAsyncFunction, isGeneratorFunction } from 'node:util/types';
import type { Pause, StoreCall } from './controller.ts';
import type { InterleaveOptions } from './runtime.ts';

type Method = (...args: unknown[]) => unknown;

/** What the wrapper needs from the runtime. */
export interface InterleaveHost {
  readonly wantsCallSites: boolean;
  /**
   * Whether an action has begun and the instance has not stopped. What `start` obtains may be
   * shared by all instances, and so must not be tied to the runtime of one.
   */
  readonly isServingActions: boolean;
  pause(pause: Pause): Promise<void>;
  /** Runs the store's own method. */
  callStore(method: Method, args: unknown[], isExternal: boolean): Promise<unknown>;
  /** Calls a function with the real clock. */
  runOutside<T>(work: () => T): T;
  /** Reports a store call that has begun without a pause. A lazy one will not pause at all. */
  noteUnpaused(storeCall: StoreCall, isLazy: boolean): void;
}

/** Every wrapper of an object or a method, with the handle that it stands for, if it is one. */
const wrappers = new WeakMap<object, object | undefined>();

/** A store looks up its own handles by identity, and reads their private fields. */
const unwrapped = <T>(value: T): T => (wrappers.get(value as object) as T | undefined) ?? value;

export function interleave<T extends object>(
  host: InterleaveHost,
  store: T,
  options: InterleaveOptions = {},
): T {
  const { methods, external = false, handles = true, ...others } = options;
  const [unknownOption] = Object.keys(others);
  if (unknownOption !== undefined)
    throw new TypeError(`interleave: ${unknownOption} is not one of methods, external and handles`);
  const target = unwrapped(store);
  const missing = methods?.find((name) => typeof Reflect.get(target, name) !== 'function');
  if (missing !== undefined)
    throw new TypeError(`interleave: \`methods\` names ${missing}, which the store does not have`);
  const wrapper = new StoreWrapper(host, external, handles);
  const proxy = new Proxy(target, {
    get: (_target, key) => {
      const member: unknown = Reflect.get(target, key);
      if (typeof key === 'symbol' || key in Object.prototype) return member;
      if (typeof member !== 'function')
        return methods === undefined && isReplaceable(target, key)
          ? wrapper.handle(member)
          : member;
      // Private fields work only if `this` is the store itself.
      const method = member.bind(target) as Method;
      return methods?.includes(key) === false ? method : wrapper.paused(key, method);
    },
  });
  wrappers.set(proxy, undefined);
  return proxy;
}

/** A proxy must return the value of a frozen property as it is. */
function isReplaceable(target: object, key: string): boolean {
  const property = Object.getOwnPropertyDescriptor(target, key);
  return property?.configurable !== false || property.writable !== false;
}

class StoreWrapper {
  private readonly proxyByHandle = new WeakMap<object, object>();

  constructor(
    private readonly host: InterleaveHost,
    private readonly isExternal: boolean,
    private readonly wrapsHandles: boolean,
  ) {}

  paused(key: string, method: Method): Method {
    const { host } = this;
    const interleaved = async (...args: unknown[]): Promise<unknown> => {
      const storeCall: StoreCall = { method: key, args, site: {} };
      if (host.wantsCallSites) Error.captureStackTrace(storeCall.site, interleaved);
      await host.pause({ kind: 'before', storeCall });
      try {
        const value = await host.callStore(method, args.map(unwrapped), this.isExternal);
        storeCall.result = { value };
        return this.result(value);
      } catch (error) {
        storeCall.result = { error };
        throw error;
      } finally {
        await host.pause({ kind: 'after', storeCall });
      }
    };
    wrappers.set(interleaved, undefined);
    return interleaved;
  }

  /** Returns a wrapper if the value may lead to the store, and otherwise the value. */
  handle(value: unknown): unknown {
    if (!this.wrapsHandles || !isHandle(value)) return value;
    let proxy = this.proxyByHandle.get(value);
    if (proxy === undefined) {
      const facade: object = Object.isFrozen(value)
        ? Object.assign(Object.create(Object.getPrototypeOf(value) as object) as object, value)
        : value;
      proxy = new Proxy(facade, {
        get: (_facade, key) => this.member(value, facade, key),
        set: (_facade, key, member) => Reflect.set(value, key, member),
      });
      this.proxyByHandle.set(value, proxy);
      wrappers.set(proxy, value);
    }
    return proxy;
  }

  private result(value: unknown): unknown {
    return this.host.isServingActions ? this.handle(value) : value;
  }

  private member(handle: object, facade: object, key: string | symbol): unknown {
    const member: unknown = Reflect.get(handle, key);
    if (typeof key === 'symbol') return typeof member === 'function' ? member.bind(handle) : member;
    if (key === 'constructor' || !isReplaceable(facade, key)) return member;
    if (typeof member !== 'function') return this.handle(member);
    if (wrappers.has(member) || key in Object.prototype) return member;
    const method = member.bind(handle) as Method;
    if (!this.host.isServingActions) return method;
    const isAsync = isAsyncFunction(member) && !isGeneratorFunction(member);
    // A class, or a function with methods of its own, must keep its other uses.
    const call = isAsync ? this.paused(key, method) : this.eager(key, method);
    return isAsync ? call : new Proxy(member, { apply: (_f, _this, args) => call(...args) });
  }

  private eager(key: string, method: Method): Method {
    const { host, isExternal } = this;
    return (...args) => {
      const run = (): unknown => method(...args.map(unwrapped));
      const value = isExternal ? host.runOutside(run) : run();
      if (!isThenable(value)) return this.handle(value);
      const storeCall: StoreCall = { method: key, args, site: {} };
      // A query builder has more than `then`, and must not be started before the code awaits it.
      const isLazy = Object.getPrototypeOf(value) !== Promise.prototype;
      host.noteUnpaused(storeCall, isLazy);
      if (isLazy) return value;
      return host
        .callStore(() => value, [], isExternal)
        .then(
          (result) => this.result((storeCall.result = { value: result }).value),
          (error: unknown) => Promise.reject((storeCall.result = { error }).error),
        )
        .finally(() => host.pause({ kind: 'after', storeCall }));
    };
  }
}

const isThenable = (value: unknown): value is PromiseLike<unknown> =>
  typeof (value as Partial<PromiseLike<unknown>> | null | undefined)?.then === 'function';

/** An object with methods, or a record that holds one, such as `{ client, id }`. */
function isHandle(value: unknown, depth = 0): value is object {
  if (typeof value !== 'object' || value === null || wrappers.has(value)) return false;
  if (isBuiltInData(value) || isThenable(value)) return false;
  if (hasMethods(Object.getPrototypeOf(value) as object | null)) return true;
  return Object.values(Object.getOwnPropertyDescriptors(value)).some(
    ({ value: part }) => typeof part === 'function' || (depth === 0 && isHandle(part, 1)),
  );
}

const builtInData = [Array, Map, Set, WeakMap, Date, RegExp, Error, ArrayBuffer, URL];

function isBuiltInData(value: object): boolean {
  return ArrayBuffer.isView(value) || builtInData.some((type) => value instanceof type);
}

const hasMethodsByPrototype = new WeakMap<object, boolean>();

/** Methods that only convert an object, such as those of a model value, do not count. */
function hasMethods(prototype: object | null): boolean {
  const parent = prototype && (Object.getPrototypeOf(prototype) as object | null);
  if (prototype === null || parent === null) return false;
  let result = hasMethodsByPrototype.get(prototype);
  if (result === undefined) {
    const isMethod = ([key, { value }]: [string, PropertyDescriptor]): boolean =>
      typeof value === 'function' && !(key in Object.prototype) && key !== 'toJSON';
    result =
      Object.entries(Object.getOwnPropertyDescriptors(prototype)).some(isMethod) ||
      hasMethods(parent);
    hasMethodsByPrototype.set(prototype, result);
  }
  return result;
}
