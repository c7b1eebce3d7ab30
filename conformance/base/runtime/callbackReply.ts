/**
 * The reply of a store call that may answer through its last argument, as in
 * `store.get(key, (error, value) => …)`. Such a reply waits for the call's second pause, and a fault
 * takes its place.
 *
 * A store also takes transactions, updaters and listeners, which must run at once and must never get
 * an error. A callback is therefore a reply only if both of these are seen:
 *
 * - The code ignores the promise that the wrapper returns, so the callback is its only source of news.
 * - The store passes it an error, `null` or nothing first.
 */
import { realTimers } from './realTimers.ts';

/** How a method has used the callbacks of calls that nothing awaited. `other` is final. */
export type CallbackUse = 'error-first' | 'silent' | 'other';

type Delivery = (values: unknown[]) => unknown;

/** An external store that takes longer to call a new kind of callback may have taken a listener. */
const silenceMs = 500;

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
  /** The method returns a promise, so a callback without arguments is the body of a transaction. */
  hasPromise = false;
  /** Nobody has declared that the method reaches the store, so such a callback may be a listener. */
  isOfHandle = false;
  /** The arguments with which the store first called a callback. */
  values: readonly unknown[] | undefined;
  /** Called when the store first calls a callback, and says whether that is a reply. */
  onCalled: ((isReply: boolean) => void) | undefined;
  /** The replies that wait for the second pause. Undefined once that has ended. */
  #held: (() => unknown)[] | undefined = [];
  #fault: Error | undefined;

  constructor(
    private readonly method: string,
    private readonly callback: (...values: unknown[]) => unknown,
    private readonly uses: Map<string, CallbackUse>,
  ) {}

  get isErrorFirst(): boolean {
    return !this.isAwaited && this.uses.get(this.method) === 'error-first';
  }

  /** Whether a fault would reach the code. */
  get canFail(): boolean {
    return this.isAwaited || this.hasPromise || this.isErrorFirst;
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
    watched.onAwaited = () => void (this.isAwaited = true);
    return watched;
  }

  /** The store calls one of the call's callbacks. Returns whether that is a reply, which `deliver` gets. */
  take(callback: unknown, values: unknown[], deliver: Delivery): boolean {
    if (this.isAwaited) return false;
    const isFirst = this.values === undefined;
    this.values ??= values;
    const isReply = this.#learn(callback === this.callback && this.#startsWithError(values));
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
    const use = this.uses.get(this.method);
    if (this.values || this.hasPromise || use === 'silent') return;
    await new Promise<void>((resolve) => {
      const giveUp = (): void => {
        if (!this.uses.has(this.method)) this.uses.set(this.method, 'silent');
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
    queueMicrotask(() => void this.callback(fault));
  }

  /** The second pause has ended. What a callback throws is uncaught, as it is without a wrapper. */
  release(fault?: Error): void {
    this.#fault ??= fault;
    for (const send of this.#held ?? []) queueMicrotask(send);
    this.#held = undefined;
  }

  #startsWithError(values: readonly unknown[]): boolean {
    const [first] = values;
    if (first === undefined) return (!this.hasPromise && !this.isOfHandle) || values.length > 1;
    return first === null || first instanceof Error;
  }

  #learn(isErrorFirst: boolean): boolean {
    const { method, uses } = this;
    if (uses.get(method) === 'other') return false;
    if (isErrorFirst) uses.set(method, 'error-first');
    else if (!this.hasPromise && !this.isOfHandle) uses.set(method, 'other');
    return isErrorFirst;
  }
}
