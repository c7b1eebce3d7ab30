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
import type { HandleSource, HandleUse, StoreUse } from './storeUse.ts';

type Method = (...args: unknown[]) => unknown;

/** What the wrapper needs from the runtime. */
export interface InterleaveHost {
  /** Absent where schedules are never searched. No handle is wrapped there. */
  readonly storeUse: StoreUse | undefined;
  /**
   * Whether an action has begun and the instance has not stopped. What `start` obtains may be
   * shared by all instances, and so must not be tied to the runtime of one.
   */
  readonly isServingActions: boolean;
  captureSite(callee: Method): StoreCall['site'];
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
  const target = unwrapped(store);
  const isRedis = typeof Reflect.get(target, 'sendCommand') === 'function';
  const { methods, external = false, handles = true, ordered = isRedis, ...others } = options;
  for (const name of Object.keys(others)) host.storeUse?.unknownOptions.add(name);
  const missing = methods?.find((name) => typeof Reflect.get(target, name) !== 'function');
  if (missing !== undefined)
    throw new TypeError(`interleave: \`methods\` names ${missing}, which the store does not have`);
  const storeUse = handles ? host.storeUse : undefined;
  const wrapper = new StoreWrapper(host, external, storeUse, ordered ? target : undefined);
  const proxy = new Proxy(target, {
    get: (_target, key) => {
      const member: unknown = Reflect.get(target, key);
      if (typeof key === 'symbol' || key in Object.prototype) return member;
      if (typeof member !== 'function')
        return methods === undefined && isReplaceable(target, key)
          ? wrapper.handle(member, { name: key })
          : member;
      // Private fields work only if `this` is the store itself.
      const method = member.bind(target) as Method;
      if (isRedis && methods === undefined && synchronousRedisMethod.test(key))
        return wrapper.eager({ name: key }, method);
      return methods?.includes(key) === false
        ? unlisted(host, key, method)
        : wrapper.paused({ name: key }, method);
    },
  });
  wrappers.set(proxy, undefined);
  wrappedStoreCount += 1;
  return proxy;
}

let wrappedStoreCount = 0;

const synchronousRedisMethod = /^(multi|pipeline|defineCommand|on|once|off|\w*[sS]canStream)$/;

/** Reports an asynchronous method that `methods` omits, unless it hands out a wrapped client. */
function unlisted(host: InterleaveHost, name: string, method: Method): Method {
  return new Proxy(method, {
    apply: (_method, _this, args: unknown[]) => {
      const countBefore = wrappedStoreCount;
      const result = method(...args);
      if (isThenable(result) && wrappedStoreCount === countBefore)
        host.noteUnpaused({ method: name, args, site: {} }, true);
      return result;
    },
  });
}

/** A proxy must return the value of a frozen property as it is. */
function isReplaceable(target: object, key: string): boolean {
  const property = Object.getOwnPropertyDescriptor(target, key);
  return property?.configurable !== false || property.writable !== false;
}

/** The pauses in progress in all stores of an instance. */
const pausesByHost = new WeakMap<InterleaveHost, Set<Pause>>();

class StoreWrapper {
  private readonly wrappedByHandle = new WeakMap<object, { proxy: object; use: HandleUse }>();

  constructor(
    private readonly host: InterleaveHost,
    private readonly isExternal: boolean,
    /** Absent if handles are not wrapped. */
    private readonly storeUse: StoreUse | undefined,
    private readonly connection: object | undefined,
  ) {}

  paused(source: HandleSource, method: Method): Method {
    const { host, connection } = this;
    const interleaved = async (...args: unknown[]): Promise<unknown> => {
      const site = host.captureSite(interleaved);
      const storeCall: StoreCall = {
        method: source.name,
        args,
        site,
        connection,
        target: this.targetOf(source),
      };
      this.storeUse?.noteStoreCall(source.parent);
      await this.pause({ kind: 'before', storeCall });
      try {
        const value = await host.callStore(method, args.map(unwrapped), this.isExternal);
        storeCall.result = { value };
        return this.result(value, source);
      } catch (error) {
        storeCall.result = { error };
        throw error;
      } finally {
        await this.pause({ kind: 'after', storeCall });
      }
    };
    wrappers.set(interleaved, undefined);
    return interleaved;
  }

  private targetOf({ parent }: HandleSource): NonNullable<StoreCall['target']> {
    return parent !== undefined ? 'handle' : this.isExternal ? 'external' : 'memory';
  }

  /** Returns the host's own promise, since a derived one would resume the code a microtask later. */
  private pause(pause: Pause): Promise<void> {
    const { host } = this;
    const paused = host.pause(pause);
    if (host.storeUse?.hasConcurrentCalls !== false) return paused;
    const pauses = pausesByHost.get(host) ?? new Set();
    pausesByHost.set(host, pauses.add(pause));
    host.storeUse.hasConcurrentCalls = pauses.size > 1;
    const onResumed = (): void => void pauses.delete(pause);
    paused.then(onResumed, onResumed);
    return paused;
  }

  /** Returns a wrapper if the value may lead to the store, and otherwise the value. */
  handle(value: unknown, source: HandleSource): unknown {
    const { storeUse } = this;
    if (storeUse === undefined || !isHandle(value)) return value;
    if (storeUse.unwrappedSources.has(source.name)) return value;
    let wrapped = this.wrappedByHandle.get(value);
    if (wrapped === undefined) {
      const facade: object = Object.isFrozen(value)
        ? Object.assign(Object.create(Object.getPrototypeOf(value) as object) as object, value)
        : value;
      const use: HandleUse = { sources: new Map(), leadsToStore: false };
      const proxy = new Proxy(facade, {
        get: (_facade, key) => this.member(value, facade, key, use),
        set: (_facade, key, member) => Reflect.set(value, key, member),
      });
      this.wrappedByHandle.set(value, (wrapped = { proxy, use }));
      wrappers.set(proxy, value);
    }
    storeUse.noteWrapped(wrapped.use, source);
    return wrapped.proxy;
  }

  private result(value: unknown, source: HandleSource): unknown {
    return this.host.isServingActions ? this.handle(value, source) : value;
  }

  private member(handle: object, facade: object, key: string | symbol, parent: HandleUse): unknown {
    const member: unknown = Reflect.get(handle, key);
    if (typeof key === 'symbol') return typeof member === 'function' ? member.bind(handle) : member;
    if (key === 'constructor' || !isReplaceable(facade, key)) return member;
    const source = { name: key, parent };
    if (typeof member !== 'function') return this.handle(member, source);
    if (wrappers.has(member) || key in Object.prototype) return member;
    const method = member.bind(handle) as Method;
    if (!this.host.isServingActions) return method;
    const isAsync = isAsyncFunction(member) && !isGeneratorFunction(member);
    // A class, or a function with methods of its own, must keep its other uses.
    const call = isAsync ? this.paused(source, method) : this.eager(source, method);
    return isAsync ? call : new Proxy(member, { apply: (_f, _this, args) => call(...args) });
  }

  eager(source: HandleSource, method: Method): Method {
    const { host, isExternal, connection } = this;
    return (...args) => {
      const run = (): unknown => method(...args.map(unwrapped));
      const value = isExternal ? host.runOutside(run) : run();
      if (!isThenable(value)) return this.handle(value, source);
      const storeCall: StoreCall = {
        method: source.name,
        args,
        site: {},
        connection,
        target: this.targetOf(source),
      };
      this.storeUse?.noteStoreCall(source.parent);
      // A query builder has more than `then`, and must not be started before the code awaits it.
      const isLazy = Object.getPrototypeOf(value) !== Promise.prototype;
      host.noteUnpaused(storeCall, isLazy);
      if (isLazy) return value;
      return host
        .callStore(() => value, [], isExternal)
        .then(
          (result) => this.result((storeCall.result = { value: result }).value, source),
          (error: unknown) => Promise.reject((storeCall.result = { error }).error),
        )
        .finally(() => this.pause({ kind: 'after', storeCall }));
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
