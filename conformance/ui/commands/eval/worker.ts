/** The thread of evaluationThread.ts. */
import { parentPort } from 'node:worker_threads';
import { LimitReached, withinLazyBudget } from '../../../tla/engine/entry/values.ts';
import { evaluate, type Evaluation } from '../../../tla/expression/evaluate.ts';
import { evaluationError, evaluationLimits, type Outcome } from '../../../tla/expression/limits.ts';

function outcomeOf(evaluation: Evaluation): Outcome<string> {
  try {
    // The parent enforces the time limit.
    const limits = { ...evaluationLimits, timeoutMs: Infinity };
    return { value: withinLazyBudget(limits, () => evaluate(evaluation)) };
  } catch (error) {
    if (!(error instanceof LimitReached)) return { error: evaluationError(error) };
    const tooLarge = `the evaluation needs more than ${evaluationLimits.memoryMb} MB of memory`;
    return { error: error.limit === 'memory' ? tooLarge : error.message, hasExceededLimit: true };
  }
}

parentPort!.on('message', (evaluation: Evaluation) =>
  parentPort!.postMessage(outcomeOf(evaluation)),
);
