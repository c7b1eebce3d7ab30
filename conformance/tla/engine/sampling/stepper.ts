// Takes single steps of a compiled model, and checks them. As in TLC, a step that leaves the
// constraints is checked and prevents a deadlock, but no path continues from it.

import type { Random } from '../../../base/runtime/random.ts';
import { ifEvaluable, isSame } from '../filters.ts';
import { fromBytes, instantiateCode, type CompiledFunctions, type State } from '../program.ts';
import { FirstSeenOrder } from '../value/tlcOrder.ts';
import { Composite, hashOf, type Fcn, type SetLike, type Value } from '../value/value.ts';
import { variableBit } from '../variableBit.ts';
import { Checker, errorFailure } from './checker.ts';
import { Chooser } from './chooser.ts';
import type { CompiledModel, Failure, Label, SampledStep, SamplingModel, Step } from './types.ts';

/** Thrown to end the search, or an attempt to shrink a trace. */
export class Counterexample extends Error {
  constructor(
    readonly failure: Failure,
    readonly last: Step | undefined,
  ) {
    super(failure.kind);
  }
}

export function pathTo(last: Step | undefined): Step[] {
  const path: Step[] = [];
  for (let step = last; step !== undefined; step = step.parent) path.push(step);
  return path.reverse();
}

/** A lazy value would keep alive all the values from which it was built. */
export const explicit = (value: Value): Value =>
  value instanceof Composite ? (value as SetLike | Fcn).materialize() : value;

/** Limits the steps of a move. `Chooser` explains `wanted` and `paused`. */
export interface Restriction {
  readonly accepts?: (step: Step) => boolean;
  readonly wanted?: Chooser['wanted'];
  readonly paused?: number;
}

/** A move may have thousands of steps, none of which a restriction accepts. */
const rejectionsMax = 100;

export class Stepper {
  readonly compiled: CompiledModel;
  readonly checker: Checker;
  readonly chooser: Chooser;
  readonly functions: CompiledFunctions;
  /** Tells which process took a step. The processes are known only after the first state. */
  actorOf: (before: State, after: State) => Value | undefined = () => undefined;
  /** By move, the solutions that stuttered or left the constraints. */
  readonly idleSteps: (number | undefined)[] = [];
  readonly #moves: readonly (() => unknown)[];
  readonly #next: Value[] = [];
  #from: Step | undefined;
  #move = -1;
  #rejections = 0;
  #accepts: Restriction['accepts'];
  #accepted: Step | undefined;
  /** Counts all solutions of the moves, including those that stutter or are not accepted. */
  #solutionCount = 0;

  constructor(
    { code, variables }: SamplingModel,
    random: Random,
    readonly checkDeadlock: boolean,
  ) {
    this.compiled = fromBytes<CompiledModel>(code);
    const order = new FirstSeenOrder(this.compiled.rules);
    this.functions = instantiateCode(this.compiled, { order, next: this.#next }).functions;
    this.#moves = this.compiled.moves.map(({ id }) => this.functions[id]!);
    this.checker = new Checker(this.compiled.conjuncts, this.functions, variables.length);
    this.chooser = new Chooser(random);
    this.functions['setListener']!(this.chooser);
    this.functions['listen']!(() => this.#onSolution());
  }

  /** Returns a random step of the move that changes the state, or an initial state without `from`. */
  take(
    from?: Step,
    move = -1,
    { accepts, wanted, paused = 0 }: Restriction = {},
  ): Step | undefined {
    const { chooser } = this;
    chooser.depth = 0;
    chooser.isDone = false;
    chooser.isInitial = from === undefined;
    chooser.wanted = wanted;
    chooser.paused = paused;
    this.#rejections = 0;
    this.#from = from;
    this.#move = move;
    this.#accepts = accepts;
    this.#accepted = undefined;
    this.functions['set']!(from?.state ?? []);
    try {
      (from ? this.#moves[move]! : this.functions['init']!)();
    } catch (error) {
      throw error instanceof Counterexample ? error : new Counterexample(errorFailure(error), from);
    }
    return this.#accepted;
  }

  /** Takes the step that is most like `old`, from another state. */
  repeat(from: Step, old: Label): Step | undefined {
    return this.take(from, old.move, {
      accepts: ({ actor }) => actor === old.actor,
      wanted: old.choices,
    });
  }

  /** Evaluates every move, and throws if that fails or if the state is a deadlock. */
  expand(from: Step): void {
    const before = this.#solutionCount;
    this.#moves.forEach((_, move) => this.take(from, move, { accepts: () => false }));
    if (this.checkDeadlock && this.#solutionCount === before)
      throw new Counterexample({ kind: 'deadlock' }, from);
  }

  labelled(last: Step | undefined): SampledStep[] {
    const { functions, compiled } = this;
    return pathTo(last).map(({ state, parent, move }) => {
      if (parent === undefined) return { state, label: undefined };
      functions['setStep']!(parent.state, state);
      // The step check also evaluates other actions, which may have no value in this state.
      const args = ifEvaluable(() => functions['allowing']!() as Value[] | undefined);
      const action = args && compiled.labels[functions['lastTried']!() as number];
      return { state, label: { action: action ?? compiled.moves[move]!.name, args: args ?? [] } };
    });
  }

  #onSolution(): void {
    this.#solutionCount++;
    const step = this.chooser.isDone ? undefined : this.#readStep();
    if (step === undefined) return;
    if (this.#accepts?.(step) === false) {
      this.chooser.isDone = ++this.#rejections >= rejectionsMax;
      return;
    }
    const isWithinConstraints = this.checker.isWithinConstraints(step);
    const failure = this.checker.check(step);
    if (failure !== undefined) throw new Counterexample(failure, step);
    if (!isWithinConstraints) return this.#countIdleStep();
    this.#accepted = step;
    this.chooser.isDone = true;
  }

  #countIdleStep(): undefined {
    if (this.#from) this.idleSteps[this.#move] = (this.idleSteps[this.#move] ?? 0) + 1;
  }

  /** Returns undefined if the step stutters. An unchanged variable keeps its object. */
  #readStep(): Step | undefined {
    const parent = this.#from;
    const next = this.#next;
    let changed = 0;
    for (let i = 0; i < next.length; i++) {
      const old = parent?.state[i];
      if (next[i] === old) continue;
      const value = explicit(next[i]!);
      const hash = hashOf(value);
      const isUnchanged = old !== undefined && hash === hashOf(old) && isSame(value, old);
      next[i] = isUnchanged ? old : value;
      if (!isUnchanged) changed |= variableBit(i);
    }
    if (changed === 0 && parent !== undefined) return this.#countIdleStep();
    const state = next.slice();
    const move = this.#move;
    const choices = this.chooser.trail.slice(0, this.chooser.depth);
    let cost = (parent?.cost ?? 0) + 1024;
    for (const each of choices) if (typeof each === 'number') cost += Math.min(Math.abs(each), 100);
    const actor = parent && this.actorOf(parent.state, state);
    const depth = (parent?.depth ?? 0) + 1;
    return { state, parent, depth, move, choices, cost, changed, actor };
  }
}
