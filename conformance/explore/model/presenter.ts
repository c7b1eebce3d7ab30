// Converts between the engine's values and the text that the page shows.

import { fromTla } from '../../engine/fromTla.ts';
import { elements } from '../../engine/value/sets.ts';
import { Composite, FcnLike, isRecord, type Value } from '../../engine/value/value.ts';
import { ValueIds } from '../../engine/valueIds.ts';
import type { ShownStep } from '../../report/reportPage.ts';
import { laneOf, shownStep, TextReader, type Lane } from '../../report/shownSteps.ts';
import { isMessage } from '../../value/message.ts';
import { rowDifferences } from '../../value/rowDifference.ts';
import type { StateText, Successor } from '../api.ts';
import type { PartialState, State } from './compiled.ts';
import { isSameValue, type Step } from './model.ts';
import type { NamedValue } from './trail.ts';

const cachedCharactersMax = 20_000_000;

class TextCache {
  readonly reader = new TextReader();
  readonly ids = new ValueIds(this.reader.values);
  readonly texts = new Map<number, string>();
  readonly values = new Map<string, Value>();
  characters = 0;
}

function containsRecord(value: Value): boolean {
  if (!(value instanceof Composite)) return false;
  if (!(value instanceof FcnLike)) return elements(value).some(containsRecord);
  const { domain, values } = value.made();
  if (values.some(containsRecord)) return true;
  return !domain.isSequence && (isRecord(domain) || domain.keys.some(containsRecord));
}

export class Presenter {
  #cache = new TextCache();
  #lane: Lane | undefined;

  constructor(private readonly variables: readonly string[]) {}

  /** Decides once which kind of argument names a process, so that all paths have the same lanes. */
  chooseLanes(calls: readonly Pick<ShownStep, 'args'>[]): void {
    this.#lane ??= laneOf(calls, this.#cache.reader);
  }

  text(value: Value): string {
    const { ids, texts, reader } = this.#cache;
    const id = ids.of(value);
    let text = texts.get(id);
    if (text === undefined) {
      texts.set(id, (text = reader.values.format(id)));
      this.#count(text);
    }
    return text;
  }

  /** Throws `ValueError`. */
  parse(text: string): Value {
    const { values, reader } = this.#cache;
    let value = values.get(text);
    if (value === undefined) {
      values.set(text, (value = fromTla(reader.values.value(reader.values.parse(text)))));
      this.#count(text);
    }
    return value;
  }

  #count(text: string): void {
    this.#cache.characters += text.length;
    if (this.#cache.characters > cachedCharactersMax) this.#cache = new TextCache();
  }

  parseState(state: StateText): PartialState {
    return this.variables.map((name) =>
      Object.hasOwn(state, name) ? this.parse(state[name]!) : undefined,
    );
  }

  named(values: readonly NamedValue[]): ShownStep['args'] {
    return values.map(({ name, value }) => ({ name, value: this.text(value) }));
  }

  state(state: State, columns: readonly number[] = [...state.keys()]): StateText {
    return Object.fromEntries(columns.map((i) => [this.variables[i]!, this.text(state[i]!)]));
  }

  step(from: State | undefined, step: Step): ShownStep {
    return this.#describe(from, step, [...step.state.keys()]);
  }

  /** Initial states differ only in their values, which are therefore listed as changes. */
  successor(from: State | undefined, step: Step): Omit<Successor, 'key'> {
    const { state, ...shown } = this.#describe(from, step, this.#changed(from, step));
    if (from !== undefined) return shown;
    const changes = Object.entries(state).map(([variable, after]) => ({
      variable,
      at: variable,
      isElement: false,
      after,
    }));
    return { ...shown, changes };
  }

  /** Formats only the variables that can hold messages, which keeps long paths cheap. */
  summary(from: State | undefined, step: Step): Omit<ShownStep, 'state' | 'changes'> {
    const changed = this.#changed(from, step);
    const columns = changed.filter(
      (i) => from !== undefined && (containsRecord(from[i]!) || containsRecord(step.state[i]!)),
    );
    const { state: _state, changes: _changes, ...shown } = this.#describe(from, step, columns);
    return { ...shown, changed: changed.map((i) => this.variables[i]!) };
  }

  /** Undefined if the code agrees with the model on every variable that it has. */
  apart(code: StateText, model: State): ShownStep['apart'] {
    const { variables } = this;
    const columns = Int32Array.from(variables.keys()).filter(
      (i) => Object.hasOwn(code, variables[i]!) && code[variables[i]!] !== this.text(model[i]!),
    );
    if (columns.length === 0) return undefined;
    const { reader, ids } = this.#cache;
    const { values } = reader;
    const parts = rowDifferences(
      { values, variables, columns },
      variables.map((name, i) => (columns.includes(i) ? values.parse(code[name]!) : -1)),
      model.map((value) => ids.of(value)),
    ).flatMap((difference) => difference.parts);
    return parts.length === 0 ? undefined : { model: 'model', parts };
  }

  #changed(from: State | undefined, { state }: Step): number[] {
    return [...state.keys()].filter((i) => from === undefined || !isSameValue(from[i]!, state[i]!));
  }

  #describe(from: State | undefined, step: Step, columns: readonly number[]): ShownStep {
    const { reader } = this.#cache;
    const plain = {
      ...(step.action !== undefined && { action: step.action }),
      args: this.named(step.args),
      state: this.state(step.state, columns),
    };
    const previous = from && { state: this.state(from, columns) };
    const shown = shownStep(plain, previous, reader, this.#lane ?? laneOf([plain], reader));
    // A step that chooses a message reads it, unless it chose what to send.
    const read = this.named(step.picked)
      .map(({ value }) => value)
      .filter((text) => isMessage(reader.value(text)) && !shown.sent?.includes(text));
    if (read.length === 0) return shown;
    return { ...shown, received: [...new Set([...(shown.received ?? []), ...read])] };
  }
}
