/**
 * Recordings as what the trace module is written from: calls, and shapes of change, by number. What
 * must hold: every name in a recording is one of the spec's before it stands in a module; a trace of
 * another spec is refused at its first strange line.
 */
import type { MergedTrace } from '../recording/mergeRecordings.ts';
import type { RecordedChange, RecordedEvent, Values } from '../recording/recording.ts';
import { UsageError } from '../sources/usageError.ts';
import type { SpecBehaviour } from '../spec/declarations.ts';
import type { TlaValue } from '../value/value.ts';
import { RecordedStrings } from './recordedStrings.ts';
import { tlaText } from './tlaText.ts';

/** What of a binding decides how recordings are read. */
export interface TraceRules {
  readonly hidden: readonly string[];
  readonly silent: readonly string[];
  readonly silentMax: number;
  readonly composed: Readonly<Record<string, readonly string[]>>;
  readonly optional: readonly string[];
}

/** Numbers of actions are positions in `spec.actions`, from 1; these are the others. */
export const anyAction = 0;
export const stutter = 1_000_001;
const noAction = 1_000_002;

export interface PlannedCall {
  readonly action: number;
  /** For each parameter: `<<value>>`, or `<<>>` where the recording does not tell. */
  readonly given: string;
  /** The same as values. */
  readonly values: readonly (TlaValue | undefined)[];
}

const nothingGiven = { given: '<<>>', values: [] };

/** How an event speaks of each variable of the view. */
type ColumnShape = 'is' | 'parts' | 'same' | 'free';

export interface PlannedEvent {
  readonly calls: number;
  readonly shape: number;
  /** Of the columns 'is' and 'parts', in order, as TLA+ text. */
  readonly values: readonly string[];
  /** Recorded arguments as TLA+ text, by parameter. */
  readonly args: Readonly<Record<string, string>>;
  readonly event: RecordedEvent;
  /** What `values` says is not what the event does. */
  readonly isSpoilt?: true;
}

export interface PlannedTrace {
  readonly trace: MergedTrace;
  readonly events: readonly PlannedEvent[];
  /** `variable = value` of the start, as TLA+ text. */
  readonly start: readonly string[];
  /** The constants of its run as TLA+ text, by name; the cfg has the rest. */
  readonly constants: Readonly<Record<string, string>>;
}

interface Stranger {
  readonly at: string;
  readonly known: readonly string[];
  count: number;
}

/** So many strange names are told at once. */
const strangersMax = 8;

class Numbered<T> {
  readonly all: T[] = [];
  readonly #numbers = new Map<string, number>();

  /** From 1, as TLA+ counts. */
  number(key: string, value: T): number {
    let number = this.#numbers.get(key);
    if (number === undefined) {
      number = this.all.push(value);
      this.#numbers.set(key, number);
    }
    return number;
  }
}

export class TracePlan {
  readonly spec: SpecBehaviour;
  readonly rules: TraceRules;
  readonly strings: RecordedStrings;
  /** The variables that recordings speak of where they say nothing: unchanged. */
  readonly view: readonly string[];
  readonly #calls = new Numbered<readonly PlannedCall[]>();
  readonly #shapes = new Numbered<readonly ColumnShape[]>();
  readonly #actions: ReadonlyMap<string, number>;
  readonly #variables: readonly string[];
  /** By what is strange: where it stands first, how often, and what the spec has instead. */
  readonly #strangers = new Map<string, Stranger>();

  constructor(spec: SpecBehaviour, rules: TraceRules, stringOrder: readonly string[]) {
    this.strings = new RecordedStrings(stringOrder);
    this.spec = spec;
    this.rules = rules;
    this.#variables = spec.declarations.variables;
    this.view = this.#variables.filter((name) => !rules.hidden.includes(name));
    this.#actions = new Map(spec.actions.map(({ name }, i) => [name, i + 1]));
    const composed = Object.values(rules.composed).flat();
    for (const name of [...rules.silent, ...rules.optional, ...composed]) {
      if (this.#actions.has(name)) continue;
      throw new UsageError(
        'unknown-action',
        `the binding's silent, optional or composed actions name ${name}, which the spec's Next lacks`,
        `Its actions are: ${[...this.#actions.keys()].join(', ')}.`,
      );
    }
  }

  get calls(): readonly (readonly PlannedCall[])[] {
    return this.#calls.all;
  }

  /** By shape, one entry for each variable of the spec. */
  get shapes(): readonly (readonly ColumnShape[])[] {
    return this.#shapes.all;
  }

  /** Does any event take more than one step of the spec? */
  get composes(): boolean {
    return this.calls.some(({ length }) => length > 1);
  }

  /** All at once: whoever names things otherwise than the spec does is told of every name. */
  plan(traces: readonly MergedTrace[]): PlannedTrace[] {
    const planned = traces.map((trace) => this.#trace(trace));
    if (this.#strangers.size > 0) this.#refuseStrangers();
    return planned;
  }

  #trace(trace: MergedTrace): PlannedTrace {
    const start = trace.starts.flatMap((each) =>
      [...each.values].map(([name, value]) => {
        this.#assertVariable(name, each);
        return `${name} = ${tlaText(value, this.strings)}`;
      }),
    );
    const constants = Object.fromEntries(
      [...trace.constants].map(([name, value]) => {
        this.#assertConstant(name, trace.name);
        return [name, tlaText(value, this.strings)];
      }),
    );
    return { trace, start, constants, events: trace.events.map((event) => this.#event(event)) };
  }

  /** The event spoilt: like it, but the first variable of the view becomes what nothing can be. */
  spoil({ calls, args, event }: PlannedEvent, none: string): PlannedEvent {
    const [first] = this.view;
    if (first === undefined) {
      const call: PlannedCall = { action: noAction, ...nothingGiven };
      return { calls: this.#call([call]), shape: this.#shape([]), values: [], args, event };
    }
    const shape = this.#variables.map((name): ColumnShape => (name === first ? 'is' : 'free'));
    return { calls, shape: this.#shape(shape), values: [none], args, event, isSpoilt: true };
  }

  #event(event: RecordedEvent): PlannedEvent {
    const { changed, partial } = event;
    for (const name of changed?.keys() ?? []) this.#assertVariable(name, event);
    const shape: ColumnShape[] = [];
    const values: string[] = [];
    for (const name of this.#variables) {
      const change = changed?.get(name);
      if (change !== undefined) {
        shape.push(change.kind);
        values.push(changeText(change, this.strings));
      } else {
        const known = changed !== undefined && !partial && this.view.includes(name);
        shape.push(known ? 'same' : 'free');
      }
    }
    const args = Object.fromEntries(
      event.args.flatMap((each) => [...each].map(([name, value]) => [name, tlaText(value)])),
    );
    return { calls: this.#callsOf(event), shape: this.#shape(shape), values, args, event };
  }

  #shape(shape: readonly ColumnShape[]): number {
    return this.#shapes.number(shape.join(' '), shape);
  }

  #call(calls: readonly PlannedCall[]): number {
    const key = calls.map(({ action, given }) => `${action} ${given}`).join('\n');
    return this.#calls.number(key, calls);
  }

  #callsOf(event: RecordedEvent): number {
    const perAction = event.args.length > 1;
    const steps = event.actions.flatMap((action, i) => {
      const { composed } = this.rules;
      const isComposed = !this.#actions.has(action) && Object.hasOwn(composed, action);
      const names = isComposed ? composed[action]! : [action];
      const args: Values = event.args[perAction ? i : 0] ?? new Map();
      return names.map((name) => ({ name, args }));
    });
    if (steps.length === 0) return this.#call([{ action: anyAction, ...nothingGiven }]);
    const used = new Set<string>();
    const calls = steps.map(({ name, args }): PlannedCall => {
      const number = this.#actions.get(name);
      if (number === undefined) {
        if (name === 'stutter') return { action: stutter, ...nothingGiven };
        this.#strange(event, `${name} is no action of the spec`, [...this.#actions.keys()]);
        return { action: noAction, ...nothingGiven };
      }
      const params = this.spec.actions[number - 1]!.params;
      const values = params.map((param) => args.get(param));
      const given = values.map((value) =>
        value === undefined ? '<<>>' : `<<${tlaText(value, this.strings)}>>`,
      );
      for (const each of args) if (params.includes(each[0])) used.add(argumentText(each));
      return { action: number, given: `<<${given.join(', ')}>>`, values };
    });
    this.#assertArguments(
      event,
      steps.map(({ name }) => name),
      used,
    );
    return this.#call(calls);
  }

  #assertArguments(
    event: RecordedEvent,
    named: readonly string[],
    used: ReadonlySet<string>,
  ): void {
    if (named.some((name) => name !== 'stutter' && !this.#actions.has(name))) return;
    for (const [i, args] of event.args.entries()) {
      const strange = [...args].filter((each) => !used.has(argumentText(each)));
      const whose = event.args.length > 1 ? [event.actions[i]!] : named;
      for (const [name] of strange) this.#strangeArgument(event, whose, name);
    }
  }

  #strangeArgument(event: RecordedEvent, named: readonly string[], argument: string): void {
    const params = named.flatMap((name) => {
      const number = this.#actions.get(name);
      return number === undefined ? [] : this.spec.actions[number - 1]!.params;
    });
    this.#strange(event, `${named.join(' and ')} has no parameter ${argument}`, params);
  }

  #assertVariable(name: string, at: { readonly file: string; readonly line: number }): void {
    if (this.#variables.includes(name)) return;
    this.#strange(at, `${name} is no variable of the spec`, this.#variables);
  }

  #assertConstant(name: string, file: string): void {
    const { constants } = this.spec.declarations;
    if (constants.includes(name)) return;
    this.#strange({ file, line: 1 }, `${name} is no constant of the spec`, constants);
  }

  #strange(
    { file, line }: { readonly file: string; readonly line: number },
    what: string,
    known: readonly string[],
  ): void {
    const seen = this.#strangers.get(what);
    if (seen === undefined) this.#strangers.set(what, { at: `${file}:${line}`, known, count: 1 });
    else seen.count += 1;
  }

  #refuseStrangers(): never {
    const all = [...this.#strangers];
    const lines = all
      .slice(0, strangersMax)
      .map(
        ([what, { at, count }]) =>
          `${at}: ${what.slice(0, 300)}${count > 1 ? ` (${count} times)` : ''}`,
      );
    const more = all.length > strangersMax ? [`and ${all.length - strangersMax} more`] : [];
    const known = new Set(all.map(([, each]) => each.known.join(', ') || '(none)'));
    throw new UsageError(
      'other-spec',
      [...lines, ...more].join('\n'),
      `Name things as the spec does: ${this.spec.declarations.module} has ${[...known].join('; ')}.`,
    );
  }
}

/** With its value: what one action of an event was given and lacks is checked only if another took the same. */
const argumentText = ([name, value]: readonly [string, TlaValue]): string =>
  `${name} = ${tlaText(value)}`;

function changeText(change: RecordedChange, strings: RecordedStrings): string {
  if (change.kind === 'is') return tlaText(change.value, strings);
  const parts = change.parts.map(
    ({ path, kind, value }) =>
      `<<${tlaText(path, strings)}, "${kind}", ${tlaText(value, strings)}>>`,
  );
  return `<<${parts.join(', ')}>>`;
}
