/**
 * Resolves recordings against a spec. It turns each event into numbered action calls and a shape,
 * which says how the event constrains each variable. A column is the index of a variable. The TLA+
 * module in which TLC checks the traces is generated from the resulting plan.
 *
 * Invariants:
 * - Every name in a recording is checked against the spec before it is written into a module.
 * - A trace of a different spec is rejected, with the first line that uses each unknown name.
 */
import { noteRetained } from '../../base/limits/heapLimit.ts';
import type { MergedTrace } from '../../project/recording/mergeRecordings.ts';
import {
  entriesPattern,
  hasPattern,
  patternOf,
  type Pattern,
} from '../../project/recording/pattern.ts';
import {
  citation,
  type RecordedStart,
  type RecordedChange,
  type RecordedEvent,
  type RecordedPlace,
  type Values,
} from '../../project/recording/recording.ts';
import { joinRemarks } from '../../project/recording/remarks.ts';
import { UnreadFields } from '../../project/recording/unreadFields.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import type { SpecBehaviour } from '../../tla/spec/declarations.ts';
import type { RecordableAction } from '../../tla/spec/recordableActions.ts';
import { entriesOf, type TlaValue } from '../../tla/value/value.ts';
import { gap } from '../../base/verdict/findings.ts';
import type { LoadedModel } from './loadModel.ts';
import { RecordedStrings, encodePattern, patternText, tlaText } from './tlaText.ts';
import { noneName } from './tools.ts';

/** The settings of a binding that determine how recordings are interpreted. */
export interface TraceRules {
  /** Variables that the recordings do not observe. */
  readonly hidden: readonly string[];
  /** Whether each run also hides the variables that it never names. */
  readonly hidesUnrecorded?: boolean;
  /** Actions that may happen unrecorded. */
  readonly silent: readonly string[];
  /** The user's claim of the most silent steps that an event needs; Infinity without a claim. */
  readonly silentMax: number;
  /** Maps a recorded name to the sequence of the spec's actions that it stands for. */
  readonly composed: Readonly<Record<string, readonly string[]>>;
  /** Actions that are skipped if they are disabled. */
  readonly optional: readonly string[];
}

export const hasSilentSteps = ({ silent }: TraceRules): boolean => silent.length > 0;

export const hasUnboundedSilentSteps = ({ silent, silentMax }: TraceRules): boolean =>
  silent.length > 0 && silentMax === Infinity;

/** Reserved action numbers, for steps that are not a `RecordableAction`. */
export const anyActionNumber = 0;
export const stutterNumber = 1_000_001;
const impossibleActionNumber = 1_000_002;

export interface ResolvedCall {
  readonly action: number;
  /** One entry per parameter; undefined if the argument was not recorded. */
  readonly args: readonly (Pattern | undefined)[];
}

export interface PlannedCall extends ResolvedCall {
  /** `args` as TLA+ text. */
  readonly argsText: string;
}

/**
 * How an event constrains a variable: by an exact value (`is`), by a pattern, by partial updates
 * (`parts`), as unchanged, or not at all.
 */
type ColumnShape = 'is' | 'pattern' | 'parts' | 'unchanged' | 'unconstrained';

/** An event whose actions and variables have been resolved against the spec. */
export interface ResolvedEvent {
  readonly event: RecordedEvent;
  readonly steps: readonly ResolvedCall[];
  /** One entry for each variable. */
  readonly columns: readonly ColumnShape[];
  /**
   * Marks a negative control: a copy of an event in which one variable has a value that matches
   * nothing.
   */
  readonly isCorrupted?: true;
}

/**
 * A resolved event with its row in the module generated for TLC. `calls` and `shape` are 1-based
 * indexes into the plan's `calls` and `shapes`.
 */
export interface PlannedEvent extends ResolvedEvent {
  readonly calls: number;
  readonly shape: number;
  /** The recorded changes in the order of the variables, as TLA+ text. */
  readonly values: readonly string[];
}

/** Returns the recorded arguments as text, keyed by parameter name. */
export const argumentTexts = ({ args }: RecordedEvent): Record<string, string> =>
  Object.fromEntries(
    args.flatMap((each) => [...each].map(([name, value]) => [name, patternText(patternOf(value))])),
  );

export interface PlannedTrace {
  readonly trace: MergedTrace;
  readonly events: readonly PlannedEvent[];
  /** The conjuncts `variable = value` that constrain the initial state, as TLA+ text. */
  readonly start: readonly string[];
  /**
   * If the run starts from a snapshot (a recorded state that replaces Init): one such conjunct for
   * each variable of the snapshot.
   */
  readonly snapshot?: readonly string[] | undefined;
  /** The constants that the run sets, as TLA+ text keyed by name. The others come from the cfg. */
  readonly constants: Readonly<Record<string, string>>;
}

interface NamedStep {
  readonly name: string;
  readonly args: Values;
  /** Undefined for a stuttering step. */
  readonly action: RecordableAction | undefined;
}

interface UnknownName {
  readonly at: string;
  readonly known: readonly string[];
  count: number;
}

/** The maximum number of unknown names listed in one error. */
const unknownNamesMax = 8;

class NumberingTable<T> {
  readonly all: T[] = [];
  readonly #numbers = new Map<string, number>();

  /**
   * Returns the value's number, adding the value if its key is new. Numbers start at 1, like TLA+
   * indexes.
   */
  intern(key: string, value: T): number {
    return this.#numbers.getOrInsertComputed(key, () => this.all.push(value));
  }
}

export class TracePlan {
  readonly spec: SpecBehaviour;
  readonly strings: RecordedStrings;
  /** The actions that events or rules have named so far. */
  readonly usedActions = new Set<RecordableAction>();
  readonly silent: readonly ResolvedCall[];
  readonly #hidden: Set<string>;
  readonly #calls = new NumberingTable<readonly PlannedCall[]>();
  readonly #shapes = new NumberingTable<readonly ColumnShape[]>();
  readonly #variables: readonly string[];
  /**
   * The names that the spec lacks, keyed by error message. Each entry has the first location, the
   * number of occurrences, and the names that the spec does have.
   */
  readonly #unknownNames = new Map<string, UnknownName>();

  constructor(
    readonly model: LoadedModel,
    readonly rules: TraceRules,
  ) {
    this.strings = new RecordedStrings(model.stringOrder);
    this.spec = model.spec;
    this.#variables = model.spec.declarations.variables;
    this.#hidden = new Set(rules.hidden);
    const composed = Object.values(rules.composed).flat();
    for (const name of [...rules.silent, ...rules.optional, ...composed]) {
      if (model.actions.named(name) !== undefined) continue;
      throw new UsageError(
        'unknown-action',
        `the binding's silent, optional or composed actions name ${name}, which the spec's Next lacks`,
        `Its actions are: ${this.#actionNames().join(', ')}.`,
      );
    }
    this.silent = rules.silent.map((name) =>
      this.#resolveCall(model.actions.named(name)!, new Map()),
    );
  }

  /** The variables that may change even in an event whose list of changes omits them. */
  get hidden(): readonly string[] {
    return [...this.#hidden];
  }

  /** Stops hiding these variables, and returns the columns of those that were hidden. */
  observe(names: Iterable<string>): number[] {
    return [...names]
      .filter((name) => this.#hidden.delete(name))
      .map((name) => this.#variables.indexOf(name));
  }

  /** Lists the spec's actions, at the level of detail that the recordings use. */
  listActions(): RecordableAction[] {
    return this.model.actions.listForDisplay(
      new Set([...this.usedActions].map(({ name }) => name)),
    );
  }

  #actionNames(): string[] {
    return this.model.actions.listForDisplay(new Set()).map(({ name }) => name);
  }

  get calls(): readonly (readonly PlannedCall[])[] {
    return this.#calls.all;
  }

  /** The distinct shapes of events. Each has one entry per variable of the spec. */
  get shapes(): readonly (readonly ColumnShape[])[] {
    return this.#shapes.all;
  }

  /** Whether any event takes more than one step of the spec. */
  get hasComposedEvents(): boolean {
    return this.calls.some(({ length }) => length > 1);
  }

  /**
   * Plans all traces together, so that a single error can report the unknown names of all of them.
   */
  plan(traces: readonly MergedTrace[]): PlannedTrace[] {
    const planned = traces.map((trace) => this.#planTrace(trace));
    if (this.#unknownNames.size > 0) this.#throwUnknownNames();
    return planned;
  }

  /** Resolves one event without adding it to the tables from which TLC's module is generated. */
  resolve(event: RecordedEvent): ResolvedEvent {
    const resolved = this.#resolveEvent(event);
    if (this.#unknownNames.size > 0) this.#throwUnknownNames();
    return resolved;
  }

  /** Returns pairs of a variable and the conjunct that constrains its initial value. */
  #startConjuncts(start: RecordedStart): (readonly [string, string])[] {
    return [...start.values].map(([name, value]) => {
      this.#checkVariable(name, start);
      if (!hasPattern(value)) return [name, `${name} = ${tlaText(value, this.strings)}`];
      if (start.isSnapshot) throwPatternNotAllowed(start, `${name} in a snapshot`);
      return [name, `BisimMatches(${encodePattern(patternOf(value), this.strings)}, ${name})`];
    });
  }

  #planTrace(trace: MergedTrace): PlannedTrace {
    const start = trace.starts
      .flatMap((each) => this.#startConjuncts(each))
      .map(([, text]) => text);
    const snapshotConjuncts = new Map(
      trace.starts.flatMap((each) => (each.isSnapshot ? this.#startConjuncts(each) : [])),
    );
    const snapshot = snapshotConjuncts.size === 0 ? undefined : [...snapshotConjuncts.values()];
    const constants = Object.fromEntries(
      [...trace.constants].map(([name, value]) => {
        this.#checkConstant(name, trace.name);
        if (hasPattern(value))
          throwPatternNotAllowed({ file: trace.name, line: 1 }, `the constant ${name}`);
        return [name, tlaText(value, this.strings)];
      }),
    );
    const hidden = this.rules.hidesUnrecorded
      ? new Set(unrecordedVariables(this.#variables, [trace]))
      : this.#hidden;
    const events = trace.events.map((event) => {
      noteRetained(1024);
      return this.#planEvent(this.#resolveEvent(event, hidden));
    });
    const hiddenOnlyHere = [...hidden].filter((name) => !this.#hidden.has(name)).join(', ');
    const hiddenText = `not compared, as this run never names it: ${hiddenOnlyHere}`;
    const remarks = joinRemarks([
      trace,
      ...this.#unreadPicks(events).gaps(trace.name),
      ...(hiddenOnlyHere === '' ? [] : [gap('unrecorded-value', hiddenText)]),
    ]);
    return { trace: { ...trace, ...remarks }, start, snapshot, constants, events };
  }

  /**
   * Collects the picks (the nondeterministic choices that a trace of the Quint language records)
   * that the action does not take as arguments. Such a pick may be a parameter under another name.
   */
  #unreadPicks(events: readonly ResolvedEvent[]): UnreadFields {
    const unread = new UnreadFields();
    for (const { event, steps } of events.filter((each) => each.event.hasSpareArgs)) {
      const params = steps.flatMap(({ action }) => this.model.actions.at(action)?.params ?? []);
      const where = ` (pick of ${event.actions.join(', ')})`;
      for (const args of event.args) {
        const lacking = params.filter((param) => !args.has(param));
        unread.add(Object.fromEntries(args), params, where, lacking);
      }
    }
    return unread;
  }

  /**
   * Returns a copy of the event that no step matches, because its first observed variable has an
   * impossible value.
   */
  corrupt({ steps, event }: ResolvedEvent): PlannedEvent {
    const firstObserved = this.#variables.find((name) => !this.#hidden.has(name));
    const columns = this.#variables.map((name): ColumnShape =>
      name === firstObserved ? 'is' : 'unconstrained',
    );
    const corruptedSteps =
      firstObserved === undefined ? [{ action: impossibleActionNumber, args: [] }] : steps;
    return {
      ...this.#planEvent({ event, steps: corruptedSteps, columns }),
      values: [noneName],
      isCorrupted: true,
    };
  }

  #resolveEvent(event: RecordedEvent, hidden = this.#hidden): ResolvedEvent {
    const { changed, partial } = event;
    for (const name of changed?.keys() ?? []) this.#checkVariable(name, event);
    const columns = this.#variables.map((name): ColumnShape => {
      const change = changed?.get(name);
      if (change === undefined)
        return changed && !partial && !hidden.has(name) ? 'unchanged' : 'unconstrained';
      if (change.kind === 'is') return hasPattern(change.value) ? 'pattern' : 'is';
      if (change.parts.some(({ path, value }) => hasPattern(path) || hasPattern(value)))
        throwPatternNotAllowed(event, `a #change of ${name}`);
      return 'parts';
    });
    return { event, steps: this.#stepsOf(event), columns };
  }

  #planEvent({ event, steps, columns }: ResolvedEvent): PlannedEvent {
    const values = this.#variables.flatMap((name) => {
      const change = event.changed?.get(name);
      return change === undefined ? [] : changeText(change, this.strings);
    });
    const plannedCalls = steps.map(({ action, args }) => {
      const argsText = `<<${args.map((each) => encodePattern(each, this.strings)).join(', ')}>>`;
      return { action, args, argsText };
    });
    const key = plannedCalls.map(({ action, argsText }) => `${action} ${argsText}`).join('\n');
    const calls = this.#calls.intern(key, plannedCalls);
    const shape = this.#shapes.intern(columns.join(' '), columns);
    // Equal events share these arrays.
    return {
      event,
      steps: this.calls[calls - 1]!,
      columns: this.shapes[shape - 1]!,
      calls,
      shape,
      values,
    };
  }

  #stepsOf(event: RecordedEvent): readonly ResolvedCall[] {
    const isAction = (name: string): boolean =>
      this.spec.actions.some((each) => each.name === name);
    const recordedSteps = namedSteps(event, this.rules, isAction).map(({ name, args }) => ({
      name,
      args,
      action: this.model.actions.named(name),
    }));
    if (recordedSteps.length === 0) return [{ action: anyActionNumber, args: [] }];
    const unknownSteps = recordedSteps.filter(
      ({ name, action }) => action === undefined && name !== 'stutter',
    );
    for (const { name } of unknownSteps)
      this.#addUnknownName(event, `${name} is not an action of the spec`, () =>
        this.#actionNames(),
      );
    if (unknownSteps.length > 0) return [{ action: impossibleActionNumber, args: [] }];
    return this.#bindExtraArguments(event, recordedSteps).map(({ action, args }) =>
      action === undefined ? { action: stutterNumber, args: [] } : this.#resolveCall(action, args),
    );
  }

  /**
   * Adds parameters to the steps' actions, so that they take all recorded arguments. An argument
   * that is not a parameter may be a name that the action binds itself.
   */
  #bindExtraArguments(
    event: RecordedEvent,
    recordedSteps: readonly NamedStep[],
  ): readonly NamedStep[] {
    if (recordedSteps.every(({ args }) => unusedArguments(args, recordedSteps).length === 0))
      return recordedSteps;
    const steps = recordedSteps.map((step) => {
      const extendedAction = step.action && this.model.actions.withBoundNames(step.action);
      const isNeeded = unusedArguments(step.args, recordedSteps).some((name) =>
        extendedAction?.params.includes(name),
      );
      return isNeeded ? { ...step, action: extendedAction } : step;
    });
    for (const args of event.hasSpareArgs ? [] : event.args) {
      const owningSteps = steps.filter((step) => step.args === args);
      const actionNames = owningSteps.map(({ name }) => name).join(' and ');
      for (const name of unusedArguments(args, steps))
        this.#addUnknownName(event, `${actionNames} has no parameter ${name}`, () =>
          owningSteps.flatMap(({ action }) => action?.params ?? []),
        );
    }
    return steps;
  }

  #resolveCall(action: RecordableAction, values: Values): ResolvedCall {
    this.usedActions.add(action);
    const args = action.params.map((param) => {
      const value = values.get(param);
      if (value === undefined) return undefined;
      // Logs seldom contain whole messages, so only the recorded fields must match.
      return action.stateDependentParams.has(param) && isPlainRecord(value)
        ? entriesPattern(value, false)
        : patternOf(value);
    });
    return { action: action.number, args };
  }

  #checkVariable(name: string, location: RecordedPlace): void {
    if (this.#variables.includes(name)) return;
    this.#addUnknownName(location, `${name} is not a variable of the spec`, () => this.#variables);
  }

  #checkConstant(name: string, file: string): void {
    const { constants } = this.spec.declarations;
    if (constants.includes(name)) return;
    this.#addUnknownName(
      { file, line: 1 },
      `${name} is not a constant of the spec`,
      () => constants,
    );
  }

  #addUnknownName(
    location: RecordedPlace,
    problem: string,
    knownNames: () => readonly string[],
  ): void {
    const existing = this.#unknownNames.get(problem);
    if (existing === undefined)
      this.#unknownNames.set(problem, { at: citation(location), known: knownNames(), count: 1 });
    else existing.count += 1;
  }

  #throwUnknownNames(): never {
    const unknownNames = [...this.#unknownNames];
    const lines = unknownNames
      .slice(0, unknownNamesMax)
      .map(
        ([problem, { at, count }]) =>
          `${at}: ${problem.slice(0, 300)}${count > 1 ? ` (${count} times)` : ''}`,
      );
    const moreLines =
      unknownNames.length > unknownNamesMax
        ? [`and ${unknownNames.length - unknownNamesMax} more`]
        : [];
    const knownNames = new Set(unknownNames.map(([, each]) => each.known.join(', ') || '(none)'));
    throw new UsageError(
      'other-spec',
      [...lines, ...moreLines].join('\n'),
      `Use the names of the spec: ${this.spec.declarations.module} has ${[...knownNames].join('; ')}.`,
    );
  }
}

export function unrecordedVariables(
  variables: readonly string[],
  traces: readonly Pick<MergedTrace, 'starts' | 'events'>[],
): string[] {
  return variables.filter(
    (name) =>
      !traces.some(
        ({ starts, events }) =>
          starts.some(({ values }) => values.has(name)) ||
          events.some(({ changed }) => changed?.has(name)),
      ),
  );
}

/**
 * Lists the actions of an event, with composed actions expanded. If a name is both, the spec's
 * action takes precedence.
 */
export function namedSteps(
  { actions, args }: RecordedEvent,
  { composed }: TraceRules,
  isAction: (name: string) => boolean,
): { readonly name: string; readonly args: Values }[] {
  return actions.flatMap((action, i) => {
    const names =
      Object.hasOwn(composed, action) && !isAction(action) ? composed[action]! : [action];
    const actionArgs: Values = args[args.length > 1 ? i : 0] ?? new Map();
    return names.map((name) => ({ name, args: actionArgs }));
  });
}

/** Returns the names of the arguments that no step of the event takes with the same value. */
function unusedArguments(args: Values, steps: readonly NamedStep[]): string[] {
  const takesArgument = ({ action, args: stepArgs }: NamedStep, name: string): boolean =>
    action?.params.includes(name) === true &&
    (stepArgs === args ||
      (stepArgs.has(name) && tlaText(stepArgs.get(name)!) === tlaText(args.get(name)!)));
  return [...args.keys()].filter((name) => !steps.some((step) => takesArgument(step, name)));
}

function isPlainRecord(value: TlaValue): boolean {
  const key = value instanceof Map ? undefined : entriesOf(value)?.[0]?.[0];
  return typeof key === 'string' && !key.startsWith('#');
}

function throwPatternNotAllowed(place: RecordedPlace, subject: string): never {
  const next = 'Record the whole value there, without #partial, #size or #has.';
  throw new UsageError('bad-trace', `${citation(place)}: ${subject} cannot be a pattern`, next);
}

function changeText(change: RecordedChange, strings: RecordedStrings): string {
  if (change.kind === 'is') {
    const { value } = change;
    return hasPattern(value) ? encodePattern(patternOf(value), strings) : tlaText(value, strings);
  }
  const parts = change.parts.map(
    ({ path, kind, value }) =>
      `<<${tlaText(path, strings)}, "${kind}", ${tlaText(value, strings)}>>`,
  );
  return `<<${parts.join(', ')}>>`;
}
