/**
 * The reply of a store call that may answer through its last argument, as in
 * `store.get(key, (error, value) => …)`. Such a reply waits for the call's second pause, and a fault
 * takes its place.
 *
 * A store also takes transactions, updaters and listeners, which must run at once and must never get
 * an error. A callback is therefore a reply only if all of these are seen:
 *
 * - The code ignores the promise that the wrapper returns, so the callback is its only source of news.
 * - The method returns no promise. An updater runs before the method's work ends.
 * - The method has returned, or else it passes an error or `null`, and then a value.
 * - The store passes it an error, `null` or nothing first.
 * - It gets a value after that, or else it is called once and not by another method, as a listener is.
 */
import { realTimers } from './realTimers.ts';

/**
 * How a method has used the callbacks of calls that nothing awaited yet. `early` ones have looked
 * like replies, but came when an updater would. That and `other` exclude faults for good, unless the
 * code awaits such a call after all, which is `awaited`.
 */
export type CallbackUse = 'error-first' | 'silent' | 'early' | 'other' | 'awaited';

export const excludesFaults = (use: CallbackUse | undefined): boolean =>
  use === 'early' || use === 'other';

type Method = (...args: unknown[]) => unknown;
type Delivery = (values: unknown[]) => unknown;

/** An external store that takes longer to call a new kind of callback may have taken a listener. */
const silenceMs = 500;

let runningMethodCount = 0;

/** Returns a method of a store that lets replies know while it is on the stack. */
export function tracked(method: Method): Method {
  return (...args) => {
    runningMethodCount += 1;
    try {
      return method(...args);
    } finally {
      runningMethodCount -= 1;
    }
  };
}

/** Knows whether any code waits for it. */
export class WatchedPromise extends Promise<unknown> {
  static override readonly [Symbol.species]: PromiseConstructor = Promise;
  onAwaited: (() => void) | undefined;

  // oxlint-disable-next-line unicorn/no-thenable -- it is a promise
  override then<A = unknown, B = never>(
    onValue?: ((value: unknown) => A | PromiseLike<A>) | null,
    onError?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    this.onAwaited?.();
    return super.then(onValue, onError);
  }
}

export class CallbackReply {
  isAwaited = false;
  hasPromise = false;
  hasReturned = false;
  /** Nobody has declared that the method reaches the store, so a callback without arguments may be a listener. */
  isOfHandle = false;
  /** The arguments with which the store first called a callback. */
  values: readonly unknown[] | undefined;
  /** Called when the store first calls a callback, and says whether that is a reply. */
  onCalled: ((isReply: boolean) => void) | undefined;
  /** The replies that wait for the second pause. Undefined once that has ended. */
  #held: (() => unknown)[] | undefined = [];
  #fault: Error | undefined;
  readonly #method: string;
  readonly #callback: (...values: unknown[]) => unknown;
  readonly #uses: Map<string, CallbackUse>;

  constructor(
    method: string,
    callback: (...values: unknown[]) => unknown,
    uses: Map<string, CallbackUse>,
  ) {
    this.#method = method;
    this.#callback = callback;
    this.#uses = uses;
  }

  get isErrorFirst(): boolean {
    return !this.isAwaited && !this.hasPromise && this.#uses.get(this.#method) === 'error-first';
  }

  /** Whether a fault would reach the code. */
  get canFail(): boolean {
    if (this.isAwaited || this.isErrorFirst) return true;
    return this.hasPromise && !excludesFaults(this.#uses.get(this.#method));
  }

  /** What the store has answered, if it did so through the callback. */
  get result(): { readonly value: unknown } | { readonly error: unknown } | undefined {
    if (this.values === undefined || !this.isErrorFirst) return undefined;
    const [error, value] = this.values;
    return error ? { error } : { value };
  }

  /** Returns the promise for the code, and sets `isAwaited` within a microtask of its use. */
  watch(work: Promise<unknown>): Promise<unknown> {
    const watched = new WatchedPromise((resolve, reject) => void work.then(resolve, reject));
    watched.onAwaited = () => {
      this.isAwaited = true;
      if (this.values && excludesFaults(this.#uses.get(this.#method)))
        this.#uses.set(this.#method, 'awaited');
    };
    return watched;
  }

  /** The store calls one of the call's callbacks. Returns whether that is a reply, which `deliver` gets. */
  take(callback: unknown, values: unknown[], deliver: Delivery): boolean {
    if (this.isAwaited) return false;
    const isFirst = this.values === undefined;
    this.values ??= values;
    const isErrorFirst = callback === this.#callback && this.#startsWithError(values);
    const hasErrorAndValue = values.length > 1 && values[0] !== undefined;
    const mayBeUpdater = this.hasPromise || (!this.hasReturned && !hasErrorAndValue);
    const isByOtherMethod = this.hasReturned && runningMethodCount > 0;
    const mayBeListener = values.length < 2 && (!isFirst || isByOtherMethod);
    const use = mayBeListener ? 'other' : mayBeUpdater ? 'early' : 'error-first';
    const isReply = this.#learn(isErrorFirst ? use : undefined);
    if (isFirst) this.onCalled?.(isReply);
    // Later calls, as for each row of a query, must not overtake the first.
    if (!isReply && !this.#held?.length) return false;
    const send = (): unknown => deliver(this.#fault && isFirst ? [this.#fault] : values);
    if (this.#held === undefined) send();
    else this.#held.push(send);
    return true;
  }

  /** Gives the store time to reply. A store in memory that needs more sets a timer, which is a step. */
  async arrival(isExternal: boolean): Promise<void> {
    if (!isExternal) return new Promise((resolve) => process.nextTick(resolve));
    const use = this.#uses.get(this.#method);
    if (this.values || this.hasPromise || use === 'silent') return;
    await new Promise<void>((resolve) => {
      const giveUp = (): void => {
        if (!this.#uses.has(this.#method)) this.#uses.set(this.#method, 'silent');
        resolve();
      };
      const timer = use === 'error-first' ? undefined : realTimers.setTimeout(giveUp, silenceMs);
      this.onCalled = () => {
        realTimers.clearTimeout(timer);
        resolve();
      };
    });
  }

  /** The call has failed before it reached the store. */
  refuse(fault: Error): void {
    queueMicrotask(() => void this.#callback(fault));
  }

  /** The second pause has ended. What a callback throws is uncaught, as it is without a wrapper. */
  release(fault?: Error): void {
    this.#fault ??= fault;
    for (const send of this.#held ?? []) queueMicrotask(send);
    this.#held = undefined;
  }

  #startsWithError(values: readonly unknown[]): boolean {
    const [first] = values;
    if (first === undefined) return !this.isOfHandle || values.length > 1;
    return first === null || first instanceof Error;
  }

  /** `seen` is undefined for a callback that got a value first. Returns whether it is a reply. */
  #learn(seen: CallbackUse | undefined): boolean {
    const method = this.#method;
    const uses = this.#uses;
    const use = uses.get(method);
    if (use === 'other' || use === 'awaited') return false;
    if (use === 'early' && seen === 'error-first') return false;
    if (seen !== undefined) uses.set(method, seen);
    else if (use === 'early' || (!this.hasPromise && !this.isOfHandle)) uses.set(method, 'other');
    return seen === 'error-first';
  }
}
