/** Code under test that must be in another file than its binding. */
export const runAtOnce = async <T>(work: () => T): Promise<T> => work();

export async function runAfterAwait<T>(work: () => T): Promise<T> {
  await Promise.resolve();
  return work();
}

export async function runAndSetTimers<T>(work: () => T): Promise<T> {
  setTimeout(() => undefined, 1_000);
  queueMicrotask(() => undefined);
  return work();
}

export function runInCallback<T>(work: () => T): Promise<T> {
  return new Promise((resolve) => queueMicrotask(() => resolve(work())));
}
