// Finds where the engine diverges from TLC. It walks TLC's counterexample or graph as the engine's
// own search would, up to the first point at which the two disagree. A program's `steps` are its
// action properties.
//
// Invariant: no divergence is reported if the two agree.

import {
  expansionEvaluation,
  withErrorPosition,
  type Program,
  type State,
} from '../engine/entry/programs.ts';
import { graphStateReader, parseState, StateTable, textOf } from '../engine/entry/values.ts';
import type { StateGraph } from '../graph/graph.ts';
import type { Span } from '../spec/syntax.ts';
import { formatActionCall, nearestAction, type ActionCall } from './nearestAction.ts';

type Property = Program['invariants'][number];

export interface Divergence {
  /** The location of the diverging expression. Undefined means the initial predicate. */
  readonly at: Span | undefined;
  /** Describes what the engine and TLC each conclude. */
  readonly description: string;
  /** The state in which they diverge, or the two states of the step. */
  readonly states: readonly State[];
  /** Set if the engine finds a property or a constraint false, which TLC's trace may merely pass by. */
  readonly isFalseInEngine?: true;
}

interface ActionLabel {
  readonly action?: string | undefined;
  /** The arguments as TLA+ text, if they are known. */
  readonly args?: readonly string[] | undefined;
}

export interface Counterexample {
  readonly kind?: string | null | undefined;
  readonly property?: string | null | undefined;
  readonly trace: readonly (ActionLabel & { readonly state: Readonly<Record<string, string>> })[];
}

/** An initial state or successor that the engine finds. */
interface Successor {
  readonly state: State;
  /** The first constraint and the first property that are false in this state. */
  readonly falseConstraint: Property | undefined;
  readonly falseProperty: Property | undefined;
}

const firstFalse = (...properties: readonly (readonly Property[])[]): Property | undefined =>
  properties.flat().find(({ holds }) => !holds());

const stepStates = (current: State | undefined, next: State): readonly State[] =>
  current === undefined ? [next] : [current, next];

/**
 * Computes the engine's successors, and describes each kind of divergence from TLC. Where a method
 * takes the current state, undefined stands for the point before the initial states.
 */
class Comparison {
  readonly #program: Program;
  readonly #states: StateTable;

  constructor(program: Program) {
    this.#program = program;
    this.#states = new StateTable(program.variables.length);
  }

  idOf(state: State): number {
    return this.#states.findOrAdd(state);
  }

  successorsOf(current: State | undefined): ReadonlyMap<number, Successor> {
    const program = this.#program;
    const { constraints, stepConstraints, invariants, initialProperties, steps } = program;
    const successorsById = new Map<number, Successor>();
    const onSuccessor = (): void => {
      const state = [...program.next];
      const falseConstraint = firstFalse(constraints, current === undefined ? [] : stepConstraints);
      const falseProperty = firstFalse(
        invariants,
        current === undefined ? initialProperties : steps,
      );
      successorsById.set(this.idOf(state), { state, falseConstraint, falseProperty });
    };
    try {
      if (current === undefined) program.init(onSuccessor);
      else program.step(current, onSuccessor);
    } catch (error) {
      throw withErrorPosition(error, program, expansionEvaluation(current ?? []));
    }
    return successorsById;
  }

  stepOnlyInTlc(current: State | undefined, next: State, label: ActionLabel): Divergence {
    const states = stepStates(current, next);
    if (current === undefined)
      return {
        at: undefined,
        description: 'TLC begins in this state, the engine does not',
        states,
      };
    const isPreferred = ({ action, args }: ActionCall): boolean =>
      action === label.action && (!label.args || args.map(textOf).join() === label.args.join());
    const nearest = nearestAction(this.#program, current, next, { isPreferred });
    const description = `TLC takes this step, the engine rejects it as a step of ${formatActionCall(nearest)}`;
    return { at: nearest.conjunct?.span ?? nearest.span, description, states };
  }

  stepOnlyInEngine(current: State | undefined, next: State): Divergence {
    const { constraints, stepConstraints } = this.#program;
    const constraintNames = [...constraints, ...stepConstraints].map(({ name }) => name);
    const constraintsText =
      constraintNames.length === 0 ? '' : ` within ${constraintNames.join(', ')}`;
    const states = stepStates(current, next);
    if (current === undefined)
      return {
        at: undefined,
        description: `the engine begins in this state${constraintsText}, TLC does not`,
        states,
      };
    const nearest = nearestAction(this.#program, current, next);
    const description = `the engine takes this step of ${formatActionCall(nearest)}${constraintsText}, TLC does not`;
    return { at: nearest.span, description, states };
  }

  falseOnlyInEngine({ name, span }: Property, states: readonly State[]): Divergence {
    const description = `the engine finds ${name} false, TLC does not`;
    return { at: span, description, states, isFalseInEngine: true };
  }

  falseOnlyInTlc(
    property: Counterexample['property'],
    states: readonly State[],
  ): Divergence | undefined {
    const { invariants, initialProperties, steps } = this.#program;
    // TLC reports a violated refinement by location rather than by name, so fall back to the first
    // action property.
    const violatedProperty = [...invariants, ...steps, ...initialProperties].find(
      ({ name }) => name === property,
    );
    const { name, span } = violatedProperty ?? steps[0] ?? {};
    return (
      span && { at: span, description: `TLC finds ${name} false, the engine does not`, states }
    );
  }
}

/**
 * Compares the engine with TLC along TLC's counterexample. Returns undefined if the engine accepts
 * it too, or if its states lack variables, as under an ALIAS.
 */
export function* divergenceAlongTrace(
  program: Program,
  { kind, property, trace }: Counterexample,
): Generator<void, Divergence | undefined> {
  const comparison = new Comparison(program);
  let current: State | undefined;
  for (const step of trace) {
    if (program.variables.some((name) => step.state[name] === undefined)) return undefined;
    const next = parseState(program.variables, step.state);
    const successor = comparison.successorsOf(current).get(comparison.idOf(next));
    // A lasso may stutter.
    if (successor === undefined && current && comparison.idOf(current) === comparison.idOf(next))
      continue;
    if (successor === undefined) return comparison.stepOnlyInTlc(current, next, step);
    const states = stepStates(current, next);
    // TLC also checks properties in a state that violates the constraints.
    if (step === trace.at(-1) && (kind === 'invariant' || kind === 'action-property'))
      return successor.falseProperty === undefined
        ? comparison.falseOnlyInTlc(property, states)
        : undefined;
    const violatedProperty = successor.falseProperty ?? successor.falseConstraint;
    if (violatedProperty !== undefined)
      return comparison.falseOnlyInEngine(violatedProperty, states);
    current = next;
    yield;
  }
  if (kind !== 'deadlock' && kind !== 'empty') return undefined;
  const [successor] = comparison.successorsOf(current).values();
  return successor && comparison.stepOnlyInEngine(current, successor.state);
}

interface TlcStep extends ActionLabel {
  readonly state: State;
}

function divergenceAtState(
  comparison: Comparison,
  current: State | undefined,
  tlcSteps: readonly TlcStep[],
): Divergence | undefined {
  const successors = comparison.successorsOf(current);
  // TLC's graph may omit stuttering steps.
  const tlcStateIds = new Set(current === undefined ? [] : [comparison.idOf(current)]);
  for (const step of tlcSteps) {
    const id = comparison.idOf(step.state);
    const successor = successors.get(id);
    if (successor === undefined) return comparison.stepOnlyInTlc(current, step.state, step);
    if (successor.falseConstraint !== undefined)
      return comparison.falseOnlyInEngine(
        successor.falseConstraint,
        stepStates(current, step.state),
      );
    tlcStateIds.add(id);
  }
  for (const [id, { state, falseConstraint, falseProperty }] of successors) {
    if (!tlcStateIds.has(id) && falseConstraint === undefined)
      return comparison.stepOnlyInEngine(current, state);
    if (falseProperty !== undefined)
      return comparison.falseOnlyInEngine(falseProperty, stepStates(current, state));
  }
  return undefined;
}

/**
 * Compares the engine with TLC's graph, breadth first. TLC must have found no violation, and must
 * not have merged states.
 */
export function* divergenceInGraph(
  program: Program,
  graph: StateGraph,
): Generator<void, Divergence | undefined> {
  const { values, edgeOffset, edgeTarget, edgeLabel } = graph;
  const stateOf = graphStateReader(program, graph);
  const labels = graph.labels.map(({ action, args }): ActionLabel => {
    // The graph has no arguments if Next cannot be split into actions.
    const texts = args.map((arg) => values.format(values.intern(arg)));
    return { action, args: texts.length === 0 ? undefined : texts };
  });
  const comparison = new Comparison(program);
  const visitedNodes = new Set(graph.initial);
  const initial = Array.from(visitedNodes, (node) => ({ state: stateOf(node) }));
  let divergence = divergenceAtState(comparison, undefined, initial);
  // A Set iterator also visits the elements that are added during iteration.
  for (const node of visitedNodes) {
    if (divergence !== undefined) break;
    const tlcSteps: TlcStep[] = [];
    for (let edge = edgeOffset[node]!; edge < edgeOffset[node + 1]!; edge++) {
      visitedNodes.add(edgeTarget[edge]!);
      tlcSteps.push({ ...labels[edgeLabel[edge]!], state: stateOf(edgeTarget[edge]!) });
    }
    divergence = divergenceAtState(comparison, stateOf(node), tlcSteps);
    yield;
  }
  return divergence;
}

/**
 * Describes the divergence at the end of the engine's own counterexample: a property that it finds
 * false, or a deadlock.
 */
export function* divergenceAtTraceEnd(
  program: Program,
  trace: readonly State[],
): Generator<void, Divergence | undefined> {
  const [last, before] = trace.toReversed();
  if (last === undefined) return undefined;
  const comparison = new Comparison(program);
  const falseProperty = comparison.successorsOf(before).get(comparison.idOf(last))?.falseProperty;
  if (falseProperty !== undefined)
    return comparison.falseOnlyInEngine(falseProperty, stepStates(before, last));
  yield;
  const description = 'the engine finds no step from this state, TLC no deadlock';
  return { at: program.behaviour.next, description, states: [last] };
}
