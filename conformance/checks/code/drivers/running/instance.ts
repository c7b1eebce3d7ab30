/**
 * Manages instances of running (stateful) code under test, from the binding's `start` to its
 * `stop`. An instance's "subject" is the object that `start` returned. A "choice" is one of the
 * values that the binding lists for an action's nondeterminism.
 *
 * Invariants:
 * - Every call has a time limit.
 * - An instance that was started is stopped exactly once, even if its `start` timed out.
 */
import {
  BindingError,
  type ActionArguments,
  type CodeView,
  type ModelState,
} from '../../../../project/binding/binding.ts';
import { checkedChoices, entryOf } from '../../../../project/binding/contract.ts';
import { outcomeOf } from '../../../../project/binding/outcome.ts';
import type {
  RunningAction,
  RunningBinding,
  RunningChoices,
} from '../../../../project/binding/runningBinding.ts';
import type { EdgeLabel } from '../../../../tla/graph/graph.ts';
import { beginStart } from '../../../../base/codeCoverage/starts.ts';
import { Random } from '../../../../base/runtime/random.ts';
import { realTimers } from '../../../../base/runtime/realTimers.ts';
import type { Runtime, RuntimeOptions } from '../../../../base/runtime/runtime.ts';
import { sendGuard } from '../../../../base/userCode/sendGuard.ts';
import type { SubjectRuntime } from '../../../../base/runtime/subjectRuntime.ts';
import { attempt } from '../../../../base/errors/attempt.ts';
import type { ValueTable } from '../../../../tla/value/table.ts';
import type { TlaValue } from '../../../../tla/value/value.ts';
import {
  type BindingPhase,
  CallTimeLimit,
  type Awaitable,
  isPromise,
  NoAnswer,
  RunEnded,
} from '../../../../base/userCode/callTimeLimit.ts';
import { namedArguments, BindingCallError } from '../actionInvoker.ts';
import type { DriverOptions } from '../driver.ts';
import type { Data } from './snapshot.ts';
import { isGuardError } from '../../../../project/binding/closeBinding.ts';
import { digestOfKey } from './digest.ts';

/** An action with its arguments. */
export interface Call<S> {
  readonly label: EdgeLabel;
  readonly args: ActionArguments;
  /** Absent if the binding ignores the action. */
  readonly action?: RunningAction<S>;
  readonly choices?: RunningChoices<S>;
}

/** A call that was begun without waiting for it. */
export interface OpenCall {
  /** Absent until the call ends. A string is the name of an outcome. */
  result?: { readonly answer: boolean | string } | { readonly error: unknown } | undefined;
  /** The result was decided before the action awaited anything. */
  immediate: boolean;
  /** The action returned `undefined`. */
  isVoid?: boolean;
  /** What the action returned, and a copy of it as it was then, if results are compared. */
  value?: unknown;
  snapshot?: Data;
}

/** Identifies a choice across instances: by its value, or by position if it is not a TLA+ value. */
export function choiceKey(values: ValueTable, choice: unknown, position: number): string {
  if (choice === undefined) return '';
  return attempt(() => String(values.intern(choice as TlaValue))) ?? `#${position}`;
}

/** Like `choiceKey`, but independent of the value table, so that it can be saved. */
export function choiceText(values: ValueTable, choice: unknown, position: number): string {
  const key = choiceKey(values, choice, position);
  return key === '' || key.startsWith('#') ? key : values.format(Number(key));
}

function throwNotDeterministic(): never {
  throw new Error('the runtime needs `deterministic: true` in the binding');
}

/** The runtime that `start` receives if the binding is not deterministic. */
const noRuntime: Runtime = {
  advance: throwNotDeterministic,
  nextTimer: throwNotDeterministic,
  pause: throwNotDeterministic,
  interleave: throwNotDeterministic,
  network: throwNotDeterministic,
};

/** Loaded on first use, since most bindings do not need it. */
let runtimeModule: Promise<{ SubjectRuntime: typeof SubjectRuntime }> | undefined;

/** Starts the instances of one run, which share its time limit and its cache of calls. */
export class InstanceFactory<S> {
  readonly limit: CallTimeLimit;
  readonly #calls = new Map<EdgeLabel, Call<S>>();

  constructor(
    readonly binding: RunningBinding<S>,
    readonly options: DriverOptions,
  ) {
    this.limit = new CallTimeLimit(binding.stepMs, options.signal);
  }

  async start(initial: ModelState, seed = this.options.seed ?? 1): Promise<Instance<S>> {
    const { binding, limit } = this;
    const { constants } = this.options;
    const runtime = binding.deterministic ? await this.#createRuntime(seed) : undefined;
    if (runtime !== undefined && sendGuard?.isAfterImport) await sendGuard.settle();
    sendGuard?.begin(runtime, [this.#runtimeOptions.servers ?? []].flat());
    let startResult: Awaitable<S> | undefined;
    const endStart = beginStart();
    const recordEnd = this.options.startTimes?.begin();
    try {
      startResult =
        runtime === undefined
          ? binding.start(constants, initial, noRuntime)
          : runtime.run(() => binding.start(constants, initial, runtime.api));
      const isOpeningStore = (): boolean => runtime?.isOpeningStore === true;
      const subject = await limit.enforce('start', startResult, { isExempt: isOpeningStore });
      sendGuard?.confirmStart();
      return new Instance(this, subject, runtime);
    } catch (error) {
      runtime?.close();
      const isAbandoned = error instanceof NoAnswer || error instanceof RunEnded;
      // The instance may still come up later, and must then be stopped.
      if (isAbandoned && isPromise(startResult))
        startResult.then((subject) => binding.stop?.(subject)).then(undefined, () => undefined);
      throw toCallError('start', sendGuard?.stopped ?? error);
    } finally {
      recordEnd?.();
      endStart?.();
    }
  }

  /** Returns the call for a label. Calls are cached, so a label always yields the same object. */
  call(label: EdgeLabel): Call<S> {
    let call = this.#calls.get(label);
    if (call === undefined) this.#calls.set(label, (call = this.#bind(label)));
    return call;
  }

  #bind(label: EdgeLabel): Call<S> {
    const { binding, options } = this;
    const args = namedArguments(label, options.parameterNames[label.action]);
    if (binding.ignored?.includes(label.action) === true) return { label, args };
    const action = entryOf('actions', binding.actions, label.action);
    if (action === undefined) {
      const message = `binding ${binding.name} lacks ${label.action}`;
      throw new BindingError('missing-action', message, 'add it, or list it in `ignored`');
    }
    const choices = entryOf('choices', binding.choices, label.action);
    return { label, args, action, ...(choices !== undefined && { choices }) };
  }

  get #runtimeOptions(): RuntimeOptions {
    const { deterministic } = this.binding;
    return typeof deterministic === 'object' ? deterministic : {};
  }

  async #createRuntime(seed: number): Promise<SubjectRuntime> {
    runtimeModule ??= import('../../../../base/runtime/subjectRuntime.ts');
    return new (await runtimeModule).SubjectRuntime(
      new Random(seed, -3),
      this.#runtimeOptions,
      this.options.storeUse,
    );
  }
}

const noChoice: readonly unknown[] = [undefined];

export class Instance<S> {
  /** If set, `stop` is abandoned without an error after this much real time. */
  stopPatienceMs: number | undefined;
  /** The calls of actions so far, other than those of `begin`. */
  callCount = 0;
  /** What `choices` has returned last. */
  lastChoices: readonly unknown[] = noChoice;
  readonly #factory: InstanceFactory<S>;

  constructor(
    factory: InstanceFactory<S>,
    readonly subject: S,
    /** Present if the binding is deterministic. */
    readonly runtime: SubjectRuntime | undefined,
  ) {
    this.#factory = factory;
  }

  /** A binding without a spec need not have `observe`. */
  observe(): Awaitable<CodeView> {
    const observe = (): Awaitable<CodeView> =>
      this.#invoke('observe', () => this.#factory.binding.observe?.(this.subject));
    const { runtime } = this;
    // Let background work finish first, and attribute any error or timeout to the last action.
    return runtime === undefined ? observe() : this.settle().then(observe);
  }

  /** Equal for instances to which the binding's `key` gives the same data. */
  async key(): Promise<string> {
    const { binding } = this.#factory;
    return digestOfKey(await this.#invoke('key', () => binding.key!(this.subject)), binding.name);
  }

  /** The candidates for the action's choice, in the binding's order. */
  choices({ choices, args, label }: Call<S>): Awaitable<readonly unknown[]> {
    if (choices === undefined) return noChoice;
    const { constants } = this.#factory.options;
    const candidates = this.#invoke('choices', () => choices(this.subject, args, constants));
    const toList = (result: unknown): readonly unknown[] =>
      (this.lastChoices = [...checkedChoices(label.action, result)]);
    return isPromise(candidates) ? candidates.then(toList) : toList(candidates);
  }

  /**
   * Calls the action. Returns whether the code took the step or, if the call has several possible
   * outcomes, the name of the action that the code reports.
   */
  perform({ action, args }: Call<S>, choice: unknown): Awaitable<boolean | string> {
    if (action === undefined) return false;
    this.callCount += 1;
    const { constants } = this.#factory.options;
    const call = (): unknown => action(this.subject, args, choice, constants);
    const result = this.#invoke('action', call, choice);
    return isPromise(result) ? result.then(toStepResult) : toStepResult(result);
  }

  #noteTimers(): void {
    const { conduct } = this.#factory.options;
    if (conduct === undefined || this.runtime === undefined) return;
    const { nextDelayMs, longestFiredMs } = this.runtime.clock;
    conduct.pendingTimerMs = Math.max(conduct.pendingTimerMs, nextDelayMs);
    conduct.firedTimerMs = Math.max(conduct.firedTimerMs, longestFiredMs);
  }

  /**
   * Like `perform`, but returns at once, and sets no time limit because the caller may keep the
   * call paused. `onEnded` is called when the result is set.
   */
  begin({ action, args }: Call<S>, choice: unknown, onEnded: () => void): OpenCall {
    const { constants } = this.#factory.options;
    const open: OpenCall = { immediate: true };
    // If the action's promise is already settled, its callback runs before this marker.
    let hasMarkerRun = false;
    const end = (result: NonNullable<OpenCall['result']>): void => {
      Object.assign(open, { result, immediate: !hasMarkerRun });
      onEnded();
    };
    const answer = (value: unknown): void => {
      [open.value, open.isVoid] = [value, value === undefined];
      end({ answer: toStepResult(value) });
    };
    const fail = (error: unknown): void => end({ error: toCallError('action', error, choice) });
    const call = (): void => {
      const result = action!(this.subject, args, choice, constants);
      if (!isPromise(result)) return answer(result);
      open.immediate = false;
      result.then(answer, fail);
      queueMicrotask(() => (hasMarkerRun = true));
    };
    try {
      if (this.runtime === undefined) call();
      else this.runtime.enter(call, true);
    } catch (error) {
      fail(error);
    }
    return open;
  }

  /** Resolves when the runtime, if there is one, has nothing left to run. */
  async settle(): Promise<void> {
    await this.#withTimeLimit('action', () => this.runtime?.settle());
  }

  async stop(): Promise<void> {
    const { binding } = this.#factory;
    this.#noteTimers();
    if (this.runtime !== undefined) this.runtime.hasBegunStop = true;
    let timer: NodeJS.Timeout | undefined;
    const stop = (): unknown => {
      const stopped = binding.stop?.(this.subject);
      if (this.stopPatienceMs === undefined) return stopped;
      const abandoned = new Promise(
        (done) => (timer = realTimers.setTimeout(done, this.stopPatienceMs)),
      );
      return Promise.race([stopped, abandoned]);
    };
    try {
      if (binding.stop !== undefined) await this.#invoke('stop', stop);
    } finally {
      realTimers.clearTimeout(timer);
      this.runtime?.close();
    }
    // The code may have swallowed it, and nothing settles the runtime after the last call.
    if (isGuardError(this.runtime?.error)) throw this.runtime.error;
  }

  #invoke<T>(phase: BindingPhase, call: () => Awaitable<T>, choice?: unknown): Awaitable<T> {
    const { runtime } = this;
    return this.#withTimeLimit(
      phase,
      runtime === undefined ? call : () => runtime.run(call, phase === 'action'),
      choice,
    );
  }

  #withTimeLimit<T>(phase: BindingPhase, call: () => Awaitable<T>, choice?: unknown): Awaitable<T> {
    const toError = (error: unknown): Error => toCallError(phase, error, choice);
    try {
      return this.#factory.limit.enforce(phase, call(), { toError });
    } catch (error) {
      throw toError(error);
    }
  }
}

const toStepResult = (result: unknown): boolean | string => outcomeOf(result) ?? result !== false;

function toCallError(phase: BindingPhase, error: unknown, choice?: unknown): Error {
  if (error instanceof NoAnswer || error instanceof RunEnded || error instanceof BindingCallError)
    return error;
  return isGuardError(error) ? error : new BindingCallError(phase, error, choice);
}
