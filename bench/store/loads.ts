/**
 * Generates load and measures latency. A closed-loop load keeps one operation in flight on each
 * connection. An open-loop load starts operations at Poisson arrival times and measures from the
 * scheduled time, which avoids coordinated omission.
 */
export interface LoadResult {
  readonly done: number;
  readonly failed: number;
  readonly seconds: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
  /** The latencies of all successful operations, in ascending order. */
  readonly latenciesMs: Float64Array;
}

export type RunOperation = (client: number) => Promise<unknown>;

/** Returns a seeded generator of numbers in [0, 1). */
export function seededRandom(seed: number): () => number {
  let state = seed >>> 0;
  return () => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return state / 2 ** 32;
  };
}

export const quantile = (sorted: Float64Array, fraction: number): number =>
  sorted[Math.floor(fraction * (sorted.length - 1))] ?? NaN;

class LatencyRecorder {
  readonly #latencies: number[] = [];
  readonly #startMs = performance.now();
  #failed = 0;

  async add(dueMs: number, run: Promise<unknown>): Promise<void> {
    try {
      await run;
      this.#latencies.push(performance.now() - dueMs);
    } catch {
      this.#failed += 1;
    }
  }

  /** The duration runs until now, so it includes the wait for the last responses. */
  result(): LoadResult {
    const sorted = Float64Array.from(this.#latencies).sort();
    return {
      done: sorted.length,
      failed: this.#failed,
      seconds: (performance.now() - this.#startMs) / 1_000,
      p50Ms: quantile(sorted, 0.5),
      p99Ms: quantile(sorted, 0.99),
      maxMs: quantile(sorted, 1),
      latenciesMs: sorted,
    };
  }
}

export async function closedLoad(
  connections: number,
  seconds: number,
  run: RunOperation,
): Promise<LoadResult> {
  const recorder = new LatencyRecorder();
  const endMs = performance.now() + 1_000 * seconds;
  const caller = async (client: number): Promise<void> => {
    while (performance.now() < endMs) await recorder.add(performance.now(), run(client));
  };
  await Promise.all(Array.from({ length: connections }, (_, client) => caller(client)));
  return recorder.result();
}

export async function openLoad(options: {
  readonly connections: number;
  readonly seconds: number;
  readonly perSecond: number;
  readonly random: () => number;
  readonly run: RunOperation;
}): Promise<LoadResult> {
  const recorder = new LatencyRecorder();
  const pending: Promise<void>[] = [];
  let dueMs = performance.now();
  const endMs = dueMs + 1_000 * options.seconds;
  for (let count = 0; dueMs < endMs; count += 1) {
    while (dueMs > performance.now()) await new Promise((resolve) => setTimeout(resolve, 1));
    pending.push(recorder.add(dueMs, options.run(count % options.connections)));
    dueMs += (-Math.log(1 - options.random()) * 1_000) / options.perSecond;
  }
  await Promise.all(pending);
  return recorder.result();
}
