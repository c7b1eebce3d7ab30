/** Stops synchronous user code that never returns, and would also block every signal handler. */
import { createContext, Script, type Context } from 'node:vm';

const call = new Script('work()');
let context: Context | undefined;

/** Returns false if `work` was stopped. Each call starts a thread, so batch short tasks. */
export function finishesWithin(timeoutMs: number, work: () => void): boolean {
  context ??= createContext();
  context['work'] = work;
  try {
    call.runInContext(context, { timeout: timeoutMs, displayErrors: false });
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_SCRIPT_EXECUTION_TIMEOUT') return false;
    throw error;
  } finally {
    context['work'] = undefined;
  }
}
