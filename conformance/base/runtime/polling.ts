/**
 * Detects code that waits for time to pass without sleeping. Running code takes no virtual time, so
 * such a loop would never end. Once it is detected, each clock read or store call takes 1 ms.
 */
import { inspect } from 'node:util';
import type { StoreCall } from './controller.ts';

const clockReadsMax = 10_000;
/** Only equal calls count, so that a bulk load is not mistaken for polling. */
const equalStoreCallsMax = 300;
/** Formatting arguments is slow, so the first calls are only counted. */
const uncomparedStoreCalls = 100;
/** `start` and `observe` rarely poll, but may do much more work than an action. */
const nonActionFactor = 50;

export class PollingDetector {
  isPollingStore = false;
  #factor = nonActionFactor;
  #clockReads = 0;
  #storeCalls = 0;
  readonly #countsByStoreCall = new Map<string, number>();

  /** Call this when a function of the binding begins. */
  beginCall(isAction: boolean): void {
    this.#factor = isAction ? 1 : nonActionFactor;
    this.reset();
  }

  reset(): void {
    this.isPollingStore = false;
    this.#clockReads = 0;
    this.#storeCalls = 0;
    if (this.#countsByStoreCall.size > 0) this.#countsByStoreCall.clear();
  }

  assumeClockPolling(): void {
    this.#clockReads = Infinity;
  }

  /** Returns whether the read takes time. */
  countClockRead(): boolean {
    this.#clockReads += 1;
    return this.#clockReads > clockReadsMax * this.#factor;
  }

  /** Returns whether the call takes time. */
  countStoreCall({ method, args }: StoreCall): boolean {
    this.#storeCalls += 1;
    if (this.isPollingStore || this.#storeCalls <= uncomparedStoreCalls * this.#factor)
      return this.isPollingStore;
    const key = `${method} ${inspect(args, { depth: 4 })}`;
    const count = (this.#countsByStoreCall.get(key) ?? 0) + 1;
    this.#countsByStoreCall.set(key, count);
    this.isPollingStore = count > equalStoreCallsMax;
    return this.isPollingStore;
  }
}
