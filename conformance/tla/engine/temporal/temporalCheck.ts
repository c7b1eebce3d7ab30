// Checks temporal properties on the state graph that a search records. Each step is labelled with a
// letter: the truth values of the formula's atomic predicates. The negated property is translated
// into an automaton (a tableau), and a violation is an accepting cycle in the product of the graph
// and that automaton. Fairness conjuncts are tested on the strongly connected components of the
// product instead, because each would multiply the size of the tableau.

import { components, type Arc } from '../../../base/collections/components.ts';
import type { Program } from '../program.ts';
import { spend } from '../value/budget.ts';
import type { Value } from '../value/value.ts';
import { Tableau, type Fairness, type Formula, type Letter } from './tableau.ts';

interface LabelledStep {
  readonly to: number;
  readonly letter: Letter;
}

export interface LabelledGraph {
  readonly initial: readonly number[];
  /** The outgoing steps of each state, including its stuttering step. */
  readonly steps: readonly (readonly LabelledStep[])[];
}

/** An infinite behaviour: the states of `prefix`, and then those of `cycle` repeated for ever. */
interface StateLasso {
  readonly prefix: readonly number[];
  readonly cycle: readonly number[];
}

interface ProductNode {
  readonly state: number;
  readonly obligations: bigint;
  readonly parent: number;
}

type Transition = Arc & LabelledStep;
/** A kind of transition that the cycle must contain. */
type Goal = (transition: Transition) => boolean;

/** Returns the path from a root to `node`. `parentOf` returns a negative number for a root. */
export function pathTo(node: number, parentOf: (node: number) => number): number[] {
  const path: number[] = [];
  for (let at = node; at >= 0; at = parentOf(at)) path.push(at);
  return path.reverse();
}

function* product(
  graph: LabelledGraph,
  tableau: Tableau,
): Generator<void, [ProductNode[], Transition[]]> {
  const nodes: ProductNode[] = [];
  const numbers = new Map<bigint, Map<number, number>>();
  const numberOf = (state: number, obligations: bigint, parent: number): number => {
    let byState = numbers.get(obligations);
    if (byState === undefined) numbers.set(obligations, (byState = new Map<number, number>()));
    if (!byState.has(state)) byState.set(state, nodes.push({ state, obligations, parent }) - 1);
    return byState.get(state)!;
  };
  for (const state of graph.initial) numberOf(state, tableau.initial, -1);
  const transitions: Transition[] = [];
  for (const [from, { state, obligations }] of nodes.entries()) {
    for (const { to, letter } of graph.steps[state] ?? [])
      for (const next of tableau.next(obligations, letter))
        transitions.push({ from, to: numberOf(to, next, from), letter });
    yield;
  }
  return [nodes, transitions];
}

/** Builds a cycle that starts at the first node of a component and meets all goals. */
function cycleThrough(component: readonly Transition[], goals: readonly Goal[]): Transition[] {
  const outgoing = groupBy(component, ({ from }) => from);
  const start = component[0]!.from;
  const cycle: Transition[] = [];
  const extend = (goal: Goal): void => {
    const incomingTransitions = new Map<number, Transition | undefined>([
      [cycle.at(-1)?.to ?? start, undefined],
    ]);
    for (const node of incomingTransitions.keys()) {
      const last = outgoing.get(node)!.find(goal);
      if (last !== undefined) {
        for (const each of pathTo(node, (at) => incomingTransitions.get(at)?.from ?? -1).slice(1))
          cycle.push(incomingTransitions.get(each)!);
        cycle.push(last);
        return;
      }
      for (const each of outgoing.get(node)!)
        if (!incomingTransitions.has(each.to)) incomingTransitions.set(each.to, each);
    }
  };
  for (const goal of goals) if (!cycle.some(goal)) extend(goal);
  if (cycle.at(-1)?.to !== start) extend(({ to }) => to === start);
  return cycle;
}

function fairCycle(
  transitions: readonly Transition[],
  goals: readonly Goal[],
  strongFairness: readonly Fairness[],
): Transition[] | undefined {
  const takes =
    ({ taken }: Fairness): Goal =>
    ({ letter }) =>
      letter[taken]!;
  for (const component of innerEdges(transitions)) {
    spend(component.length);
    if (!goals.every((goal) => component.some(goal))) continue;
    const enabledFairness = strongFairness.filter(({ enabled }) =>
      component.some(({ letter }) => letter[enabled]),
    );
    const starved = enabledFairness.find((each) => !component.some(takes(each)));
    if (starved === undefined)
      return cycleThrough(component, [...goals, ...enabledFairness.map(takes)]);
    // A fair cycle may still avoid the states that enable the starved action.
    const cycle = fairCycle(
      component.filter(({ letter }) => !letter[starved.enabled]),
      goals,
      strongFairness,
    );
    if (cycle !== undefined) return cycle;
  }
  return undefined;
}

const conjuncts = (formula: Formula): readonly Formula[] =>
  formula.kind === 'and' ? formula.parts.flatMap(conjuncts) : [formula];

export function* findLasso(
  graph: LabelledGraph,
  formula: Formula,
): Generator<void, StateLasso | undefined> {
  const parts = conjuncts(formula);
  const fairness = parts.filter((part) => 'taken' in part);
  const tableau = new Tableau({ kind: 'and', parts: parts.filter((part) => !('taken' in part)) });
  const [nodes, transitions] = yield* product(graph, tableau);
  const goals: Goal[] = [];
  for (const eventuality of tableau.eventualities)
    goals.push(({ to }) => (nodes[to]!.obligations & eventuality) === 0n);
  // Strong fairness implies weak fairness.
  for (const { enabled, taken } of fairness)
    goals.push(({ letter }) => !letter[enabled] || letter[taken]!);
  const cycle = fairCycle(
    transitions,
    goals,
    fairness.filter(({ kind }) => kind === 'strong'),
  );
  if (cycle === undefined) return undefined;
  const prefix = pathTo(cycle[0]!.from, (node) => nodes[node]!.parent).slice(0, -1);
  return {
    prefix: prefix.map((node) => nodes[node]!.state),
    cycle: cycle.map(({ from }) => nodes[from]!.state),
  };
}

function groupBy<T>(items: readonly T[], keyOf: (item: T) => number): Map<number, T[]> {
  const groups = new Map<number, T[]>();
  for (const item of items) {
    const group = groups.get(keyOf(item));
    if (group === undefined) groups.set(keyOf(item), [item]);
    else group.push(item);
  }
  return groups;
}

/** The edges within each strongly connected component, in their given order. */
function innerEdges<E extends Arc>(edges: readonly E[]): E[][] {
  spend(edges.length);
  const denseNumbers = new Map<number, number>();
  const numberOf = (node: number): number =>
    denseNumbers.get(node) ?? denseNumbers.set(node, denseNumbers.size).size - 1;
  const arcs = edges.map(({ from, to }) => ({ from: numberOf(from), to: numberOf(to) }));
  const roots = Int32Array.from(denseNumbers.values());
  for (const members of components(denseNumbers.size, arcs))
    for (const member of members) roots[member] = members[0]!;
  const rootOf = (node: number): number => roots[denseNumbers.get(node)!]!;
  const inner = edges.filter(({ from, to }) => rootOf(from) === rootOf(to));
  return [...groupBy(inner, ({ from }) => rootOf(from)).values()];
}

export interface Successor {
  readonly to: number;
  readonly state: readonly Value[];
  /** Whether a VIEW merges this successor with a different state. */
  readonly isMerged: boolean;
}

export interface TemporalViolation {
  readonly property: string;
  readonly states: readonly number[];
  /** The last state repeats for ever, or the behaviour loops back to this state (from 1). */
  readonly lasso: 'stuttering' | number;
  /** The lasso passes through merged states, so it may not be a behaviour of the spec. */
  readonly usesMergedStates: boolean;
}

const withoutRepeats = (states: readonly number[]): number[] =>
  states.filter((state, i) => state !== states[i - 1]);

function withoutStuttering({
  prefix,
  cycle,
}: StateLasso): Pick<TemporalViolation, 'states' | 'lasso'> {
  const stem = withoutRepeats([...prefix, cycle[0]!]);
  const loop = withoutRepeats([...cycle, cycle[0]!]).slice(1, -1);
  return { states: [...stem, ...loop], lasso: loop.length === 0 ? 'stuttering' : stem.length };
}

/** A step of an implementation, which may take only some of the spec's steps. */
interface ImplementedStep extends Pick<Successor, 'to' | 'state'> {
  /** The other states to which the spec lets the same call lead, but the implementation does not. */
  readonly insteadOf: readonly (readonly Value[])[];
}

/** The spec's WF and SF conjuncts. `isComplete` is false if it has further temporal assumptions. */
export function fairnessConditions(program: Program): {
  readonly conditions: readonly Fairness[];
  readonly isComplete: boolean;
} {
  const parts = program.temporal().fairness.flatMap(conjuncts);
  const conditions = parts.filter((part) => 'taken' in part);
  return { conditions, isComplete: conditions.length === parts.length };
}

export class TemporalCheck {
  readonly #steps: (LabelledStep & Pick<Successor, 'isMerged'>)[][] = [];
  readonly #letters = new Map<string, Letter>();

  /**
   * Records the steps from one state. As in TLC, this must be called after all successors are
   * generated: trace specs rely on that for TLCGet("queue").
   */
  record(
    program: Program,
    from: number,
    currentState: readonly Value[],
    successors: readonly Successor[],
  ): void {
    const { atoms } = program.temporal();
    program.setStep(currentState, currentState);
    const stuttering = atoms.map(({ holds }) => holds());
    const steps = [{ to: from, letter: this.#intern(stuttering), isMerged: false }];
    const seen = new Set([from]);
    for (const { to, state, isMerged } of successors) {
      if (!isMerged && seen.has(to)) continue;
      if (!isMerged) seen.add(to);
      program.setStep(currentState, state);
      const letter = atoms.map(({ holds, isAction }, i) => (isAction ? holds() : stuttering[i]!));
      steps.push({ to, letter: this.#intern(letter), isMerged });
    }
    this.#steps[from] = steps;
  }

  /**
   * Records the steps that an implementation takes from one state. The spec's fairness then only
   * guarantees that an action is called: it is enabled if the implementation accepts the call, and
   * taken whatever the result. `external` has the successors by actions that the implementation
   * leaves to its environment. They enable their actions, but are not followed.
   */
  recordImplementation(
    program: Program,
    from: number,
    currentState: readonly Value[],
    steps: readonly ImplementedStep[],
    external: readonly (readonly Value[])[],
  ): void {
    const { atoms } = program.temporal();
    const { conditions } = fairnessConditions(program);
    const holdsOnStep = (atom: number, state: readonly Value[]): boolean => {
      program.setStep(currentState, state);
      return atoms[atom]!.holds();
    };
    const stuttering = atoms.map((_, atom) => holdsOnStep(atom, currentState));
    const labelled = steps.map(({ to, state, insteadOf }) => {
      const letter = atoms.map(({ isAction }, i) =>
        isAction ? holdsOnStep(i, state) : stuttering[i]!,
      );
      for (const { taken } of conditions)
        letter[taken] ||= insteadOf.some((other) => holdsOnStep(taken, other));
      return { to, letter };
    });
    labelled.push({ to: from, letter: stuttering });
    for (const { enabled, taken } of conditions) {
      const isEnabled =
        labelled.some(({ letter }) => letter[taken]) ||
        external.some((state) => holdsOnStep(taken, state));
      for (const { letter } of labelled) letter[enabled] = isEnabled;
    }
    this.#steps[from] = labelled.map(({ to, letter }) => ({
      to,
      letter: this.#intern(letter),
      isMerged: false,
    }));
  }

  #intern(letter: Letter): Letter {
    const key = letter.map(Number).join('');
    if (!this.#letters.has(key)) this.#letters.set(key, letter);
    return this.#letters.get(key)!;
  }

  /**
   * Whether there is no fair behaviour, for example because every fair behaviour eventually
   * violates one of the cfg's constraints.
   */
  *isVacuous(program: Program, initial: readonly number[]): Generator<void, boolean> {
    const { fairness: parts } = program.temporal();
    if (parts.length === 0) return false;
    return (
      (yield* findLasso({ initial, steps: this.#steps }, { kind: 'and', parts })) === undefined
    );
  }

  *violation(
    program: Program,
    initial: readonly number[],
  ): Generator<void, TemporalViolation | undefined> {
    const { fairness, properties } = program.temporal();
    for (const [i, part] of properties.entries()) {
      const formula: Formula = { kind: 'and', parts: [...fairness, { kind: 'not', part }] };
      const found = yield* findLasso({ initial, steps: this.#steps }, formula);
      if (found === undefined) continue;
      const steps = this.#steps.map((all) => all.filter(({ isMerged }) => !isMerged));
      const unmergedLasso = yield* findLasso({ initial, steps }, formula);
      return {
        property: program.behaviour.temporal[i]!,
        ...withoutStuttering(unmergedLasso ?? found),
        usesMergedStates: unmergedLasso === undefined,
      };
    }
    return undefined;
  }
}
