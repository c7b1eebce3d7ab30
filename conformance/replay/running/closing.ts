/** Calls a running binding's `close` at the end of a run. */
import { type AnyBinding, type AnyRunningBinding, isRunning } from '../../binding/loadBinding.ts';
import { UsageError } from '../../sources/usageError.ts';
import { errorOf } from '../failure.ts';
import { AnswerLimit, NoAnswer } from './answerLimit.ts';

type Bound = AnyBinding | AnyRunningBinding;

export async function closeBinding(binding: Bound): Promise<void> {
  if (!isRunning(binding) || binding.close === undefined) return;
  const limit = new AnswerLimit(binding.stepMs);
  try {
    await limit.within('stop', binding.close());
  } catch (error) {
    const what = error instanceof NoAnswer ? 'timed out' : `threw: ${errorOf(error).message}`;
    const next = 'close must release shared resources and return within stepMs.';
    throw new UsageError('close', `close of binding ${binding.name} ${what}`, next);
  } finally {
    limit.end();
  }
}

/** Runs `work`, then closes the binding. If both fail, the error of `work` is thrown. */
export async function closing<T>(binding: Bound, work: () => Promise<T>): Promise<T> {
  let result: T;
  try {
    result = await work();
  } catch (error) {
    await closeBinding(binding).catch(() => undefined);
    throw error;
  }
  await closeBinding(binding);
  return result;
}
