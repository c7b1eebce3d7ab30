/** Makes a test wait for its checks. Otherwise, a missing `await` would pass anything. */
import { onTestFailed, onTestFinished, type TestContext } from 'vitest';
import { attempt } from '../../base/errors/attempt.ts';
import { ConformanceError } from '../../base/errors/conformanceError.ts';

/** Returns false if the check cannot be scheduled. */
export function afterTestPasses(
  check: () => void | Promise<void>,
  task?: Task,
  timeoutMs?: number,
): boolean {
  // Vitest cannot tell which of several concurrent tests is the caller.
  if (task?.concurrent === true) return false;
  try {
    (task?.context.onTestFinished ?? onTestFinished)(
      ({ task: { concurrent, result } }) =>
        concurrent !== true && result?.state === 'pass' ? check() : undefined,
      timeoutMs,
    );
    return true;
  } catch {
    // Vitest accepts no such hook outside a test, or inside another one.
    return false;
  }
}

/** Does nothing outside a test, or in a concurrent one. */
export function afterTestFails(cleanUp: () => Promise<void>): void {
  // If this throws, the work ends with Vitest's worker.
  attempt(() =>
    onTestFailed(({ task }) => (task.concurrent === true ? undefined : cleanUp()), Infinity),
  );
}

type Task = TestContext['task'];

/** If the test ends first, nobody looks at the result, so the test fails unless that `passes`. */
export function requireAwait<T>(
  name: string,
  check: Promise<T>,
  passes: (result: T) => boolean = () => true,
  task?: Task,
): Promise<T> {
  let isSettled = false;
  const finish = async (): Promise<void> => {
    if (!isSettled && !passes(await check))
      throw new ConformanceError(`${name} failed after the test had ended: await it`);
  };
  // The checks have time limits of their own.
  afterTestPasses(finish, task, Infinity);
  return check.finally(() => (isSettled = true));
}
