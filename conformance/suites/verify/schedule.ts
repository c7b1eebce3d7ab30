/**
 * Runs tasks concurrently, ordered by rank and then by decreasing priority. A task starts only
 * after its dependencies have finished.
 *
 * Invariants:
 * - Every task runs exactly once, unless the run is aborted.
 * - A failed task does not block the others, provided that `run` resolves instead of rejecting.
 */
export interface Scheduled<T> {
  readonly task: T;
  readonly id: string;
  /** Lower ranks start first, whatever their priority. Default: 0. */
  readonly rank?: number;
  /** Among tasks of the same rank, higher priorities start first. */
  readonly priority: number;
  /** The IDs of the tasks that must finish first. */
  readonly after?: string | readonly string[];
  /** Tasks that name the same resource never run at the same time. */
  readonly exclusiveResource?: string;
}

export async function schedule<T>(
  tasks: readonly Scheduled<T>[],
  concurrency: number,
  run: (task: T) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const waiting = [...tasks].sort(
    (a, b) => (a.rank ?? 0) - (b.rank ?? 0) || b.priority - a.priority,
  );
  const finished = new Set<string>();
  const scheduledIds = new Set(tasks.map(({ id }) => id));
  const running = new Set<Promise<void>>();
  const busyResources = new Set<string>();
  const takeReady = (): Scheduled<T> | undefined => {
    const index = waiting.findIndex(
      ({ after: dependencies = [], exclusiveResource }) =>
        (exclusiveResource === undefined || !busyResources.has(exclusiveResource)) &&
        [dependencies].flat().every((id) => finished.has(id) || !scheduledIds.has(id)),
    );
    return index < 0 ? undefined : waiting.splice(index, 1)[0];
  };
  for (;;) {
    while (!signal.aborted && running.size < concurrency) {
      const next = takeReady();
      if (next === undefined) break;
      if (next.exclusiveResource !== undefined) busyResources.add(next.exclusiveResource);
      const work = run(next.task).finally(() => {
        if (next.exclusiveResource !== undefined) busyResources.delete(next.exclusiveResource);
        finished.add(next.id);
        running.delete(work);
      });
      running.add(work);
    }
    if (running.size === 0) return;
    await Promise.race(running);
  }
}
