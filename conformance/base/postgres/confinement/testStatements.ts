/**
 * Recognizes the statements of the tests that run beside a binding in a runner's thread. They keep their
 * connections, as 0.5.0 has promised. The evidence is a stack that begins in a test's own function, which
 * that of a timer never does, even if a test has set the timer.
 */
import { captureSite, userPlacesOf } from '../../runtime/callSites.ts';
import { currentRun, type GuardedRun } from '../../runtime/guardedRun.ts';
import { thread } from '../../runtime/storeHost.ts';
import type { Use } from './use.ts';

export class TestStatements {
  readonly #texts = new WeakMap<GuardedRun, Set<string>>();

  /** Call this while the statement is being sent. */
  includes({ text }: Use): boolean {
    const [run] = thread.runs;
    if (text === undefined || run === undefined || currentRun() !== undefined) return false;
    const texts = this.#texts.get(run) ?? new Set();
    const outermost = userPlacesOf(captureSite(captureSite)).at(-1);
    // A pool passes a statement on from a callback, where the stack has lost the caller.
    if (outermost === undefined) return texts.has(text);
    if (!run.isInTestFunction(outermost)) return false;
    if (text !== '') this.#texts.set(run, texts.add(text));
    return true;
  }
}
