/** A matcher that answers later says nothing to a test that has ended: without `await` all would pass. */
import type { MatcherState } from 'vitest';
import { ConformanceError } from './conformanceError.ts';

function atEnd({ task }: MatcherState, check: () => void): void {
  // Of tests that run at once, vitest does not know which one expects.
  if (task === undefined || task.concurrent === true) return;
  try {
    task.context.onTestFinished(() => {
      if (task.result?.state === 'pass') check();
    });
  } catch {
    // It is asked in such a hook itself, where vitest takes no more of them.
  }
}

export function awaited<A extends unknown[], R>(
  name: string,
  matcher: (this: MatcherState, ...args: A) => Promise<R>,
): (this: MatcherState, ...args: A) => Promise<R> {
  return function (...args) {
    let isAnswered = false;
    atEnd(this, () => {
      if (!isAnswered)
        throw new ConformanceError(`the test ended before ${name} completed: await it`);
    });
    return matcher.apply(this, args).finally(() => (isAnswered = true));
  };
}
