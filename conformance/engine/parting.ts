// Finds where the engine diverges from TLC. It walks TLC's counterexample or graph as the engine's
// own search would, up to the first point at which the two disagree.
//
// Invariant: no divergence is reported if the two agree.

import type { StateGraph } from '../graph/graph.ts';
import type { Span } from '../spec/syntax.ts';
import { calledText, falseIn, isOf, nearestReason, type Called } from './oracle.ts';
import { expansionOf, withPlace, type Program, type State } from './program.ts';
import { StateTable } from './stateTable.ts';
import { parseState } from './tlaValues.ts';
import { ValueIds } from './valueIds.ts';

type Property = Program['invariants'][number];

export interface Parting {
  /** The location of the diverging expression. Undefined means the initial predicate. */
  readonly at: Span | undefined;
  /** Describes what the engine and TLC each conclude. */
  readonly how: string;
  /** The state in which they diverge, or the two states of the step. */
  readonly states: readonly State[];
}

export interface Counterexample {
  readonly kind?: string | null | undefined;
  readonly property?: string | null | undefined;
  readonly trace: readonly (Called & { readonly state: Readonly<Record<string, string>> })[];
}

/** An initial state or successor that the engine finds. */
interface Found {
  readonly state: State;
  /** The first constraint and the first property that are false in this state. */
  readonly cut: Property | undefined;
  readonly broken: Property | undefined;
}

const firstFalse = (...claims: readonly (readonly Property[])[]): Property | undefined =>
  claims.flat().find(({ holds }) => !holds());

const between = (now: State | undefined, next: State): readonly State[] =>
  now === undefined ? [next] : [now, next];

/**
 * Computes the engine's successors, and describes each kind of divergence from TLC. `now` is
 * undefined for the initial states.
 */
class Comparison {
  readonly #program: Program;
  readonly #states: StateTable;

  constructor(program: Program) {
    this.#program = program;
    this.#states = new StateTable(program.variables.length);
  }

  idOf(state: State): number {
    return this.#states.numberOf(state);
  }

  from(now: State | undefined): ReadonlyMap<number, Found> {
    const program = this.#program;
    const { constraints, stepConstraints, invariants, beginnings, steps } = program;
    const all = new Map<number, Found>();
    const found = (): void => {
      const state = [...program.next];
      const cut = firstFalse(constraints, now === undefined ? [] : stepConstraints);
      const broken = firstFalse(invariants, now === undefined ? beginnings : steps);
      all.set(this.idOf(state), { state, cut, broken });
    };
    try {
      if (now === undefined) program.init(found);
      else program.step(now, found);
    } catch (error) {
      throw withPlace(error, program, expansionOf(now ?? []));
    }
    return all;
  }

  refused(now: State | undefined, next: State, called: Called): Parting {
    const states = between(now, next);
    if (now === undefined)
      return { at: undefined, how: 'TLC begins in this state, the engine does not', states };
    const all = this.#program.reasons(now, next);
    const own = all.filter((each) => isOf(each, called));
    const reason = nearestReason(own.length > 0 ? own : all);
    const at = reason && (falseIn(reason)[0] ?? reason.span);
    const name = reason === undefined ? 'Next' : calledText(reason);
    const how = `TLC takes this step, the engine rejects it as a step of ${name}`;
    return { at: at ?? this.#program.behaviour.next, how, states };
  }

  taken(now: State | undefined, next: State): Parting {
    const { constraints, stepConstraints, behaviour } = this.#program;
    const bounds = [...constraints, ...stepConstraints].map(({ name }) => name);
    const within = bounds.length === 0 ? '' : ` within ${bounds.join(', ')}`;
    const states = between(now, next);
    if (now === undefined)
      return {
        at: undefined,
        how: `the engine begins in this state${within}, TLC does not`,
        states,
      };
    const reason = nearestReason(this.#program.reasons(now, next));
    const name = reason === undefined ? 'Next' : calledText(reason);
    const how = `the engine takes this step of ${name}${within}, TLC does not`;
    return { at: reason?.span ?? behaviour.next, how, states };
  }

  falseAlone({ name, span }: Property, states: readonly State[]): Parting {
    return { at: span, how: `the engine finds ${name} false, TLC does not`, states };
  }

  trueAlone(property: Counterexample['property'], states: readonly State[]): Parting | undefined {
    const { invariants, beginnings, steps } = this.#program;
    // TLC reports a violated refinement by location rather than by name, so fall back to the first
    // action property.
    const claim = [...invariants, ...steps, ...beginnings].find(({ name }) => name === property);
    const { name, span } = claim ?? steps[0] ?? {};
    return span && { at: span, how: `TLC finds ${name} false, the engine does not`, states };
  }
}

/**
 * Compares the engine with TLC along TLC's counterexample. Returns undefined if the engine accepts
 * it too, or if its states lack variables, as under an ALIAS.
 */
export function* partingAlong(
  program: Program,
  { kind, property, trace }: Counterexample,
): Generator<void, Parting | undefined> {
  const compared = new Comparison(program);
  let now: State | undefined;
  for (const step of trace) {
    if (program.variables.some((name) => step.state[name] === undefined)) return undefined;
    const next = parseState(program.variables, step.state);
    const found = compared.from(now).get(compared.idOf(next));
    if (found === undefined) return compared.refused(now, next, step);
    const states = between(now, next);
    // TLC also checks properties in a state that violates the constraints.
    if (step === trace.at(-1) && (kind === 'invariant' || kind === 'action-property'))
      return found.broken === undefined ? compared.trueAlone(property, states) : undefined;
    const claim = found.broken ?? found.cut;
    if (claim !== undefined) return compared.falseAlone(claim, states);
    now = next;
    yield;
  }
  if (kind !== 'deadlock' && kind !== 'empty') return undefined;
  const [further] = compared.from(now).values();
  return further && compared.taken(now, further.state);
}

interface TlcStep extends Called {
  readonly state: State;
}

function partingAt(
  compared: Comparison,
  now: State | undefined,
  steps: readonly TlcStep[],
): Parting | undefined {
  const all = compared.from(now);
  // TLC's graph may omit stuttering steps.
  const known = new Set(now === undefined ? [] : [compared.idOf(now)]);
  for (const step of steps) {
    const id = compared.idOf(step.state);
    const found = all.get(id);
    if (found === undefined) return compared.refused(now, step.state, step);
    if (found.cut !== undefined) return compared.falseAlone(found.cut, between(now, step.state));
    known.add(id);
  }
  for (const [id, { state, cut, broken }] of all) {
    if (!known.has(id) && cut === undefined) return compared.taken(now, state);
    if (broken !== undefined) return compared.falseAlone(broken, between(now, state));
  }
  return undefined;
}

/** Converts the nodes of TLC's graph to states of the program. */
export function statesOf(
  program: Program,
  { values, variables, states }: StateGraph,
): (node: number) => State {
  const columns = program.variables.map((name) => variables.indexOf(name));
  const ids = new ValueIds(values);
  return (node) => columns.map((column) => ids.value(states[node * variables.length + column]!));
}

/**
 * Compares the engine with TLC's graph, breadth first. TLC must have found no violation, and must
 * not have merged states.
 */
export function* partingIn(
  program: Program,
  graph: StateGraph,
): Generator<void, Parting | undefined> {
  const { values, edgeOffset, edgeTarget, edgeLabel } = graph;
  const stateOf = statesOf(program, graph);
  const labels = graph.labels.map(({ action, args }): Called => {
    // The graph has no arguments if Next cannot be split into actions.
    const texts = args.map((arg) => values.format(values.intern(arg)));
    return { action, args: texts.length === 0 ? undefined : texts };
  });
  const compared = new Comparison(program);
  const reached = new Set(graph.initial);
  const initial = Array.from(reached, (node) => ({ state: stateOf(node) }));
  let parting = partingAt(compared, undefined, initial);
  // A Set iterator also visits the elements that are added during iteration.
  for (const node of reached) {
    if (parting !== undefined) break;
    const steps: TlcStep[] = [];
    for (let edge = edgeOffset[node]!; edge < edgeOffset[node + 1]!; edge++) {
      reached.add(edgeTarget[edge]!);
      steps.push({ ...labels[edgeLabel[edge]!], state: stateOf(edgeTarget[edge]!) });
    }
    parting = partingAt(compared, stateOf(node), steps);
    yield;
  }
  return parting;
}

/**
 * Describes the divergence at the end of the engine's own counterexample: a property that it finds
 * false, or a deadlock.
 */
export function* partingAtEnd(
  program: Program,
  trace: readonly State[],
): Generator<void, Parting | undefined> {
  const [last, before] = trace.toReversed();
  if (last === undefined) return undefined;
  const compared = new Comparison(program);
  const broken = compared.from(before).get(compared.idOf(last))?.broken;
  if (broken !== undefined) return compared.falseAlone(broken, between(before, last));
  yield;
  const how = 'the engine finds no step from this state, TLC no deadlock';
  return { at: program.behaviour.next, how, states: [last] };
}
