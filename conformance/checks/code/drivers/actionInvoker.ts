/**
 * Calls the actions of a pure binding in a given state, whether or not the model enables the call.
 * A "label" is an action together with its arguments. If the binding lists "choices" for an action,
 * which stand for its nondeterminism, the action is called once with each.
 */
import type { EdgeLabel } from '../../../tla/graph/graph.ts';
import type { TlaValue } from '../../../tla/value/value.ts';
import {
  type ActionArguments,
  type Binding,
  BindingError,
  type BoundAction,
  type BoundChoices,
  type Constants,
} from '../../../project/binding/binding.ts';
import { checkedChoices, entryOf, rejectPromise } from '../../../project/binding/contract.ts';
import type { ParameterNames } from '../../../tla/spec/parameterNames.ts';
import { eventList, type HistoryEvent } from '../../../project/binding/operation.ts';
import type { BindingPhase } from '../../../base/userCode/callTimeLimit.ts';

/** Called with each state that an action can lead to. Returning true stops the iteration. */
export type ResultVisitor<S> = (result: S, choice: unknown) => boolean | void;

/** Wraps an exception from a binding, and records which of its functions threw. */
export class BindingCallError extends Error {
  readonly during: BindingPhase;
  readonly choice: unknown;

  constructor(during: BindingPhase, cause: unknown, choice?: unknown) {
    super(cause instanceof Error ? cause.message : String(cause), { cause });
    this.name = 'BindingCallError';
    this.during = during;
    this.choice = choice;
  }

  summary(kind: 'threw' | 'mutated'): string {
    const culprit = this.during === 'action' ? 'the action' : `${this.during} of the binding`;
    return `${culprit} ${kind === 'threw' ? kind : 'mutated its input state'}: ${this.message}`;
  }
}

interface Call<S> {
  readonly name: string;
  readonly action: BoundAction<S>;
  readonly args: ActionArguments;
  readonly choices: BoundChoices<S> | undefined;
}

export class ActionInvoker<S> {
  readonly #calls: Call<S>[] = [];
  readonly #labelIndexes = new Map<EdgeLabel, number>();
  /** The number of calls to the code's actions so far. */
  callCount = 0;
  readonly #binding: Binding<S>;
  readonly #model: { parameterNames: ParameterNames; constants: Constants };

  constructor(
    binding: Binding<S>,
    model: { parameterNames: ParameterNames; constants: Constants },
    labels: readonly EdgeLabel[] = [],
  ) {
    this.#binding = binding;
    this.#model = model;
    for (const label of labels) this.#addCall(label);
  }

  /** Returns the label's index, and registers the label when it is first seen. */
  labelIndexOf(label: EdgeLabel): number {
    let index = this.#labelIndexes.get(label);
    if (index === undefined) this.#labelIndexes.set(label, (index = this.#addCall(label)));
    return index;
  }

  #addCall(label: EdgeLabel): number {
    const ignored = this.#binding.ignored?.includes(label.action) === true;
    return (
      this.#calls.push({
        name: label.action,
        action: ignored ? ignoredAction : boundAction(this.#binding, label.action),
        args: namedArguments(label, this.#model.parameterNames[label.action]),
        choices: entryOf('choices', this.#binding.choices, label.action),
      }) - 1
    );
  }

  /** Visits each result of the label's action in `state`. Throws `BindingCallError` if the binding throws. */
  visitResults(state: S, label: number, visitor: ResultVisitor<S>): void {
    const call = this.#calls[label] as Call<S>;
    if (call.choices === undefined) {
      this.#invoke(state, call, undefined, visitor);
      return;
    }
    let choices: Iterable<unknown>;
    try {
      choices = call.choices(state, call.args, this.#model.constants);
      if (!Array.isArray(choices) && !(choices instanceof Set))
        choices = [...checkedChoices(call.name, choices)];
    } catch (error) {
      throw error instanceof BindingError ? error : new BindingCallError('choices', error);
    }
    for (const choice of choices) if (this.#invoke(state, call, choice, visitor)) return;
  }

  /** What clients see in a step of the label. Throws `BindingCallError` if the binding throws. */
  eventsOf(label: number, before: S, after: S, choice: unknown): readonly HistoryEvent[] {
    const { name, args } = this.#calls[label] as Call<S>;
    try {
      return eventList(this.#binding.history?.(name, args, before, after, choice));
    } catch (error) {
      throw new BindingCallError('history', error, choice);
    }
  }

  #invoke(state: S, call: Call<S>, choice: unknown, visitor: ResultVisitor<S>): boolean {
    this.callCount += 1;
    let result: S | readonly (S | undefined)[] | undefined;
    try {
      result = call.action(state, call.args, choice, this.#model.constants);
    } catch (error) {
      throw new BindingCallError('action', error, choice);
    }
    if (result === undefined) return false;
    rejectPromise(call.name, result);
    if (!Array.isArray(result)) return visitor(result as S, choice) === true;
    // An undefined element stands for an outcome that is not possible.
    return (result as readonly (S | undefined)[]).some(
      (each) => each !== undefined && visitor(each, choice) === true,
    );
  }
}

/** Runs one function of a binding, and wraps any exception in `BindingCallError`. */
export function callBinding<T>(during: BindingPhase, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw new BindingCallError(during, error);
  }
}

/** Replaces an ignored action, so that its label keeps its index but no code runs. */
const ignoredAction = (): undefined => undefined;

function boundAction<S>(binding: Binding<S>, name: string): BoundAction<S> {
  const action = entryOf('actions', binding.actions, name);
  if (action === undefined) {
    throw new BindingError('missing-action', `binding ${binding.name} lacks ${name}`, 'add it');
  }
  return action;
}

/** Returns an edge's arguments, keyed by the spec's parameter names. */
export function namedArguments(
  label: EdgeLabel,
  names: readonly string[] | undefined,
): Readonly<Record<string, TlaValue>> {
  if (names === undefined || names.length !== label.args.length) {
    throw new BindingError(
      'parameters',
      `${label.action} has ${label.args.length} arguments in the graph, and ${
        names === undefined ? 'no' : names.length
      } parameter names`,
      'list the parameters of each action in the order that the spec declares them',
    );
  }
  return Object.freeze(
    Object.fromEntries(names.map((name, i) => [name, label.args[i] as TlaValue])),
  );
}
