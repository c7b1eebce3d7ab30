/**
 * Evaluates in a thread, which can be stopped at any instruction, and takes the engine's half-built
 * values with it. Its successor starts at once, so that it is ready for the next expression.
 */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { ModelUndecided } from '../../../base/errors/modelUndecided.ts';
import { resolveWorkerPath } from '../../../base/installation/bundle.ts';
import type { Evaluation } from '../../../tla/expression/evaluate.ts';
import { ExpressionError } from '../../../tla/expression/expressionError.ts';
import type { Outcome } from '../../../tla/expression/limits.ts';

const sizeAdvice = 'Use smaller sets or constants.';

function startWorker(): Worker {
  const worker = new Worker(resolveWorkerPath('worker.js', import.meta.url), {
    resourceLimits: { stackSizeMb: 32 },
  });
  worker.unref();
  // `evaluate` reports the errors that occur while it waits.
  return worker.on('error', () => undefined);
}

export class EvaluationThread {
  #worker = startWorker();

  constructor(private readonly timeoutSeconds: number) {}

  /** Calls must not overlap. */
  async evaluate(evaluation: Evaluation, signal: AbortSignal): Promise<string> {
    const outcome = await this.#ask(evaluation, signal);
    if (outcome.error === undefined) return outcome.value;
    if (outcome.hasExceededLimit) throw new ModelUndecided(outcome.error, sizeAdvice);
    throw new ExpressionError(
      `cannot evaluate: ${outcome.error}`,
      'Evaluate the parts of the expression one by one to find the cause.',
    );
  }

  async #ask(evaluation: Evaluation, signal: AbortSignal): Promise<Outcome<string>> {
    const limit = new AbortController();
    const timer = setTimeout(() => limit.abort(), this.timeoutSeconds * 1_000);
    try {
      this.#worker.postMessage(evaluation);
      const reply = await once(this.#worker, 'message', {
        signal: AbortSignal.any([signal, limit.signal]),
      });
      return reply[0] as Outcome<string>;
    } catch (error) {
      void this.#worker.terminate();
      this.#worker = startWorker();
      if (limit.signal.aborted)
        throw new ModelUndecided(
          `the evaluation took more than ${this.timeoutSeconds} s`,
          `${sizeAdvice} Or raise --timeout.`,
        );
      if ((error as NodeJS.ErrnoException).code !== 'ERR_WORKER_OUT_OF_MEMORY') throw error;
      throw new ModelUndecided('the evaluation ran out of memory', sizeAdvice);
    } finally {
      clearTimeout(timer);
    }
  }

  async close(): Promise<void> {
    await this.#worker.terminate();
  }
}
