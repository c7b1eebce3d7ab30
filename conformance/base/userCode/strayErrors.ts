/**
 * Catches the errors that nothing else does: an exception of a timer, or a rejection that nothing
 * handles. A module of the user's may raise one at any time after it was loaded, and so may an idle
 * worker thread that has loaded one.
 */
import { inspect } from 'node:util';
import { ModelUndecided } from '../errors/modelUndecided.ts';
import { nextTurn } from '../runtime/realTimers.ts';
import { withoutPasswords } from '../text/withoutPasswords.ts';

export class StrayErrors {
  #first: ModelUndecided | undefined;
  readonly #listener: (thrown: unknown) => void;

  constructor(onError: (error: ModelUndecided) => void = () => undefined) {
    this.#listener = (thrown) => {
      this.#first ??= strayError(thrown);
      onError(this.#first);
    };
    process.on('uncaughtException', this.#listener).on('unhandledRejection', this.#listener);
  }

  /** Returns the first error since the last call, if there was one. */
  async take(): Promise<ModelUndecided | undefined> {
    // Node reports unhandled rejections once the microtask queue is empty.
    await nextTurn();
    const first = this.#first;
    this.#first = undefined;
    return first;
  }

  stop(): void {
    process.off('uncaughtException', this.#listener).off('unhandledRejection', this.#listener);
  }
}

function strayError(thrown: unknown): ModelUndecided {
  const text = thrown instanceof Error ? withTopFrame(thrown) : inspect(thrown);
  const error = new ModelUndecided(
    `an error was left uncaught outside any call: ${withoutPasswords(text)}`,
    'Handle it in the code, or do not start that work when the module is loaded. If the code is not yours, include the output of --debug in a bug report.',
  );
  return Object.assign(error, { cause: thrown });
}

function withTopFrame({ message, stack = '' }: Error): string {
  const [, place] = /^\s+at (?:.* \()?(.+:\d+):\d+\)?$/m.exec(stack) ?? [];
  return place === undefined ? message : `${message} (${place})`;
}
