/**
 * Replaces the global sources of time and randomness, so that code under test runs
 * deterministically. Each call is routed to the runtime (`Environment`) of the instance that is
 * executing, which is found through AsyncLocalStorage. All other callers, including the toolkit's
 * own timeouts, get the original functions.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers';
import timerPromises from 'node:timers/promises';
import { promisify } from 'node:util';
import { globalTemporal, temporalReadings } from './temporal.ts';

/** The operations that the replaced globals need from an instance's runtime. */
export interface Environment {
  readonly now: number;
  readonly uptimeMs: number;
  /** `origin` is the callback that the code gave, if `callback` only wraps it. */
  setTimer(callback: () => void, ms: number, repeats: boolean, origin?: Callable): unknown;
  clearTimer(handle: unknown): void;
  setImmediate(callback: () => void): unknown;
  clearImmediate(handle: unknown): void;
  /** Returns a number in [0, 1). */
  random(): number;
  /** The results of `randomUUID`. */
  readonly generatedIds: Set<string>;
}

export const currentEnvironment = new AsyncLocalStorage<Environment | undefined>();

type Callable = (...args: unknown[]) => unknown;
type Replacement = (environment: Environment, args: unknown[], original: Callable) => unknown;

const installedWrappers = new WeakSet<object>();
/** The runtime that owns each timer, because a timer may be cleared from outside its instance. */
const timerOwners = new WeakMap<object, Environment>();
/** The fake-timers library numbers its timers from here, far above the IDs of real timers. */
const firstVirtualId = 1e12;

/**
 * Idempotent. Call it again for each instance, since a test framework may have restored a global.
 */
export function installGlobals(): void {
  const changed = [...routeTimers(), ...routeClocks(), ...routeRandomness()];
  if (changed.includes(true)) syncBuiltinESMExports();
}

/** Wraps `holder[name]`, unless it is already wrapped. Returns whether it changed anything. */
function replace(holder: object, name: string, wrap: (original: Callable) => Callable): boolean {
  const original = Reflect.get(holder, name) as Callable;
  if (installedWrappers.has(original)) return false;
  const value = wrap(original);
  installedWrappers.add(value);
  return Reflect.set(holder, name, value);
}

/**
 * Makes `holder[name]` call `replacement` inside an instance under test, and the original
 * elsewhere.
 */
function route(holder: object, name: string, replacement: Replacement): boolean {
  return replace(holder, name, (original) => {
    function routed(this: unknown, ...args: unknown[]): unknown {
      const environment = currentEnvironment.getStore();
      if (environment === undefined) return original.apply(this, args);
      return replacement(environment, args, original.bind(this));
    }
    Object.assign(routed, original);
    if (promisify.custom in original) {
      const value = (...args: unknown[]): unknown =>
        (Reflect.get(timerPromises, name) as Callable)(...args);
      Object.defineProperty(routed, promisify.custom, { value });
    }
    return routed;
  });
}

function routeTimers(): boolean[] {
  const changed = [globalThis, timers].flatMap((holder) => [
    route(holder, 'setTimeout', startTimer(false)),
    route(holder, 'setInterval', startTimer(true)),
    replace(holder, 'clearTimeout', clearTimer),
    replace(holder, 'clearInterval', clearTimer),
    route(holder, 'setImmediate', (environment, [callback, ...args], original) =>
      typeof callback === 'function'
        ? environment.setImmediate(() => (callback as Callable)(...args))
        : original(callback),
    ),
    route(holder, 'clearImmediate', (environment, [handle]) => environment.clearImmediate(handle)),
  ]);
  return [
    ...changed,
    route(timerPromises, 'setTimeout', (environment, [ms, value, options]) =>
      sleep(environment, Number(ms), options as SleepOptions).then(() => value),
    ),
    route(timerPromises, 'setInterval', (environment, [ms, value, options]) =>
      ticks(environment, Number(ms), value, options as SleepOptions),
    ),
    route(timerPromises, 'setImmediate', (environment, [value, options]) =>
      immediate(environment, options as SleepOptions).then(() => value),
    ),
    route(timerPromises.scheduler, 'wait', (environment, [ms, options]) =>
      sleep(environment, Number(ms), options as SleepOptions),
    ),
    route(timerPromises.scheduler, 'yield', (environment) => immediate(environment, undefined)),
    route(AbortSignal, 'timeout', (environment, [ms]) => {
      const controller = new AbortController();
      const reason = new DOMException('The operation was aborted due to timeout', 'TimeoutError');
      environment.setTimer(() => controller.abort(reason), Number(ms), false);
      return controller.signal;
    }),
  ];
}

function startTimer(repeats: boolean): Replacement {
  return (environment, [callback, ms, ...args], original) => {
    // The original throws the appropriate error.
    if (typeof callback !== 'function') return original(callback);
    const fire = (): unknown => (callback as Callable).apply(handle, args);
    const handle = environment.setTimer(fire, Number(ms), repeats, callback as Callable) as object;
    timerOwners.set(handle, environment);
    return handle;
  };
}

function clearTimer(original: Callable): Callable {
  return (handle) => {
    const isVirtualId = typeof handle !== 'object' && Number(handle) >= firstVirtualId;
    const owner = isVirtualId ? currentEnvironment.getStore() : timerOwners.get(handle as object);
    return owner === undefined ? original(handle) : owner.clearTimer(handle);
  };
}

type SleepOptions = { readonly signal?: AbortSignal } | undefined;

function sleep(environment: Environment, ms: number, options: SleepOptions): Promise<void> {
  return abortable(options, (wake) => {
    const handle = environment.setTimer(wake, ms, false);
    return () => environment.clearTimer(handle);
  });
}

function immediate(environment: Environment, options: SleepOptions): Promise<void> {
  return abortable(options, (wake) => {
    const handle = environment.setImmediate(wake);
    return () => environment.clearImmediate(handle);
  });
}

/** As in Node, the interval keeps running while the consumer is busy, and its ticks are queued. */
async function* ticks(
  environment: Environment,
  ms: number,
  value: unknown,
  options: SleepOptions,
): AsyncGenerator {
  let queued = 0;
  let onTick: (() => void) | undefined;
  const tick = (): void => {
    if (options?.signal?.aborted === true) return;
    queued += 1;
    onTick?.();
  };
  const awaitTick = (wake: () => void): (() => void) => {
    onTick = wake;
    return () => (onTick = undefined);
  };
  const handle = environment.setTimer(tick, ms, true);
  try {
    for (;;) {
      if (queued === 0) await abortable(options, awaitTick);
      queued -= 1;
      yield value;
    }
  } finally {
    environment.clearTimer(handle);
  }
}

/** `begin` starts the wait, and returns a function that cancels it. */
function abortable(options: SleepOptions, begin: (wake: () => void) => () => void): Promise<void> {
  const signal = options?.signal;
  return new Promise((resolve, reject) => {
    const abort = (): void => {
      cancel();
      const error = new Error('The operation was aborted', { cause: signal?.reason });
      reject(Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' }));
    };
    const cancel = begin(() => {
      signal?.removeEventListener('abort', abort);
      resolve();
    });
    if (signal?.aborted === true) abort();
    else signal?.addEventListener('abort', abort, { once: true });
  });
}

function routeClocks(): boolean[] {
  return [
    route(Date, 'now', ({ now }) => now),
    replace(globalThis, 'Date', virtualDate),
    route(performance, 'now', ({ uptimeMs }) => uptimeMs),
    route(process, 'uptime', ({ uptimeMs }) => uptimeMs / 1e3),
    route(process, 'hrtime', ({ uptimeMs }, [since]) => {
      const [seconds = 0, nanos = 0] = (since ?? []) as number[];
      const elapsed = uptimeMs * 1e6 - seconds * 1e9 - nanos;
      return [Math.floor(elapsed / 1e9), elapsed % 1e9];
    }),
    route(process.hrtime, 'bigint', ({ uptimeMs }) => BigInt(uptimeMs) * 1_000_000n),
    ...routeTemporal(),
  ];
}

function routeTemporal(): boolean[] {
  const temporal = globalTemporal();
  if (temporal?.Now === undefined) return [];
  return Object.entries(temporalReadings)
    .filter(([name]) => name in temporal.Now)
    .map(([name, read]) =>
      route(temporal.Now, name, ({ now }, [timeZone]) => read(temporal, now, timeZone)),
    );
}

/** A proxy keeps the prototype, so `instanceof Date` holds for dates created earlier. */
function virtualDate(original: Callable): Callable {
  const proxy = new Proxy(original, {
    construct: (target, args, newTarget) => {
      const now = args.length === 0 ? currentEnvironment.getStore()?.now : undefined;
      return Reflect.construct(target, now === undefined ? args : [now], newTarget) as object;
    },
    apply: () => new Date().toString(),
  });
  Reflect.set(original.prototype as object, 'constructor', proxy);
  return proxy;
}

function routeRandomness(): boolean[] {
  return [
    route(Math, 'random', (environment) => environment.random()),
    route(crypto, 'randomUUID', randomUuid),
    route(crypto.webcrypto, 'randomUUID', randomUuid),
    'randomUUIDv7' in crypto && route(crypto, 'randomUUIDv7', timedUuid),
    route(crypto.webcrypto, 'getRandomValues', (environment, args, original) =>
      fillWithRandomBytes(environment, original(...args) as ArrayBufferView),
    ),
    route(crypto, 'randomBytes', (environment, [size, callback], original) => {
      const bytes = fillWithRandomBytes(environment, original(size) as Buffer);
      if (typeof callback !== 'function') return bytes;
      environment.setImmediate(() => (callback as Callable)(null, bytes));
      return undefined;
    }),
  ];
}

function fillWithRandomBytes<T extends ArrayBufferView>(environment: Environment, view: T): T {
  const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength);
  for (let i = 0; i < bytes.length; i += 1) bytes[i] = environment.random() * 256;
  return view;
}

const randomUuid = (environment: Environment): string => uuid(environment, 'xxxxxxxx-xxxx-4');

function timedUuid(environment: Environment): string {
  const time = Math.floor(environment.now).toString(16).padStart(12, '0');
  return uuid(environment, `${time.slice(0, 8)}-${time.slice(8)}-7`);
}

/** `start` ends with the version. Each `x` in it is random. */
function uuid(environment: Environment, start: string): string {
  const id = `${start}xxx-yxxx-xxxxxxxxxxxx`.replaceAll(/[xy]/g, (kind) => {
    const digit = Math.floor(environment.random() * 16);
    return (kind === 'x' ? digit : 8 + (digit % 4)).toString(16);
  });
  environment.generatedIds.add(id);
  return id;
}
