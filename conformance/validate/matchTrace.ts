// Decides whether partly observed events are a behaviour of a transition system. Every entry point that
// checks a trace uses the step relation of `Stepper`. `matchTrace` searches it depth-first, for traces
// that are complete, and `Stepper.through` breadth-first, for traces that arrive event by event.
// A trace is rejected only after every order of its events and every hidden state has been tried.

import { isSame } from '../engine/filters.ts';
import { StateTable } from '../engine/stateTable.ts';
import { spend } from '../engine/value/budget.ts';
import { mix } from '../engine/value/hash.ts';
import { hashOf, type Value } from '../engine/value/value.ts';
import type { Cause } from '../recording/causes.ts';
import type { Requirement } from '../spec/requirements.ts';
import { FailedAssertion, type Call, type State } from '../system/transitionSystem.ts';
import { Int32List } from '../value/int32List.ts';

/** `any` is a step of Next or a stuttering step. An optional call is skipped where it is disabled. */
export type EventStep<C = Call> =
  'any' | 'stutter' | { readonly call: C; readonly isOptional?: boolean };

/** Tests one variable, from before an event's first step to after its last. */
export type Comparison = (old: Value, next: Value) => boolean;

export interface TraceEvent<C = Call> {
  /** Never empty. */
  readonly steps: readonly EventStep<C>[];
  /** One comparison per variable; undefined if the variable may take any value. */
  readonly changes: readonly (Comparison | undefined)[];
}

/** The part of a `TransitionSystem` that matching needs. */
interface System<C> {
  readonly variables: readonly string[];
  successors(state: State, call?: C): readonly State[];
}

export interface MatchRules<C = Call> {
  /** Calls that may happen unobserved, at most `silentMax` times for each event. */
  readonly silent?: readonly C[];
  readonly silentMax?: number;
  /** The first requirement that a step, or the state that it leads to, violates. */
  readonly violatedBy?: (now: State, next: State) => Requirement | undefined;
  /**
   * Continues past violations instead of dropping those states. A diagnosis uses this to find out
   * whether a violation caused the rejection.
   */
  readonly keepsViolatingStates?: boolean;
}

export interface Position {
  readonly state: State;
  /** How many steps of the current event have been taken. An event may consist of several steps. */
  readonly part: number;
  /** The state before the current event's first step. */
  readonly base?: State | undefined;
  /** The number of silent steps since the previous event. */
  readonly silent: number;
  /** With `keepsViolatingStates`: the first requirement that was violated on the way here. */
  readonly violated?: Requirement | undefined;
}

/** Removes duplicates: of the items with equal keys, only the first remains. */
export function distinct<T>(items: readonly T[], keyOf: (item: T) => State): readonly T[] {
  if (items.length < 2) return items;
  const seen = new Map<number, State[]>();
  return items.filter((item) => {
    const key = keyOf(item);
    const hash = key.reduce<number>((sum, value) => mix(hashOf(value), sum), key.length);
    const bucket = seen.get(hash) ?? [];
    const equalsKey = (other: State): boolean =>
      other.length === key.length && other.every((value, i) => isSame(value, key[i]!));
    if (bucket.some(equalsKey)) return false;
    seen.set(hash, [...bucket, key]);
    return true;
  });
}

const rowOf = ({ state, base = [], silent, violated }: Position): State => [
  ...state,
  ...base,
  silent,
  violated !== undefined,
];

export const matchesChanges = (
  { changes }: TraceEvent<unknown>,
  old: State,
  next: State,
): boolean => changes.every((holds, i) => holds === undefined || holds(old[i]!, next[i]!));

export class Stepper<C = Call> {
  readonly silentMax: number;

  constructor(
    private readonly system: System<C>,
    private readonly rules: MatchRules<C>,
  ) {
    this.silentMax = rules.silent?.length ? (rules.silentMax ?? 0) : 0;
  }

  /** Returns the successor states of a step, regardless of what the event observed. */
  results(step: EventStep<C>, now: State): readonly State[] {
    if (step === 'stutter') return [now];
    if (step === 'any') return [...this.system.successors(now), now];
    const found = this.system.successors(now, step.call);
    return found.length === 0 && step.isOptional ? [now] : found;
  }

  /**
   * Takes the event's next step. The result is compared with the recording only after the last
   * step.
   */
  takeEventStep(event: TraceEvent<C>, at: Position): readonly Position[] {
    const { state, part, base = state } = at;
    const results = this.results(event.steps[part]!, state);
    const isLast = part === event.steps.length - 1;
    const states = isLast ? results.filter((next) => matchesChanges(event, base, next)) : results;
    return this.#toPositions(at, states, { part: part + 1, base, silent: at.silent });
  }

  takeSilentStep(at: Position): readonly Position[] {
    if (at.silent >= this.silentMax) return [];
    const states = this.rules.silent!.flatMap((call) => this.system.successors(at.state, call));
    return this.#toPositions(at, states, { part: at.part, base: at.base, silent: at.silent + 1 });
  }

  /**
   * Returns the positions just before the event's last step or, if an earlier step is never
   * enabled, just before that step.
   */
  advanceToLastStep(event: TraceEvent<C>, from: readonly State[]): readonly Position[] {
    let positions = this.#withSilent(from.map((state) => ({ state, part: 0, silent: 0 })));
    for (let part = 1; part < event.steps.length; part++) {
      const next = positions.flatMap((at) => this.takeEventStep(event, at));
      if (next.length === 0) break;
      positions = this.#withSilent(distinct(next, rowOf));
    }
    return positions;
  }

  /** Returns every position that can be reached by matching the whole event. */
  matchEvent(event: TraceEvent<C>, from: readonly State[]): readonly Position[] {
    return this.advanceToLastStep(event, from).flatMap((at) =>
      at.part === event.steps.length - 1 ? this.takeEventStep(event, at) : [],
    );
  }

  #toPositions(from: Position, states: readonly State[], to: Omit<Position, 'state'>): Position[] {
    const { violatedBy, keepsViolatingStates } = this.rules;
    const { part, base, silent } = to;
    const positions: Position[] = [];
    spend(states.length + 1);
    for (const state of states) {
      const violated = from.violated ?? violatedBy?.(from.state, state);
      if (keepsViolatingStates || violated === undefined)
        positions.push({ state, part, base, silent, violated });
    }
    return positions;
  }

  #withSilent(positions: readonly Position[]): readonly Position[] {
    if (this.silentMax === 0 || positions.length === 0) return positions;
    const next = positions.flatMap((at) => this.takeSilentStep(at));
    return [...positions, ...this.#withSilent(distinct(next, rowOf))];
  }
}

/** The processes of a run, whose events may interleave in any order that respects causality. */
export interface Interleaving {
  /** One lane per process. A lane lists the indexes of that process's events, in order. */
  readonly lanes: readonly (readonly number[])[];
  /** The causal dependencies of each event, indexed by lane and then by position in the lane. */
  readonly causes: readonly (readonly (readonly Cause[])[])[];
}

export interface MatchOptions<C = Call> extends MatchRules<C> {
  /** The states in which the trace may start. */
  readonly starts: readonly State[];
  /** Default: the events happened in the given order. */
  readonly interleaving?: Interleaving | undefined;
  /** The search gives up after this many steps. */
  readonly stepsMax?: number;
  /**
   * Retains the whole path. Otherwise, a long search discards the nodes that it cannot backtrack
   * to.
   */
  readonly keepsPath?: boolean;
}

export interface PathState {
  readonly state: State;
  readonly matched: number;
  /** How many steps of the next event have been taken. */
  readonly part: number;
  /** The number of silent steps since the last matched event. */
  readonly silent: number;
}

export interface MatchResult {
  /** `unknown` if the search gave up. */
  readonly verdict: 'accepted' | 'rejected' | 'unknown';
  /** -1 if there is no state to start in. */
  readonly matched: number;
  /**
   * The indexes of all events: first the matched ones, then the one blamed for the rejection, then
   * the rest.
   */
  readonly order: readonly number[];
  /** The states after the matched events. The list is complete only if the trace is rejected. */
  readonly states: readonly State[];
  /** Set if a failed assertion ended the search. */
  readonly assertion?: FailedAssertion;
  /**
   * Iterates backwards from a state after the matched events, over the nodes that the search has
   * retained.
   */
  readonly pathBack: (isEnd?: (state: State) => boolean) => Iterable<PathState>;
}

/** An array, or a view that converts events on demand, since a run may have millions. */
export interface Events<C = Call> {
  readonly length: number;
  at(index: number): TraceEvent<C> | undefined;
}

export const stepsMaxDefault = 1_000_000;

/**
 * Matches events against the system. The generator yields periodically, so that the caller can
 * enforce its limits and do other work.
 */
export function matchTrace<C>(
  system: System<C>,
  events: Events<C>,
  options: MatchOptions<C>,
): Generator<void, MatchResult> {
  return new Search(system, events, options).run();
}

/** Runs a search to its end without pausing. */
export function runSync<T>(search: Generator<void, T>): T {
  for (;;) {
    const { done, value } = search.next();
    if (done === true) return value;
  }
}

interface Node extends Position {
  /** The lane (process) of the event in progress, if only some of its steps have been taken. */
  readonly lane: number;
  /** The number of matched events in each lane. */
  readonly at: readonly number[];
}

/**
 * The nodes that a search has visited. Each row holds the variables, four counters (part, lane,
 * base and silent), and `at`.
 */
interface VisitedNodes {
  readonly table: StateTable;
  readonly parents: Int32List;
}

interface FurthestNode {
  readonly number: number;
  readonly node: Node;
  readonly matched: number;
  readonly states: State[];
  /** Retains this node's path, which the search itself may have discarded. */
  readonly visited: VisitedNodes;
}

const counterColumns = 4;
/** Beyond this many visited nodes, a search that has nothing to backtrack to discards them. */
const visitedMax = 20_000;
const stepsPerYield = 32;

class Search<C> {
  readonly #stepper: Stepper<C>;
  readonly #width: number;
  readonly #lanes: Interleaving['lanes'];
  #visited: VisitedNodes;
  readonly #bases: StateTable;
  /** The depth-first stack: node numbers, each with the number of alternatives tried so far. */
  readonly #stack: { readonly number: number; tried: number }[] = [];
  readonly #row: Value[] = [];
  #furthest: FurthestNode | undefined;
  /** For each lane, the highest number of its events that any order has matched. */
  readonly #maxMatched: number[] = [];

  constructor(
    system: System<C>,
    private readonly events: Events<C>,
    private readonly options: MatchOptions<C>,
  ) {
    this.#stepper = new Stepper(system, options);
    this.#width = system.variables.length;
    this.#lanes = options.interleaving?.lanes ?? [
      Array.from({ length: events.length }, (_, i) => i),
    ];
    this.#visited = this.#emptyVisited();
    this.#bases = new StateTable(this.#width);
  }

  *run(): Generator<void, MatchResult> {
    const { starts, keepsPath, stepsMax = stepsMaxDefault + this.events.length } = this.options;
    const isOrdered = this.#lanes.length === 1;
    const at = this.#lanes.map(() => 0);
    for (const state of starts) this.#visit({ state, part: 0, silent: 0, lane: 0, at }, -1);
    for (let turn = 0; this.#stack.length > 0 && this.events.length > 0; turn++) {
      if (turn % stepsPerYield === 0) yield;
      if (turn > stepsMax) return { ...this.#result(), verdict: 'unknown' };
      const last = this.#stack.at(-1)!;
      const node = this.#readNode(last.number);
      const ready = this.#readyLanes(node);
      // Each ready lane is an alternative, and silent steps are the last one.
      const lane = ready[last.tried++];
      if (last.tried >= ready.length + Math.min(1, this.#stepper.silentMax)) this.#stack.pop();
      let successors: readonly Node[];
      try {
        successors = this.#successors(node, lane);
      } catch (error) {
        // With several lanes, the order that led here is only a guess, so the assertion cannot
        // reject the trace.
        if (!(error instanceof FailedAssertion) || !isOrdered) throw error;
        return { ...this.#result(), matched: node.at[0]!, states: [node.state], assertion: error };
      }
      const isCommitted = isOrdered && this.#stack.length === 0;
      const discardsVisited = isCommitted && !keepsPath && this.#visited.table.size > visitedMax;
      if (discardsVisited) this.#visited = this.#emptyVisited();
      for (const next of successors) {
        this.#visit(next, discardsVisited ? -1 : last.number);
        if (this.#furthest!.matched === this.events.length) return this.#result();
      }
    }
    return this.#result();
  }

  /** Returns the lanes whose next event may happen now, sorted by the given order of the events. */
  #readyLanes({ part, lane, at }: Node): readonly number[] {
    const causes = this.options.interleaving?.causes;
    if (part > 0 || causes === undefined) return [lane];
    const isMet = (cause: Cause): boolean =>
      cause.some(({ recording, count }) => at[recording]! >= count);
    const next = (each: number): number => this.#lanes[each]![at[each]!]!;
    return [...this.#lanes.keys()]
      .filter((each) => causes[each]![at[each]!]?.every(isMet))
      .sort((a, b) => next(a) - next(b));
  }

  /**
   * Returns the nodes reached by the lane's next step, or by a silent step if `lane` is undefined.
   */
  #successors(node: Node, lane: number | undefined): readonly Node[] {
    if (lane === undefined)
      return this.#stepper
        .takeSilentStep(node)
        .map((next) => ({ ...next, lane: node.lane, at: node.at }));
    const event = this.events.at(this.#lanes[lane]![node.at[lane]!]!)!;
    const positions = this.#stepper.takeEventStep(event, node);
    if (node.part + 1 < event.steps.length)
      return positions.map((next) => ({ ...next, lane, at: node.at }));
    const at = node.at.with(lane, node.at[lane]! + 1);
    return positions.map(({ state }) => ({ state, part: 0, silent: 0, lane: 0, at }));
  }

  #visit(node: Node, parent: number): void {
    const { state, part, lane, base, silent, at } = node;
    const baseNumber = base === undefined ? -1 : this.#bases.findOrAdd(base);
    const visited = this.#visited;
    const number = visited.table.add([...state, part, lane, baseNumber, silent, ...at]);
    if (number < 0) return;
    visited.parents.push(parent);
    this.#stack.push({ number, tried: 0 });
    if (part > 0 || silent > 0) return;
    let matched = 0;
    for (let each = 0; each < at.length; each++) {
      matched += at[each]!;
      this.#maxMatched[each] = Math.max(this.#maxMatched[each] ?? 0, at[each]!);
    }
    const furthest = this.#furthest;
    if (furthest === undefined || matched > furthest.matched)
      this.#furthest = { number, node, matched, states: [state], visited };
    else if (at.every((count, each) => count === furthest.node.at[each]))
      furthest.states.push(state);
  }

  #emptyVisited(): VisitedNodes {
    const table = new StateTable(this.#width + counterColumns + this.#lanes.length);
    return { table, parents: new Int32List() };
  }

  #readNode(number: number, { table } = this.#visited): Node {
    const row = this.#row;
    table.read(number, row);
    const [part, lane, baseNumber, silent, ...at] = row.slice(this.#width) as number[];
    const base = baseNumber! < 0 ? undefined : [];
    if (base !== undefined) this.#bases.read(baseNumber!, base);
    return {
      state: row.slice(0, this.#width),
      part: part!,
      base,
      silent: silent!,
      lane: lane!,
      at,
    };
  }

  #result(): MatchResult {
    const { matched = -1, states = [] } = this.#furthest ?? {};
    const pathBack: MatchResult['pathBack'] = (isEnd) => this.#pathBack(isEnd);
    const verdict = matched === this.events.length ? 'accepted' : 'rejected';
    return { verdict, matched, order: this.#order(), states, pathBack };
  }

  #order(): readonly number[] {
    const lanes = this.#lanes;
    // A single lane has only one order, and its path may have been discarded.
    if (this.#furthest === undefined || lanes.length === 1) return lanes.flat();
    const { node } = this.#furthest;
    const matchedIndexes: number[] = [];
    let { at } = node;
    for (const { at: before } of this.#pathBack()) {
      const lane = before.findIndex((count, i) => count < at[i]!);
      if (lane >= 0) matchedIndexes.push(lanes[lane]![before[lane]!]!);
      at = before;
    }
    // Prefer to blame an event that no order matches over one that some other order matches.
    const ready = this.#readyLanes(node);
    const lane = ready.find((each) => this.#maxMatched[each] === node.at[each]) ?? ready[0];
    const blamed = lane === undefined ? undefined : lanes[lane]![node.at[lane]!];
    const rest = lanes
      .flatMap((indexes, i) => indexes.slice(node.at[i]))
      .sort((a, b) => Number(b === blamed) - Number(a === blamed) || a - b);
    return [...matchedIndexes.reverse(), ...rest];
  }

  *#pathBack(isEnd: (state: State) => boolean = () => true): Generator<Node & PathState> {
    if (this.#furthest === undefined) return;
    const { node: end, visited } = this.#furthest;
    const { table, parents } = visited;
    const isFurthest = ({ at, state }: Node): boolean =>
      at.every((count, lane) => count === end.at[lane]) && isEnd(state);
    let { number } = this.#furthest;
    while (number < table.size && !isFurthest(this.#readNode(number, visited))) number++;
    if (number === table.size) return;
    for (; number >= 0; number = parents.items[number]!) {
      const node = this.#readNode(number, visited);
      yield { ...node, matched: node.at.reduce((sum, count) => sum + count, 0) };
    }
  }
}
