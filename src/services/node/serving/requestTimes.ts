/**
 * Counts a node's client requests by operation and outcome, and measures their latency, for
 * Prometheus.
 *
 * Invariant: recording a request is very cheap, because every request passes through here.
 */
import { statuses } from '../../requests/requestCodec.ts';
import type { Response } from '../../requests/requestCodec.ts';

/** The metric label of each operation, which is the name of the client's method. */
const calls = {
  put: 'put',
  cas: 'putIf',
  get: 'get',
  eventualGet: 'eventualGet',
  change: 'change',
  item: 'item',
  range: 'range',
} as const;
export type CallKind = keyof typeof calls;
const kinds = Object.keys(calls) as readonly CallKind[];

export const isCall = (kind: string): kind is CallKind => Object.hasOwn(calls, kind);

/** The upper bounds of the histogram's buckets. */
const boundsMs = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, Infinity];

interface Times {
  readonly answers: number[];
  readonly within: number[];
  sumMs: number;
}

export class RequestTimes {
  readonly #of: Readonly<Record<CallKind, Times>>;

  constructor() {
    const times = (): Times => {
      return { answers: statuses.map(() => 0), within: boundsMs.map(() => 0), sumMs: 0 };
    };
    this.#of = {
      put: times(),
      cas: times(),
      get: times(),
      eventualGet: times(),
      change: times(),
      item: times(),
      range: times(),
    };
  }

  note(kind: CallKind, status: Response['status'], tookMs: number): void {
    const times = this.#of[kind];
    times.answers[statuses.indexOf(status)]! += 1;
    let bound = 0;
    while (tookMs > boundsMs[bound]!) bound += 1;
    times.within[bound]! += 1;
    times.sumMs += tookMs;
  }

  /** The metrics in the Prometheus text format. Outcomes that never occurred are omitted. */
  get text(): string {
    const total = 'triad_requests_total';
    const seconds = 'triad_request_seconds';
    return [
      `# HELP ${total} Client requests, by operation and outcome`,
      `# TYPE ${total} counter`,
      ...kinds.flatMap((kind) => this.#answersOf(total, kind)),
      `# HELP ${seconds} Request latency on this node, in seconds`,
      `# TYPE ${seconds} histogram`,
      ...kinds.flatMap((kind) => this.#secondsOf(seconds, kind)),
      '',
    ].join('\n');
  }

  #answersOf(name: string, kind: CallKind): string[] {
    return this.#of[kind].answers.flatMap((count, i) =>
      count > 0 ? [`${name}{op="${calls[kind]}",status="${statuses[i]}"} ${count}`] : [],
    );
  }

  #secondsOf(name: string, kind: CallKind): string[] {
    const { within, sumMs } = this.#of[kind];
    const op = `op="${calls[kind]}"`;
    let count = 0;
    const buckets = within.map((more, i) => {
      count += more;
      const bound = boundsMs[i] === Infinity ? '+Inf' : boundsMs[i]! / 1_000;
      return `${name}_bucket{${op},le="${bound}"} ${count}`;
    });
    return [...buckets, `${name}_sum{${op}} ${sumMs / 1_000}`, `${name}_count{${op}} ${count}`];
  }
}
