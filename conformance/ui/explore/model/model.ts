// A TLA+ model compiled to JavaScript for the explorer, which also runs it in a browser. Its data
// is JSON, and its code contains no text of the spec. The compiled code holds one step at a time,
// so a visitor callback must not call back into the model.

import {
  compareByHash,
  falseOnError,
  hashOf,
  probeValues,
  spend,
  truth,
  Unassigned,
  type ProbeLabels,
  type Value,
} from '../../../tla/engine/entry/values.ts';
import type { PartialState, State } from '../../../tla/engine/entry/programs.ts';
import type {
  ActionListener,
  BoundValues,
  LazyArguments,
} from '../../../tla/engine/entry/terms.ts';
import type { Span } from '../../../tla/spec/syntax.ts';
import type { FalsePart } from '../api.ts';
import {
  instantiate,
  setStates,
  type Compiled,
  type CompiledFormula,
  type Functions,
  type UnitData,
} from '../../../tla/expression/unit.ts';

export type { PartialState, State };

export interface CompiledProperty extends CompiledFormula {
  /** The name of the compiled function that reports the innermost false part, if there is one. */
  readonly causeEntry: string;
}

/** A part of a property that may make it false. */
export interface PropertyPart extends ProbeLabels {
  readonly text: string;
  readonly span: Span;
}

export interface ModelData extends UnitData {
  readonly init: Span;
  /** The disjuncts of Next. Several may have one name. */
  readonly disjuncts: readonly CompiledFormula[];
  readonly parameterNames: Readonly<Record<string, readonly string[]>>;
  /** The source span of each conjunct, indexed by the numbers that a `Trail` receives. */
  readonly conjuncts: readonly Span[];
  /** The variables from which some action picks an element with `\E`. */
  readonly pickedFrom: readonly string[];
  readonly constants: readonly CompiledFormula[];
  readonly assumptions: readonly CompiledFormula[];
  readonly invariants: readonly CompiledProperty[];
  readonly initialProperties: readonly CompiledProperty[];
  readonly actionProperties: readonly CompiledProperty[];
  /** Indexed by the numbers that a `causeEntry` reports. */
  readonly propertyParts: readonly PropertyPart[];
  readonly constraints: readonly CompiledFormula[];
  readonly actionConstraints: readonly CompiledFormula[];
  readonly temporalProperties: readonly string[];
  /**
   * The location of a safety conjunct that the specification has besides Init and Next. It may
   * forbid steps of Next.
   */
  readonly restriction: Span | undefined;
  readonly checksDeadlock: boolean;
  /** What `bisim check` says if a formula leaves a variable without a value, where the text shows why. */
  readonly unassigned: readonly Omission[];
}

export interface Omission {
  /** The name of an action, or `init`, or `step` for any action. */
  readonly formula: string;
  readonly variable: string;
  readonly text: string;
}

export interface NamedValue {
  readonly name: string;
  readonly value: Value;
}

/** The evaluation of an action for one list of arguments. */
class Attempt {
  args: readonly NamedValue[] = [];
  /** Whether each conjunct that was reached ever held. */
  readonly outcomes = new Map<number, boolean>();
  lastFailed: number | undefined;

  /**
   * The conjuncts that never held. A conjunct that held for some choice does not disable the
   * action, and the conjuncts after a false one are never reached.
   */
  get neverHeld(): number[] {
    return [...this.outcomes].filter(([, held]) => !held).map(([conjunct]) => conjunct);
  }

  /**
   * The conjuncts to blame if the action is disabled. Under `\A`, the one that failed may have held
   * for an earlier element, so this falls back to the last conjunct that failed.
   */
  get falseConjuncts(): number[] {
    const { neverHeld, lastFailed } = this;
    return neverHeld.length > 0 || lastFailed === undefined ? neverHeld : [lastFailed];
  }
}

/**
 * Records the evaluation of an action: its arguments, the values that `\E` has chosen, and which
 * conjuncts hold.
 */
export class Trail implements ActionListener {
  readonly picked: NamedValue[] = [];
  /** The evaluation of the quantifiers and conjuncts that enclose the action in Next. */
  readonly enclosing = new Attempt();
  readonly attempts: Attempt[] = [];
  current: Attempt | undefined;
  #args: LazyArguments = [];
  /** The length of `picked` before each conjunct that holds. */
  readonly #pickedCounts: number[] = [];
  readonly #attemptsMax: number;

  /**
   * Conjuncts are recorded for at most `attemptsMax` lists of arguments, and by default for none.
   */
  constructor(attemptsMax = 0) {
    this.#attemptsMax = attemptsMax;
    if (attemptsMax > 0) this.current = this.enclosing;
  }

  /** The current action's arguments, without those that have no finite value. */
  get args(): NamedValue[] {
    const args: NamedValue[] = [];
    for (const [{ text: name }, evaluate] of this.#args)
      falseOnError(() => {
        const value = evaluate();
        hashOf(value);
        args.push({ name, value });
        return true;
      });
    return args;
  }

  enterAction(args: LazyArguments): void {
    this.#args = args;
    this.current = undefined;
    if (this.attempts.length >= this.#attemptsMax) return;
    this.current = new Attempt();
    this.current.args = this.args;
    this.attempts.push(this.current);
  }

  leaveAction(): void {
    if (this.#attemptsMax > 0) this.current = this.enclosing;
  }

  enter(conjunct: number, _next: unknown, bound?: BoundValues): void {
    this.#pickedCounts.push(this.picked.length);
    if (bound) for (const [{ text: name }, value] of bound) this.picked.push({ name, value });
    this.current?.outcomes.set(conjunct, true);
  }

  leave(): void {
    this.picked.length = this.#pickedCounts.pop()!;
  }

  fail(conjunct: number): void {
    const { current } = this;
    if (current === undefined) return;
    current.lastFailed = conjunct;
    if (!current.outcomes.has(conjunct)) current.outcomes.set(conjunct, false);
  }
}

export interface ExplorerStep {
  /** Undefined for a first state. */
  readonly action: string | undefined;
  readonly args: readonly NamedValue[];
  /** The values that `\E` chose within the action. */
  readonly picked: readonly NamedValue[];
  readonly state: State;
}

/** Returns whether to continue the enumeration. */
type Visitor<T> = (found: T) => boolean;

export interface StepFilter {
  /** The actions to run. Default: all. */
  readonly actions?: readonly string[] | undefined;
  /**
   * Known values of the initial state. Init only tests these values, instead of enumerating the
   * variables.
   */
  readonly known?: PartialState;
  readonly trail?: Trail;
}

const stopSignal = new Error('the visitor stopped the enumeration');
/**
 * The number of steps that one visit charges to the time budget. A visitor does much more work than
 * one iteration of a quantifier.
 */
const visitCost = 20;

/** Unlike `=`, this accepts values of different types. */
export const isSameValue = (a: Value, b: Value): boolean => a === b || compareByHash(a, b) === 0;

export class Model {
  readonly data: ModelData;
  /** The first disjunct of each name. */
  readonly actions: readonly CompiledFormula[];
  readonly #functions: Functions;
  readonly #next: Value[] = [];

  constructor(compiled: Compiled<ModelData>) {
    this.data = compiled.data;
    this.#functions = instantiate(compiled, this.#next);
    this.actions = this.data.disjuncts.filter(
      (disjunct, _, all) => all.find(({ name }) => name === disjunct.name) === disjunct,
    );
  }

  hasAction(action: string | undefined): boolean {
    return this.actions.some(({ name }) => name === action);
  }

  value({ entry }: CompiledFormula, previous: State | undefined, state: State): Value {
    setStates(this.#functions, previous ?? state, state);
    return this.#functions[entry]!() as Value;
  }

  holds(formula: CompiledFormula, previous: State | undefined, state: State): boolean {
    return truth(this.value(formula, previous, state));
  }

  falsePart(
    { causeEntry }: CompiledProperty,
    previous: State | undefined,
    state: State,
  ): FalsePart | undefined {
    let found: FalsePart | undefined;
    const fail = (index: number, values: readonly (() => Value)[]): void => {
      const part = this.data.propertyParts[index]!;
      found = { text: part.text, span: part.span, ...probeValues(part, values) };
    };
    this.#functions['setListener']!({ fail });
    setStates(this.#functions, previous ?? state, state);
    this.#functions[causeEntry]!();
    return found;
  }

  /** The properties that apply to a state after `previous`, or to an initial state. */
  propertiesAfter(previous: State | undefined): readonly CompiledProperty[] {
    return previous === undefined ? this.data.initialProperties : this.data.actionProperties;
  }

  /** The constraints of the cfg that are false of a step, or of a first state. */
  falseConstraints(previous: State | undefined, state: State): CompiledFormula[] {
    const { constraints, actionConstraints } = this.data;
    return [...constraints, ...(previous ? actionConstraints : [])].filter(
      (formula) => !this.holds(formula, previous, state),
    );
  }

  /** Visits the successors of `from`, or the initial states. Returns false if it was stopped. */
  eachState(from: State | undefined, visit: Visitor<State>): boolean {
    return this.#run(from === undefined ? 'init' : 'step', from ?? [], [], visit);
  }

  /** Like `eachState`, but slower, and with the action of each step. A step may repeat. */
  eachStep(
    from: State | undefined,
    { actions, known = [], trail = new Trail() }: StepFilter,
    visit: Visitor<ExplorerStep>,
  ): boolean {
    if (from === undefined)
      return this.#run('init', [], known, (state) =>
        visit({ action: undefined, args: [], picked: [], state }),
      );
    this.#functions['setListener']!(trail);
    return this.data.disjuncts
      .filter(({ name }) => actions?.includes(name) ?? true)
      .every(({ name: action, entry }) =>
        this.#run(entry, from, [], (state) =>
          visit({ action, args: trail.args, picked: [...trail.picked], state }),
        ),
      );
  }

  #run(entry: string, from: State, known: PartialState, visit: Visitor<State>): boolean {
    setStates(this.#functions, from, known);
    this.#functions['listen']!(() => {
      spend(visitCost);
      if (!visit([...this.#next])) throw stopSignal;
    });
    try {
      this.#functions[entry]!();
      return true;
    } catch (error) {
      if (error === stopSignal) return false;
      if (error instanceof Unassigned) this.#explainUnassigned(error, entry);
      throw error;
    }
  }

  /** The engine knows a variable only by its number. */
  #explainUnassigned(error: Unassigned, entry: string): void {
    if (error.problem?.kind !== 'unassigned') return;
    const { variables, disjuncts, unassigned } = this.data;
    const variable = variables[error.problem.variable]!;
    const formula = disjuncts.find((each) => each.entry === entry)?.name ?? entry;
    const known = unassigned.find((each) => each.formula === formula && each.variable === variable);
    const name = entry === 'init' ? variable : `${variable}'`;
    error.message = known?.text ?? `${name} is read before it has a value, or is never given one`;
  }
}
