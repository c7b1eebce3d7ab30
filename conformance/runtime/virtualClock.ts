/**
 * The virtual time of one instance under test, on a fake-timers clock that is never installed
 * globally.
 */
import { AsyncResource } from 'node:async_hooks';
import FakeTimers from '@sinonjs/fake-timers';

type Handle = ReturnType<ReturnType<typeof FakeTimers.createClock>['setTimeout']>;

/** Code often treats a timestamp of 0 as absent. */
const initialUptimeMs = 1_000;

export class VirtualClock {
  private readonly clock: ReturnType<typeof FakeTimers.createClock>;
  private readonly origin: number;
  /** The callback of the timer that has just expired. */
  private expired: (() => void) | undefined;

  constructor(now: number) {
    this.clock = FakeTimers.createClock(now);
    this.origin = now - initialUptimeMs;
  }

  get now(): number {
    return this.clock.now;
  }

  get uptimeMs(): number {
    return this.clock.now - this.origin;
  }

  get hasTimers(): boolean {
    return this.clock.countTimers() > 0;
  }

  set(callback: () => void, ms: number, repeats: boolean): Handle {
    // Like a real timer, a virtual timer inherits the AsyncLocalStorage values of its creator.
    const scope = new AsyncResource('VirtualTimer');
    const expire = (): void => {
      this.expired = () => scope.runInAsyncScope(callback);
    };
    return repeats
      ? this.clock.setInterval(expire, ms >= 1 ? ms : 1)
      : this.clock.setTimeout(expire, ms);
  }

  clear(handle: unknown): void {
    this.clock.clearTimeout(handle as Handle);
  }

  /** Fires the earliest timer. Returns false if there is none. */
  fireNext(): boolean {
    this.clock.next();
    const { expired } = this;
    this.expired = undefined;
    expired?.();
    return expired !== undefined;
  }

  /** Fires the earliest timer due by `deadline`, or else moves to `deadline` and returns false. */
  fireNextBy(deadline: number): boolean {
    // Timers that are due at the same time fire in order of creation, so the marker comes last.
    const marker = this.clock.setTimeout(() => undefined, Math.max(0, deadline - this.now));
    try {
      return this.fireNext();
    } finally {
      this.clock.clearTimeout(marker);
    }
  }

  reset(): void {
    this.clock.reset();
  }
}
