/** Fails a test that ends before one of its checks. Otherwise, a missing `await` would pass anything. */
import { onTestFinished, type TestContext } from 'vitest';
import { ConformanceError } from '../../base/errors/conformanceError.ts';

/** Returns false if the check cannot be scheduled. */
export function afterTestPasses(check: () => void | Promise<void>, task?: Task): boolean {
  // Vitest cannot tell which of several concurrent tests is the caller.
  if (task?.concurrent === true) return false;
  try {
    (task?.context.onTestFinished ?? onTestFinished)(({ task: { concurrent, result } }) =>
      concurrent !== true && result?.state === 'pass' ? check() : undefined,
    );
    return true;
  } catch {
    // Vitest accepts no such hook outside a test, or inside another one.
    return false;
  }
}

type Task = TestContext['task'];

export function requireAwait<T>(name: string, check: Promise<T>, task?: Task): Promise<T> {
  let isSettled = false;
  afterTestPasses(() => {
    if (!isSettled) throw new ConformanceError(`the test ended before ${name} completed: await it`);
  }, task);
  return check.finally(() => (isSettled = true));
}
