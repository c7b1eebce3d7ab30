/** Counts the responses that clients receive, second by second. */
import type { Clock } from '../../platform/clock.ts';
import type { Call } from './endpointCalls.ts';

export interface Second {
  /** Requests with a known outcome, including failed conditions. */
  answered: number;
  errors: number;
  /** The highest latency among the requests that finished in this second. */
  slowestMs: number;
}

const readOperations = new Set(['GetItem', 'Query', 'TransactGetItems']);

export class Tally {
  readonly seconds: Second[] = [];
  /** Request counts by operation. */
  readonly requests: Record<string, number> = {};
  /** Error counts by error name. */
  readonly errors: Record<string, number> = {};
  readonly #clock: Clock;
  readonly #startedMs: number;
  /** The number of acknowledged writes. */
  writes = 0;
  #interval = { errors: 0, slowestMs: 0 };

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#startedMs = clock.nowMs();
  }

  /** The time since the tally was created. */
  get nowMs(): number {
    return this.#clock.nowMs() - this.#startedMs;
  }

  /** Returns the errors and the highest latency since the previous call. */
  takeInterval(): { readonly errors: number; readonly slowestMs: number } {
    const interval = this.#interval;
    this.#interval = { errors: 0, slowestMs: 0 };
    return interval;
  }

  instrument(call: Call): Call {
    return async (operation, input) => {
      const sentMs = this.nowMs;
      const response = await call(operation, input);
      const second = this.#currentSecond();
      for (const bucket of [second, this.#interval]) {
        bucket.slowestMs = Math.max(bucket.slowestMs, this.nowMs - sentMs);
        if (response.outcome === 'unknown') bucket.errors += 1;
      }
      const { error = '' } = response;
      if (response.outcome === 'unknown') this.errors[error] = (this.errors[error] ?? 0) + 1;
      else second.answered += 1;
      this.requests[operation] = (this.requests[operation] ?? 0) + 1;
      if (response.outcome === 'ok' && !readOperations.has(operation)) this.writes += 1;
      return response;
    };
  }

  #currentSecond(): Second {
    while (this.seconds.length <= this.nowMs / 1_000)
      this.seconds.push({ answered: 0, errors: 0, slowestMs: 0 });
    return this.seconds.at(-1)!;
  }
}
