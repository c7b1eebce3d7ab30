/**
 * The virtual time of one instance under test, on a fake-timers clock that is never installed
 * globally. As in Node, a delay is truncated to whole milliseconds, and is 1 ms if it is shorter,
 * too long or not a number.
 */
import { AsyncResource } from 'node:async_hooks';
import FakeTimers from '@sinonjs/fake-timers';
import type { PendingTimer } from './droppedTimers.ts';

type Clock = ReturnType<typeof FakeTimers.createClock>;
type Handle = ReturnType<Clock['setTimeout']> & { refresh(): Handle };
/** Called by fake-timers when a timer expires. */
type Expiry = (() => void) & PendingTimer & { readonly owner: unknown };

export interface NextTimer {
  readonly dueMs: number;
  readonly owner: unknown;
}

/** Code often treats a timestamp of 0 as absent. */
const initialUptimeMs = 1_000;
const delayMsMax = 2 ** 31 - 1;

export class VirtualClock {
  /** The longest delay of a timer that has fired. */
  longestFiredMs = 0;
  readonly #clock: Clock;
  readonly #origin: number;
  /** The pending timeouts for which less than 1 ms was requested, by ID, oldest first. */
  readonly #shortTimers = new Map<number, Expiry>();
  /** The callback of the timer that has just expired. It runs after fake-timers has returned. */
  #expiredCallback: (() => void) | undefined;
  /** The time at which the latest batch of timers began to fire. */
  #batchMs = -Infinity;
  /** A cleared timer cannot be refreshed, unlike one that has expired. */
  readonly #clearedIds = new Set<number>();

  constructor(now: number) {
    this.#clock = FakeTimers.createClock(now);
    this.#origin = now - initialUptimeMs;
  }

  get now(): number {
    return this.#clock.now;
  }

  get uptimeMs(): number {
    return this.#clock.now - this.#origin;
  }

  get next(): NextTimer | undefined {
    const timer = this.#clock.timerHeap?.peek();
    return timer && { dueMs: timer.callAt!, owner: (timer.func as Expiry).owner };
  }

  /** The delay with which the earliest timer was set, or 0 if there is none. */
  get nextDelayMs(): number {
    return (this.#clock.timerHeap?.peek()?.func as Expiry | undefined)?.delayMs ?? 0;
  }

  get pending(): PendingTimer[] {
    return Array.from(this.#clock.timers?.values() ?? [], ({ func }) => func as Expiry);
  }

  /** Whether `owner` has set a timer that is still pending. */
  hasTimerOf(owner: unknown): boolean {
    return this.pending.some((timer) => (timer as Expiry).owner === owner);
  }

  /** Node fires all the timers that are due together before it runs any immediate. */
  get isFiringBatch(): boolean {
    return (this.next?.dueMs ?? Infinity) <= this.#batchMs;
  }

  set(callback: () => void, ms: number, repeats: boolean, owner?: unknown, source = ''): Handle {
    // Like a real timer, a virtual timer inherits the AsyncLocalStorage values of its creator.
    const scope = new AsyncResource('VirtualTimer');
    const delayMs = ms >= 1 && ms <= delayMsMax ? Math.trunc(ms) : 1;
    const expire = (): void => {
      this.longestFiredMs = Math.max(this.longestFiredMs, delayMs);
      this.#shortTimers.delete(Number(handle));
      const dueMs = this.now;
      this.#expiredCallback = () => {
        // An overdue interval does not make up for the periods that it missed.
        if (repeats && this.now > dueMs) handle.refresh();
        scope.runInAsyncScope(callback);
      };
    };
    const expiry = Object.assign(expire, { owner, delayMs, callback, repeats, source });
    const handle = this.#clock[repeats ? 'setInterval' : 'setTimeout'](expiry, delayMs) as Handle;
    const id = Number(handle);
    const isShort = !repeats && !(ms >= 1);
    if (isShort) this.#shortTimers.set(id, expiry);
    const restart = handle.refresh.bind(handle);
    const refresh = (): Handle => {
      if (this.#clearedIds.has(id)) return handle;
      this.#shortTimers.delete(id);
      if (isShort) this.#shortTimers.set(id, expiry);
      return restart();
    };
    const close = (): Handle => {
      this.clear(handle);
      return handle;
    };
    return Object.assign(handle, { refresh, close, [Symbol.dispose]: close });
  }

  clear(handle: unknown): void {
    this.#clearedIds.add(Number(handle));
    this.#remove(Number(handle));
  }

  /** Fires the earliest timer. Returns false if there is none. */
  fireNext(): boolean {
    const { now, isFiringBatch } = this;
    this.#clock.next();
    // The timer is overdue if `skipTo` has passed it.
    this.#clock.now = Math.max(now, this.now);
    if (!isFiringBatch) this.#batchMs = this.now;
    return this.#runExpired();
  }

  /** Fires the oldest timeout of less than 1 ms without moving the clock, if there is one. */
  fireShortTimer(): boolean {
    const [oldest] = this.#shortTimers;
    if (oldest === undefined) return false;
    const [id, expire] = oldest;
    this.#remove(id);
    expire();
    return this.#runExpired();
  }

  /** Moves the clock forward to `ms` without firing timers, as time passes while code runs. */
  skipTo(ms: number): void {
    this.#clock.now = Math.max(this.now, ms);
  }

  reset(): void {
    this.#shortTimers.clear();
    this.#clock.reset();
  }

  #remove(id: number): void {
    this.#shortTimers.delete(id);
    this.#clock.clearTimeout(id);
  }

  #runExpired(): boolean {
    const expiredCallback = this.#expiredCallback;
    this.#expiredCallback = undefined;
    expiredCallback?.();
    return expiredCallback !== undefined;
  }
}
