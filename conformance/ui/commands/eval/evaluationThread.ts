/**
 * Evaluates in a thread, which can be stopped at any instruction, and takes the engine's half-built
 * values with it. Its successor starts at once, so that it is ready for the next expression.
 */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { ModelUndecided } from '../../../base/errors/modelUndecided.ts';
import { resolveWorkerPath } from '../../../base/installation/bundle.ts';
import { ExpressionError } from '../../../tla/expression/expressionError.ts';
import type { Reply, Request } from './worker.ts';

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
  readonly #timeoutSeconds: number;
  readonly #onNote: ((text: string) => void) | undefined;

  /** `onNote` receives what the user must know to trust a value. */
  constructor(timeoutSeconds: number, onNote?: (text: string) => void) {
    this.#timeoutSeconds = timeoutSeconds;
    this.#onNote = onNote;
  }

  /** Calls must not overlap. */
  async evaluate(request: Request, signal: AbortSignal): Promise<string> {
    const outcome = await this.#ask(request, signal);
    if (outcome.note !== undefined) this.#onNote?.(outcome.note);
    if (outcome.error === undefined) return outcome.value;
    if (outcome.hasExceededLimit) throw new ModelUndecided(outcome.error, sizeAdvice);
    throw new ExpressionError(
      `cannot evaluate: ${outcome.error}`,
      outcome.next ?? 'Evaluate the parts of the expression one by one to find the cause.',
    );
  }

  async #ask(request: Request, signal: AbortSignal): Promise<Reply> {
    const limit = new AbortController();
    const timer = setTimeout(() => limit.abort(), this.#timeoutSeconds * 1_000);
    try {
      this.#worker.postMessage(request);
      const reply = await once(this.#worker, 'message', {
        signal: AbortSignal.any([signal, limit.signal]),
      });
      return reply[0] as Reply;
    } catch (error) {
      void this.#worker.terminate();
      this.#worker = startWorker();
      if (limit.signal.aborted)
        throw new ModelUndecided(
          `the evaluation took more than ${this.#timeoutSeconds} s`,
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
