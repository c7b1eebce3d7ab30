/**
 * One subject from its start to its stop. What must hold: one call at a time, each within the limit;
 * a subject that was started is stopped once, also one whose start answered too late.
 */
import type { CodeView, Constants, ModelState } from '../../binding/binding.ts';
import { outcomeOf } from '../../binding/outcome.ts';
import { type During, Thrown } from '../actionInvoker.ts';
import type { RunningBinding } from '../../binding/runningBinding.ts';
import { type AnswerLimit, type Awaitable, isPromise, NoAnswer, RunEnded } from './answerLimit.ts';
import type { Call } from './calls.ts';
import { noRuntime, runtimeFor, type SubjectRuntime } from './runtimeFor.ts';

export interface InstanceConfig<S> {
  readonly binding: RunningBinding<S>;
  readonly constants: Constants;
  readonly limit: AnswerLimit;
  /** Seeds the runtime of a deterministic binding. */
  readonly seed?: number | undefined;
}

const noChoice: readonly unknown[] = [undefined];

export class LiveSubject<S> {
  private readonly instances: InstanceConfig<S>;
  readonly subject: S;
  /** Present if the binding is deterministic. */
  readonly runtime: SubjectRuntime | undefined;

  private constructor(
    instances: InstanceConfig<S>,
    subject: S,
    runtime: SubjectRuntime | undefined,
  ) {
    this.runtime = runtime;
    this.instances = instances;
    this.subject = subject;
  }

  static async start<S>(
    instances: InstanceConfig<S>,
    initial: ModelState,
    seed = instances.seed,
  ): Promise<LiveSubject<S>> {
    const { binding, constants, limit } = instances;
    const runtime = binding.deterministic ? await runtimeFor(binding, seed) : undefined;
    let starting: Awaitable<S> | undefined;
    try {
      starting =
        runtime === undefined
          ? binding.start(constants, initial, noRuntime)
          : runtime.run(() => binding.start(constants, initial, runtime.api));
      return new LiveSubject(instances, await limit.within('start', starting), runtime);
    } catch (error) {
      runtime?.close();
      const late = error instanceof NoAnswer || error instanceof RunEnded;
      if (late && isPromise(starting)) stopWhenStarted(instances, starting);
      throw asThrown('start', error);
    }
  }

  observe(): Awaitable<CodeView> {
    const observe = (): Awaitable<CodeView> =>
      this.ask('observe', () => this.instances.binding.observe(this.subject));
    const { runtime } = this;
    // Work that the last action left behind still belongs to that action.
    return runtime === undefined
      ? observe()
      : Promise.resolve(this.limited('action', () => runtime.settle())).then(observe);
  }

  /** What the action quantifies over the state, in the binding's order. */
  choices(call: Call<S>): Awaitable<readonly unknown[]> {
    const { choices } = call;
    if (choices === undefined) return noChoice;
    const given = this.ask('choices', () =>
      choices(this.subject, call.args, this.instances.constants),
    );
    return isPromise(given) ? given.then((each) => [...each]) : [...given];
  }

  /** Whether the step was taken, or which other one; false where the subject refuses it. */
  perform(call: Call<S>, choice: unknown): Awaitable<boolean | string> {
    const { action } = call;
    if (action === undefined) return false;
    const answer = this.ask<unknown>(
      'action',
      () => action(this.subject, call.args, choice, this.instances.constants),
      choice,
    );
    return isPromise(answer) ? answer.then(told) : told(answer);
  }

  async stop(): Promise<void> {
    const { binding } = this.instances;
    try {
      if (binding.stop !== undefined) await this.ask('stop', () => binding.stop?.(this.subject));
    } finally {
      this.runtime?.close();
    }
  }

  private ask<T>(during: During, call: () => Awaitable<T>, choice?: unknown): Awaitable<T> {
    const { runtime } = this;
    return this.limited(during, runtime === undefined ? call : () => runtime.run(call), choice);
  }

  private limited<T>(during: During, call: () => Awaitable<T>, choice?: unknown): Awaitable<T> {
    let answer: Awaitable<T>;
    try {
      answer = this.instances.limit.within(during, call());
    } catch (error) {
      throw asThrown(during, error, choice);
    }
    if (!isPromise(answer)) return answer;
    return answer.then(undefined, (error: unknown) => {
      throw asThrown(during, error, choice);
    });
  }
}

const told = (answer: unknown): boolean | string => outcomeOf(answer) ?? answer !== false;

function asThrown(during: During, error: unknown, choice?: unknown): Error {
  if (error instanceof NoAnswer || error instanceof RunEnded || error instanceof Thrown)
    return error;
  return new Thrown(during, error, choice);
}

/** Nobody waits for it any more; it must not run on. */
function stopWhenStarted<S>({ binding }: InstanceConfig<S>, starting: PromiseLike<S>): void {
  const stopping = async (): Promise<void> => {
    await binding.stop?.(await starting);
  };
  stopping().catch(() => undefined);
}
