/** Counts the responses that clients receive, second by second. */
import type { Clock } from '../../world/clock.ts';
import type { Call } from './endpointCalls.ts';

export interface Second {
  /** Requests with a known outcome, including failed conditions. */
  answered: number;
  errors: number;
  /** The highest latency among the requests that finished in this second. */
  slowestMs: number;
}

const reads = new Set(['GetItem', 'Query', 'TransactGetItems']);

export class Tally {
  readonly seconds: Second[] = [];
  /** Request counts by operation. */
  readonly requests: Record<string, number> = {};
  /** Error counts by error name. */
  readonly errors: Record<string, number> = {};
  readonly #clock: Clock;
  readonly #beganMs: number;
  /** The number of acknowledged writes. */
  writes = 0;
  #sinceTaken = { errors: 0, slowestMs: 0 };

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#beganMs = clock.nowMs();
  }

  /** The time since the tally was created. */
  get nowMs(): number {
    return this.#clock.nowMs() - this.#beganMs;
  }

  /** Returns the errors and the highest latency since the previous call. */
  take(): { readonly errors: number; readonly slowestMs: number } {
    const taken = this.#sinceTaken;
    this.#sinceTaken = { errors: 0, slowestMs: 0 };
    return taken;
  }

  counted(call: Call): Call {
    return async (operation, input) => {
      const sentMs = this.nowMs;
      const answer = await call(operation, input);
      const second = this.#second();
      for (const span of [second, this.#sinceTaken]) {
        span.slowestMs = Math.max(span.slowestMs, this.nowMs - sentMs);
        if (answer.is === 'unknown') span.errors += 1;
      }
      const { error = '' } = answer;
      if (answer.is === 'unknown') this.errors[error] = (this.errors[error] ?? 0) + 1;
      else second.answered += 1;
      this.requests[operation] = (this.requests[operation] ?? 0) + 1;
      if (answer.is === 'ok' && !reads.has(operation)) this.writes += 1;
      return answer;
    };
  }

  #second(): Second {
    while (this.seconds.length <= this.nowMs / 1_000)
      this.seconds.push({ answered: 0, errors: 0, slowestMs: 0 });
    return this.seconds.at(-1)!;
  }
}
