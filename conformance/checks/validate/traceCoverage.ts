// Measures how much of a spec the matched events constrained. An accepted trace is evidence only
// for the parts that it covers.

import { patternOf, type Pattern } from '../../project/recording/pattern.ts';
import type { RecordedEvent, RecordedStart } from '../../project/recording/recording.ts';
import { canonicalText } from '../../tla/value/table.ts';
import { anyActionNumber, type ResolvedEvent, type TracePlan } from './tracePlan.ts';

/** The actions, variables and arguments that the matched events of all traces recorded. */
export interface TraceCoverage {
  /** Each action of the spec, with the number of steps that named it. */
  readonly actions: readonly { readonly action: string; readonly matched: number }[];
  /**
   * Each variable, with the number of events that compared its whole value and the number that
   * compared only a part.
   */
  readonly variables: readonly {
    readonly variable: string;
    readonly whole: number;
    readonly partly: number;
  }[];
  /** The arguments that were recorded, out of all that the named actions take. */
  readonly arguments: { readonly recorded: number; readonly total: number };
}

function matchesAnything(pattern: Pattern): boolean {
  if (pattern.kind === 'has') return pattern.elements.length === 0;
  return pattern.kind === 'entries' && pattern.entries.every(([, each]) => matchesAnything(each));
}

function comparedExtent(
  { event, columns }: ResolvedEvent,
  variable: string,
  column: number,
): 'whole' | 'partly' | undefined {
  if (columns[column] !== 'pattern')
    return columns[column] === 'unconstrained' ? undefined : 'whole';
  const change = event.changed!.get(variable)!;
  return change.kind === 'is' && matchesAnything(patternOf(change.value)) ? undefined : 'partly';
}

function givesElements({ changed }: RecordedEvent, variable: string): boolean {
  const change = changed!.get(variable)!;
  return change.kind === 'is' && patternOf(change.value).kind === 'has';
}

/**
 * Whether the event says anything about the spec. It does not if a stuttering step of any spec
 * would match it.
 */
export function constrainsSpec({ spec, model }: TracePlan, event: ResolvedEvent): boolean {
  return (
    event.steps.some(({ action }) => model.actions.at(action) !== undefined) ||
    spec.declarations.variables.some(
      (name, i) => event.columns[i] !== 'unchanged' && comparedExtent(event, name, i),
    )
  );
}

/** How many events of an action give one of its parts, and which do not. */
interface Presence {
  given: number;
  omitted: number;
  firstOmission?: RecordedEvent;
}

/** The events that lack a part which other events of their action give. */
interface Omission {
  readonly action: string;
  readonly part: string;
  readonly count: number;
  readonly first: RecordedEvent;
}

/** Stands for the field `changed` among the parameters of an action. */
const changedPart = '"changed"';

export class CoverageCounter {
  readonly #presence = new Map<string, Map<string, Presence>>();
  readonly #actions = new Map<string, number>();
  readonly #variables: { variable: string; whole: number; partly: number }[];
  /** The variables of which an event gave more than some elements. */
  readonly #beyondElements = new Set<string>();
  readonly #arguments = { recorded: 0, total: 0 };
  /** For each action, whether each parameter was recorded or implied by the recorded state. */
  readonly #isArgumentKnown = new Map<string, Map<string, boolean>>();
  /** The one value that each variable has had so far. Undefined once anything has happened. */
  #constantValues: Map<string, string> | undefined = new Map();
  /** The recorded start of the current run, which its first step may already leave. */
  #starts: readonly RecordedStart[] = [];
  events = 0;
  /** The events that may be a step of any action. */
  unnamedEvents = 0;
  /** Those of them that give no value either. */
  unconstrainedEvents = 0;
  firstUnconstrained: RecordedEvent | undefined;
  readonly #plan: TracePlan;

  constructor(plan: TracePlan) {
    this.#plan = plan;
    this.#variables = plan.spec.declarations.variables.map((variable) => ({
      variable,
      whole: 0,
      partly: 0,
    }));
  }

  /** Whether stuttering explains all events, of which there are several. */
  get isConstant(): boolean {
    return this.events > 1 && this.#constantValues !== undefined;
  }

  /** Call it before the events of each run. */
  startRun(starts: readonly RecordedStart[]): void {
    this.#starts = starts;
  }

  add(event: ResolvedEvent): void {
    this.events += 1;
    let [comparedCount, wholeCount] = [0, 0];
    for (const [i, counts] of this.#variables.entries()) {
      const extent = comparedExtent(event, counts.variable, i);
      if (extent === undefined) continue;
      counts[extent] += 1;
      comparedCount += 1;
      if (extent === 'whole') wholeCount += 1;
      else if (!givesElements(event.event, counts.variable))
        this.#beyondElements.add(counts.variable);
    }
    const isStateKnown = wholeCount === this.#variables.length;
    for (const step of event.steps) this.#addStep(step, event.event, isStateKnown);
    if (this.#constantValues !== undefined) this.#noteValues(event.event, this.#constantValues);
    if (event.steps[0]?.action !== anyActionNumber) return;
    this.unnamedEvents += 1;
    if (comparedCount > 0) return;
    this.unconstrainedEvents += 1;
    this.firstUnconstrained ??= event.event;
  }

  #addStep(
    { action, args }: ResolvedEvent['steps'][number],
    event: RecordedEvent,
    isStateKnown: boolean,
  ): void {
    const { name, params = [] } = this.#plan.model.actions.at(action) ?? {};
    if (name === undefined) return;
    this.#constantValues = undefined;
    this.#actions.set(name, (this.#actions.get(name) ?? 0) + 1);
    const isKnown = this.#isArgumentKnown.get(name) ?? new Map<string, boolean>();
    this.#isArgumentKnown.set(name, isKnown);
    this.#notePresence(name, changedPart, event.changed !== undefined, event);
    for (const [i, param] of params.entries()) {
      const isRecorded = args[i] !== undefined && !matchesAnything(args[i]);
      this.#arguments.total += 1;
      this.#notePresence(name, param, args[i] !== undefined, event);
      if (isRecorded) this.#arguments.recorded += 1;
      isKnown.set(param, isRecorded || isStateKnown || isKnown.get(param) === true);
    }
  }

  #notePresence(action: string, part: string, isGiven: boolean, event: RecordedEvent): void {
    let parts = this.#presence.get(action);
    if (parts === undefined) this.#presence.set(action, (parts = new Map<string, Presence>()));
    let presence = parts.get(part);
    if (presence === undefined) parts.set(part, (presence = { given: 0, omitted: 0 }));
    presence[isGiven ? 'given' : 'omitted'] += 1;
    if (!isGiven) presence.firstOmission ??= event;
  }

  omissions(): Omission[] {
    return [...this.#presence].flatMap(([action, parts]) =>
      [...parts].flatMap(([part, { given, omitted: count, firstOmission: first }]) =>
        given > 0 && first !== undefined ? [{ action, part, count, first }] : [],
      ),
    );
  }

  #noteValues({ changed }: RecordedEvent, values: Map<string, string>): void {
    for (const [name, change] of changed ?? []) {
      const text = change.kind === 'is' ? canonicalText(change.value) : undefined;
      const isSame =
        text !== undefined && (values.get(name) ?? text) === text && !this.#leavesStart(name, text);
      if (isSame) values.set(name, text);
      else this.#constantValues = undefined;
    }
  }

  #leavesStart(name: string, text: string): boolean {
    return this.#starts.some(({ values }) => {
      const value = values.get(name);
      return value !== undefined && canonicalText(value) !== text;
    });
  }

  /** The variables that events compared only with `#has`. */
  variablesKnownByElements(): string[] {
    return this.#variables
      .filter(({ whole, partly }) => whole === 0 && partly > 0)
      .map(({ variable }) => variable)
      .filter((variable) => !this.#beyondElements.has(variable));
  }

  /** The parameters of each matched action that no event gave. */
  unrecordedArguments(): (readonly [action: string, params: string[]])[] {
    return [...this.#isArgumentKnown]
      .map(
        ([action, isKnown]) =>
          [action, [...isKnown.keys()].filter((p) => !isKnown.get(p))] as const,
      )
      .filter(([, params]) => params.length > 0);
  }

  coverage(): TraceCoverage {
    return {
      actions: this.#plan
        .listActions()
        .map(({ name }) => ({ action: name, matched: this.#actions.get(name) ?? 0 })),
      variables: this.#variables.map((each) => ({ ...each })),
      arguments: { ...this.#arguments },
    };
  }
}
