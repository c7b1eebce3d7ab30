// What the spec makes of a state in the step that an event records, found by the engine. What must hold: the same as the
// generated module has TLC find: the action comes first, and its result is compared.

import type { Program } from '../engine/program.ts';
import { fromTla } from '../engine/fromTla.ts';
import { asFunction, changed, concat, subSequence } from '../engine/value/functions.ts';
import { filtered, isIn, union } from '../engine/value/sets.ts';
import { emptySet, equal, model, setOf, type Value } from '../engine/value/value.ts';
import type { PartChange } from '../recording/change.ts';
import type { Requirement } from '../spec/requirements.ts';
import { noneName } from './tools.ts';
import { anyAction, stutter, type PlannedEvent, type TracePlan } from './tracePlan.ts';

type State = readonly Value[];

interface Call {
  readonly action: number;
  /** Positions among the disjuncts of Next. */
  readonly disjuncts: readonly number[];
  readonly isOptional: boolean;
  readonly given: readonly Value[];
}

type Column =
  | { readonly kind: 'same' }
  | { readonly kind: 'free' }
  | { readonly kind: 'is'; readonly value: Value }
  | { readonly kind: 'parts'; readonly parts: readonly Part[] };

interface Part {
  readonly path: readonly Value[];
  readonly kind: PartChange['kind'];
  readonly value: Value;
}

const none = model(noneName);

export class RecordedSteps {
  readonly #program: Program;
  readonly #plan: TracePlan;
  readonly #required: readonly Requirement[];
  readonly #calls = new Map<number, readonly Call[]>();
  readonly #columns = new WeakMap<PlannedEvent, readonly Column[]>();
  readonly #silent: readonly Call[];

  constructor(program: Program, plan: TracePlan, required: readonly Requirement[]) {
    this.#required = required;
    this.#program = program;
    this.#plan = plan;
    const { actions } = plan.spec;
    this.#silent = plan.rules.silent.map((name) => {
      const at = actions.findIndex((each) => each.name === name);
      return this.#call(
        at + 1,
        actions[at]!.params.map(() => emptySet),
      );
    });
  }

  /** Initial states in which the variables are what was recorded. */
  starts(recorded: readonly (readonly [string, Value])[]): State[] {
    const { variables, next } = this.#program;
    const given = recorded.map(([name, value]) => [variables.indexOf(name), value] as const);
    const found: State[] = [];
    this.#program.init(() => {
      if (given.every(([i, value]) => equal(next[i]!, value))) found.push([...next]);
    });
    return found.filter(
      (state) => this.#holds('initial', state, state) && this.#holds('state', state, state),
    );
  }

  /** Whether the step and the state that it leads to satisfy every requirement. */
  isSafe(now: State, next: State): boolean {
    return this.#holds('step', now, next) && this.#holds('state', next, next);
  }

  #holds(kind: Requirement['kind'], now: State, next: State): boolean {
    if (this.#required.length === 0) return true;
    const program = this.#program;
    program.setStep(now, next);
    return this.#required.every((each, i) => each.kind !== kind || program.steps[i]!.holds());
  }

  /** How many steps of the spec it is. */
  partsOf(event: PlannedEvent): number {
    return this.#callsOf(event).length;
  }

  /** What one of these steps leads to. */
  after(event: PlannedEvent, part: number, now: State): readonly State[] {
    return this.#taken(this.#callsOf(event)[part]!, now);
  }

  silentlyAfter(now: State): readonly State[] {
    return this.#silent
      .flatMap((call) => this.#taken(call, now))
      .filter((next) => this.isSafe(now, next));
  }

  /** Was what the event says changed, from before its first step to after its last? */
  fits(event: PlannedEvent, old: State, next: State): boolean {
    return this.#columnsOf(event).every((column, i) => {
      if (column.kind === 'free') return true;
      if (column.kind === 'same') return equal(next[i]!, old[i]!);
      if (column.kind === 'is') return equal(next[i]!, column.value);
      const value = column.parts.reduce((all, each) => put(all, each.path, each), old[i]!);
      return equal(next[i]!, value);
    });
  }

  #taken({ action, disjuncts, isOptional, given }: Call, now: State): readonly State[] {
    if (action === stutter) return [now];
    const program = this.#program;
    const found: State[] = [];
    const take = (): void => void found.push([...program.next]);
    if (action === anyAction) program.step(now, take);
    else for (const disjunct of disjuncts) program.act(disjunct, now, given, take);
    if (action === anyAction || (isOptional && found.length === 0)) found.push(now);
    return found;
  }

  #callsOf({ calls: number }: PlannedEvent): readonly Call[] {
    let calls = this.#calls.get(number);
    if (calls === undefined) {
      calls = this.#plan.calls[number - 1]!.map(({ action, values }) =>
        this.#call(
          action,
          values.map((value) => (value === undefined ? emptySet : setOf([fromTla(value)]))),
        ),
      );
      this.#calls.set(number, calls);
    }
    return calls;
  }

  #call(action: number, given: readonly Value[]): Call {
    const { spec, rules } = this.#plan;
    const name = spec.actions[action - 1]?.name;
    const disjuncts = spec.disjuncts.flatMap((each, i) => (each.action === name ? [i] : []));
    const isOptional = name !== undefined && rules.optional.includes(name);
    return { action, disjuncts, isOptional, given };
  }

  #columnsOf(event: PlannedEvent): readonly Column[] {
    let columns = this.#columns.get(event);
    if (columns === undefined) {
      const shape = this.#plan.shapes[event.shape - 1]!;
      columns = this.#program.variables.map((name, i) => columnOf(event, name, shape[i] ?? 'free'));
      this.#columns.set(event, columns);
    }
    return columns;
  }
}

function columnOf({ event, isSpoilt }: PlannedEvent, name: string, kind: Column['kind']): Column {
  if (kind === 'same' || kind === 'free') return { kind };
  if (isSpoilt) return { kind: 'is', value: none };
  const change = event.changed!.get(name)!;
  if (change.kind === 'is') return { kind: 'is', value: fromTla(change.value) };
  const parts = change.parts.map(({ path, kind: how, value }) => ({
    path: path.map((each) => fromTla(each)),
    kind: how,
    value: fromTla(value),
  }));
  return { kind: 'parts', parts };
}

/** A place that is not there makes what equals nothing. */
function put(old: Value, [key, ...path]: readonly Value[], part: Part): Value {
  if (key !== undefined) {
    const whole = asFunction(old);
    if (!isIn(key, whole.domain.set)) return none;
    const at = whole.domain.at(key);
    return changed(whole, at, put(whole.values[at]!, path, part));
  }
  const { kind, value } = part;
  switch (kind) {
    case 'put':
      return value;
    case 'add':
      return union(old, value);
    case 'remove':
      return filtered(old, value, false);
    case 'append':
      return concat(old, value);
    case 'drop':
      return subSequence(old, (value as number) + 1, asFunction(old).values.length);
  }
}
