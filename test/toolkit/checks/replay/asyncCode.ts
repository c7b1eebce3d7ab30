/** Code under test that must be in another file than its binding. */
export const runAtOnce = async <T>(work: () => T): Promise<T> => work();

export async function runAfterAwait<T>(work: () => T): Promise<T> {
  await Promise.resolve();
  return work();
}
