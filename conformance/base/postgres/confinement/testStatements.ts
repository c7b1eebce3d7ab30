/**
 * Recognizes the statements of the tests that run beside a binding in a runner's thread. They keep their
 * connections.
 *
 * Invariant: A statement is judged once, by the stack on which it is given to `pg`. That must begin in a
 * test's own function, which a timer's does not, even if a test has set the timer. `pg` may send it from
 * any other stack, such as that of a test which releases a client, so pgCalls.ts carries the answer along.
 */
import { captureSite, userPlacesOf } from '../../runtime/callSites.ts';
import { currentRun } from '../../runtime/guardedRun.ts';
import { thread } from '../../runtime/storeHost.ts';

/** Defined while `pg` synchronously handles a statement that has been judged. */
let isOfTest: boolean | undefined;

export const isSendingForTest = (): boolean => isOfTest === true;

/** Call this when `pg` is given a statement. */
export function isCalledByTest(): boolean {
  if (isOfTest !== undefined) return isOfTest;
  const [run] = thread.runs;
  if (run === undefined || currentRun() !== undefined) return false;
  const { stack = '' } = captureSite(isCalledByTest);
  const outermost = userPlacesOf({ stack }).at(-1);
  return outermost !== undefined && run.isInTestFunction(outermost);
}

export function handleStatement<T>(isTests: boolean, work: () => T): T {
  const outer = isOfTest;
  isOfTest = isTests;
  try {
    return work();
  } finally {
    isOfTest = outer;
  }
}
