// Converts between the engine's values and the text that the page shows.

import {
  Atom,
  Fcn,
  fromTla,
  isRecord,
  SetValue,
  tuple,
  ValueIds,
  type Value,
} from '../../../tla/engine/entry/values.ts';
import type { StepView } from '../../../report/views/reportPage.ts';
import {
  inferProcessIdKind,
  toStepView,
  ValueTextParser,
  type ProcessIdKind,
} from '../../../report/views/stepView.ts';
import { isMessage } from '../../../tla/value/message.ts';
import { partDifferences, rowDifferences } from '../../../tla/value/rowDifference.ts';
import type { StateText, Successor } from '../api.ts';
import {
  isSameValue,
  type PartialState,
  type State,
  type ExplorerStep,
  type NamedValue,
} from './model.ts';

export interface Differences extends NonNullable<StepView['apart']> {
  /** The path to the first part that differs, such as `log[2]`. */
  readonly firstPath: string;
}

type Pair = readonly [Value, Value];

const without = (set: SetValue, other: SetValue): SetValue =>
  new SetValue(set.items.filter((item) => other.find(item) < 0));

/**
 * Trims the common prefix and suffix. One element always stays, because an empty sequence would be
 * mistaken for an empty bag.
 */
function trimCommon(before: readonly Value[], after: readonly Value[]): Pair {
  const commonMax = Math.min(before.length, after.length) - 1;
  let [start, end] = [0, 0];
  while (start < commonMax && before[start] === after[start]) start++;
  while (start + end < commonMax && before.at(-1 - end) === after.at(-1 - end)) end++;
  const middle = (items: readonly Value[]): Value => tuple(items.slice(start, items.length - end));
  return [middle(before), middle(after)];
}

/**
 * Drops the parts that two values have in common, so that less is formatted in order to find the
 * messages that a step sends and receives. This does not change which messages were added or
 * removed. Records stay whole, because they may be messages.
 */
function changedParts(before: Value, after: Value): Pair {
  if (before instanceof SetValue && after instanceof SetValue)
    return [without(before, after), without(after, before)];
  if (!(before instanceof Fcn && after instanceof Fcn)) return [before, after];
  const { domain } = before;
  if (domain.isSequence && after.domain.isSequence) return trimCommon(before.values, after.values);
  if (domain !== after.domain || isRecord(domain)) return [before, after];
  const pairs = before.values.map((value, i) => changedParts(value, after.values[i]!));
  const side = (index: 0 | 1): Value =>
    new Fcn(
      domain,
      pairs.map((pair) => pair[index]),
    );
  return [side(0), side(1)];
}

const cachedCharactersMax = 20_000_000;

class TextCache {
  readonly reader = new ValueTextParser();
  readonly ids = new ValueIds(this.reader.values);
  readonly texts = new Map<number, string>();
  readonly values = new Map<string, Value>();
  characters = 0;
}

export class Presenter {
  #cache = new TextCache();
  #processIdKind: ProcessIdKind | undefined;
  #processes: ReadonlySet<string> = new Set();
  readonly #variables: readonly string[];
  /**
   * The variables from which some action picks an element with `\E`, such as a set of messages.
   */
  readonly #pickedFrom: readonly string[];

  constructor(variables: readonly string[], pickedFrom: readonly string[]) {
    this.#variables = variables;
    this.#pickedFrom = pickedFrom;
  }

  /**
   * Decides once which action arguments name a process, so that the trace diagram has the same
   * per-process columns for all paths. Strings and numbers also serve other purposes, so those that
   * index a variable are preferred.
   */
  identifyProcesses(state: State, calls: readonly Pick<StepView, 'args'>[]): void {
    this.#processIdKind = inferProcessIdKind(calls, this.#cache.reader);
    if (this.#processIdKind === 'model value') return;
    const indices = new Set(
      state
        .flatMap((value) => (value instanceof Fcn ? value.domain.keys : []))
        .filter((key) =>
          this.#processIdKind === 'string' ? key instanceof Atom : typeof key === 'number',
        )
        .map((key) => this.text(key)),
    );
    if (calls.some(({ args }) => args.some(({ value }) => indices.has(value))))
      this.#processes = indices;
  }

  text(value: Value): string {
    const { ids, texts, reader } = this.#cache;
    const id = ids.idOf(value);
    let text = texts.get(id);
    if (text === undefined) {
      texts.set(id, (text = reader.values.format(id)));
      this.#trackSize(text);
    }
    return text;
  }

  /** Throws `ValueError`. */
  parse(text: string): Value {
    const { values, reader } = this.#cache;
    let value = values.get(text);
    if (value === undefined) {
      values.set(text, (value = fromTla(reader.values.value(reader.values.parse(text)))));
      this.#trackSize(text);
    }
    return value;
  }

  #trackSize(text: string): void {
    this.#cache.characters += text.length;
    if (this.#cache.characters > cachedCharactersMax) this.#cache = new TextCache();
  }

  parseState(state: StateText): PartialState {
    return this.#variables.map((name) =>
      Object.hasOwn(state, name) ? this.parse(state[name]!) : undefined,
    );
  }

  formatNamed(values: readonly NamedValue[]): StepView['args'] {
    return values.map(({ name, value }) => ({ name, value: this.text(value) }));
  }

  state(state: State, columns: readonly number[] = [...state.keys()]): StateText {
    return Object.fromEntries(columns.map((i) => [this.#variables[i]!, this.text(state[i]!)]));
  }

  step(from: State | undefined, step: ExplorerStep): StepView {
    return this.#describe(from, step, [...step.state.keys()]);
  }

  /**
   * Describes a possible next step by its changes. An initial state has no previous state, so all
   * of its values are listed as changes.
   */
  successor(from: State | undefined, step: ExplorerStep): Omit<Successor, 'key'> {
    const { state, ...view } = this.#describe(from, step, this.#changedColumns(from, step));
    if (from !== undefined) return view;
    const changes = Object.entries(state).map(([variable, after]) => ({
      variable,
      at: variable,
      isElement: false,
      after,
    }));
    return { ...view, changes };
  }

  /** Formats only the changed parts of the state, which keeps long paths cheap. */
  summary(from: State | undefined, step: ExplorerStep): Omit<StepView, 'state' | 'changes'> {
    const changed = this.#changedColumns(from, step);
    const [before, state] = [from && [...from], [...step.state]];
    if (before)
      for (const i of changed) [before[i], state[i]] = changedParts(before[i]!, state[i]!);
    const {
      state: _state,
      changes: _changes,
      ...view
    } = this.#describe(before, { ...step, state }, changed);
    return { ...view, changed: changed.map((i) => this.#variables[i]!) };
  }

  /**
   * Returns the differences between the code's state and the model's, or undefined if they agree on
   * every variable that the code has.
   */
  differences(code: StateText, model: State): Differences | undefined {
    const variables = this.#variables;
    const columns = Int32Array.from(variables.keys()).filter(
      (i) => Object.hasOwn(code, variables[i]!) && code[variables[i]!] !== this.text(model[i]!),
    );
    if (columns.length === 0) return undefined;
    const { reader, ids } = this.#cache;
    const { values } = reader;
    const codeRow = variables.map((name, i) =>
      columns.includes(i) ? values.parse(code[name]!) : -1,
    );
    const modelRow = model.map((value) => ids.idOf(value));
    const differences = rowDifferences({ values, variables, columns }, codeRow, modelRow);
    const first = differences.find(({ parts }) => parts.length > 0);
    if (first === undefined) return undefined;
    const column = variables.indexOf(first.variable);
    const [left, right] = [codeRow, modelRow].map((row) => values.value(row[column]!));
    const firstPath = partDifferences(values, first.variable, left!, right!)[0]!.at;
    return { model: 'model', parts: differences.flatMap(({ parts }) => parts), firstPath };
  }

  #changedColumns(from: State | undefined, { state }: ExplorerStep): number[] {
    return [...state.keys()].filter((i) => from === undefined || !isSameValue(from[i]!, state[i]!));
  }

  #describe(from: State | undefined, step: ExplorerStep, columns: readonly number[]): StepView {
    const { reader } = this.#cache;
    const basicStep = {
      ...(step.action !== undefined && { action: step.action }),
      args: this.formatNamed(step.args),
      state: this.state(step.state, columns),
    };
    const previous = from && { state: this.state(from, columns) };
    const processIdKind = this.#processIdKind ?? inferProcessIdKind([basicStep], reader);
    const {
      process: guessedProcess,
      received: removedMessages = [],
      ...view
    } = toStepView(basicStep, previous, reader, processIdKind);
    const process =
      this.#processes.size === 0 || basicStep.args.length === 0
        ? guessedProcess
        : basicStep.args.find(({ value }) => this.#processes.has(value))?.value;
    // A message that a step chooses counts as received, unless the step sends it.
    const chosenMessages = [...basicStep.args, ...this.formatNamed(step.picked)]
      .map(({ value }) => value)
      .filter((text) => isMessage(reader.value(text)) && !view.sent?.includes(text));
    const received = [
      ...new Set([
        ...chosenMessages,
        ...removedMessages.filter((text) => !this.#isInPickedSet(from, text)),
      ]),
    ];
    return {
      ...view,
      ...(process !== undefined && { process }),
      ...(received.length > 0 && { received }),
    };
  }

  /**
   * Whether the message is in a set from which receivers pick. If it leaves that set without being
   * picked, it was dropped, not received.
   */
  #isInPickedSet(from: State | undefined, message: string): boolean {
    return this.#pickedFrom.some((name) => {
      const set = from?.[this.#variables.indexOf(name)];
      return set instanceof SetValue && set.find(this.parse(message)) >= 0;
    });
  }
}
