// The engine's successors of a state under a recorded event. As in the module generated for TLC, the
// action runs first and its result is compared afterwards.

import type { ActionProgram, CompileActions, State } from '../engine/actionProgram.ts';
import { fromTla } from '../engine/fromTla.ts';
import type { Program } from '../engine/program.ts';
import { AssertFailed, NoValue } from '../engine/refused.ts';
import type { ArgumentFilter } from '../engine/routeSteps.ts';
import type { Value } from '../engine/value/value.ts';
import { variableBit } from '../engine/variableBit.ts';
import { placeIn } from '../engine/whereFailed.ts';
import { patternOf, type Pattern } from '../recording/pattern.ts';
import type { RecordedStart } from '../recording/recording.ts';
import type { RecordableAction } from '../spec/recordableActions.ts';
import type { Requirement } from '../spec/requirements.ts';
import { placeOf, type Span } from '../spec/syntax.ts';
import { modelValue } from '../value/value.ts';
import { oneLine } from './guards.ts';
import { filterOf, isSame, matcherOf, updaterOf, valueIfAny } from './matching.ts';
import type { FalseGuard } from './rejection.ts';
import { noneName } from './tools.ts';
import {
  anyAction,
  stutter,
  type ResolvedCall,
  type ResolvedEvent,
  type TracePlan,
} from './tracePlan.ts';

type Comparison = (old: Value, next: Value) => boolean;

export interface Observation {
  readonly column: number;
  readonly pattern: Pattern;
}

/** An action cannot be evaluated in a state that the run may have reached. */
export class ActionError extends NoValue {}

/** Unlike other evaluation errors, a failed `Assert` rejects the run. */
export class FailedAssertion extends ActionError {
  constructor(
    message: string,
    readonly guard: FalseGuard,
    readonly state: State,
  ) {
    super(message);
  }
}

const impossible = { kind: 'is', value: modelValue(noneName) } as const;
const recentMax = 256;

const unchanged: Comparison = (old, next) => isSame(next, old);
const unconstrained: Comparison = () => true;

function comparisonOf(
  { event, columns, isSpoilt }: ResolvedEvent,
  name: string,
  column: number,
): Comparison {
  const kind = columns[column] ?? 'free';
  if (kind === 'free') return unconstrained;
  if (kind === 'same') return unchanged;
  const change = isSpoilt ? impossible : event.changed!.get(name)!;
  if (change.kind === 'is') {
    const matches = matcherOf(patternOf(change.value));
    return (_, next) => matches(next);
  }
  const update = updaterOf(change.parts);
  return (old, next) => {
    const recorded = update(old);
    return recorded !== undefined && isSame(next, recorded);
  };
}

/** Caches recent results only: a search revisits nearby events, but a run may have millions. */
function memoized<K, V>(compute: (key: K) => V): (key: K) => V {
  let recent = new Map<K, V>();
  return (key) => {
    let value = recent.get(key);
    if (value === undefined) {
      if (recent.size >= recentMax) recent = new Map();
      recent.set(key, (value = compute(key)));
    }
    return value;
  };
}

export class RecordedSteps {
  #actions: ActionProgram;
  readonly #filtersOf = memoized(({ args }: ResolvedCall) => args.map(filterOf));
  readonly #comparisonsOf = memoized((event: ResolvedEvent) =>
    this.program.variables.map((name, i) => comparisonOf(event, name, i)),
  );

  constructor(
    private readonly program: Program,
    readonly compile: CompileActions,
    readonly plan: TracePlan,
  ) {
    this.#actions = compile({ actions: [...plan.used] });
  }

  observedIn(starts: readonly RecordedStart[]): readonly Observation[] {
    return starts.flatMap(({ values }) =>
      [...values].map(([name, value]) => ({
        column: this.program.variables.indexOf(name),
        pattern: patternOf(value),
      })),
    );
  }

  #knownIn(starts: readonly RecordedStart[]): readonly (Value | undefined)[] {
    const known: (Value | undefined)[] = this.program.variables.map(() => undefined);
    for (const { column, pattern } of this.observedIn(starts)) {
      if (pattern.kind === 'is') known[column] = fromTla(pattern.value);
    }
    return known;
  }

  /** The states that match the recorded start, whether or not they satisfy the requirements. */
  initialStates(starts: readonly RecordedStart[]): readonly State[] {
    const snapshot = this.#knownIn(starts.filter(({ isSnapshot }) => isSnapshot));
    const known = this.#knownIn(starts.filter(({ isSnapshot }) => !isSnapshot));
    // Init may have no value if a recorded one has the wrong type. It is enumerated then.
    const states = snapshot.includes(undefined)
      ? (valueIfAny(() => this.#actions.initialStates(known)) ?? this.#actions.initialStates([]))
      : [snapshot as State];
    return this.observedIn(starts).reduce(
      (left, { column, pattern }) => {
        const matches = matcherOf(pattern);
        return left.filter((state) => matches(state[column]!));
      },
      states.map((state) => state.map((value, i) => snapshot[i] ?? value)),
    );
  }

  starts(recorded: readonly RecordedStart[]): readonly State[] {
    return this.initialStates(recorded).filter((state) => !this.violatedAtStart(state, recorded));
  }

  violatedAtStart(state: State, recorded: readonly RecordedStart[]): Requirement | undefined {
    const isInitial = !recorded.some(({ isSnapshot }) => isSnapshot);
    const initial = isInitial ? this.#violated('initial', state, state) : undefined;
    return initial ?? this.#violated('state', state, state);
  }

  /** The first requirement that the step, or the state that it leads to, violates. */
  violatedBy(now: State, next: State): Requirement | undefined {
    // An invariant held before the step, so it is evaluated only if one of its variables changed.
    const changed = next.reduce<number>(
      (bits, value, i) => (value === now[i] ? bits : bits | variableBit(i)),
      0,
    );
    return this.#violated('step', now, next) ?? this.#violated('state', next, next, changed);
  }

  isSafe(now: State, next: State): boolean {
    return this.violatedBy(now, next) === undefined;
  }

  #violated(
    kind: Requirement['kind'],
    now: State,
    next: State,
    changed?: number,
  ): Requirement | undefined {
    const { required } = this.plan.model;
    if (required.length === 0) return undefined;
    this.program.setStep(now, next);
    return required.find((each, i) => {
      const { reads, holds } = this.program.steps[i]!;
      return each.kind === kind && (changed === undefined || (reads & changed) !== 0) && !holds();
    });
  }

  after(call: ResolvedCall, now: State): readonly State[] {
    if (call.action === stutter) return [now];
    if (call.action === anyAction) return [...this.#anyStep(now), now];
    const action = this.plan.model.actions.at(call.action);
    if (action === undefined) return [];
    const found = this.#act(action, now, this.#filtersOf(call));
    return found.length === 0 && this.plan.rules.optional.includes(action.name) ? [now] : found;
  }

  silentlyAfter(now: State): readonly State[] {
    return this.plan.silent.flatMap((call) => this.after(call, now));
  }

  /** Whether the variables changed as recorded, from before the event's first step to after its last. */
  fits(event: ResolvedEvent, old: State, next: State): boolean {
    return this.#comparisonsOf(event).every((holds, i) => holds(old[i]!, next[i]!));
  }

  /** The columns that did not change as recorded. */
  misfits(event: ResolvedEvent, old: State, next: State): number[] {
    return this.#comparisonsOf(event).flatMap((holds, i) => (holds(old[i]!, next[i]!) ? [] : [i]));
  }

  #anyStep(now: State): readonly State[] {
    const { program } = this;
    const found: State[] = [];
    try {
      program.step(now, () => void found.push([...program.next]));
    } catch (error) {
      if (!(error instanceof NoValue)) throw error;
      throw this.#failure(error, this.plan.spec.next, placeIn(program.noting(), now), now);
    }
    return found;
  }

  #act(action: RecordableAction, now: State, filters: readonly ArgumentFilter[]): readonly State[] {
    if (!this.#actions.has(action)) this.#actions = this.compile({ actions: [...this.plan.used] });
    const found: State[] = [];
    try {
      this.#actions.act(action, now, filters, (next) => found.push(next));
    } catch (error) {
      if (!(error instanceof NoValue)) throw error;
      const noting = this.compile({ actions: [action], isNoting: true });
      valueIfAny(() => noting.act(action, now, filters, () => undefined));
      throw this.#failure(error, action.name, noting.failedAt(), now);
    }
    return found;
  }

  #failure(error: NoValue, action: string, span: Span | undefined, now: State): ActionError {
    if (span === undefined || span.line === 0) return new ActionError(error.message);
    const message = `${span.module}.tla:${span.line}:${span.column}: ${error.message}`;
    if (!(error instanceof AssertFailed)) return new ActionError(message);
    const text = oneLine(this.plan.model.text(span));
    return new FailedAssertion(message, { action, text, ...placeOf(span) }, now);
  }
}
