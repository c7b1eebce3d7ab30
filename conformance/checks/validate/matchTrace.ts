// Decides whether partly observed events are a behaviour of a transition system.
//
// An event consists of one or more steps of the system. A silent step is one that may happen
// without being recorded. A lane is a sequence of events whose order is known, such as those of one
// process; the events of different lanes may interleave.
//
// Every entry point that checks a trace uses the step relation of `Stepper`. `matchTrace` searches
// it for one match, for traces that are complete, and `Stepper.matchEvent` for all matches, for
// traces that arrive event by event. A trace is rejected only after every order of its events, every
// hidden state and every sequence of silent steps has been tried, or shown by the caller to be needless.

import {
  hashOf,
  isSame,
  mix,
  spend,
  StateTable,
  type Value,
} from '../../tla/engine/entry/values.ts';
import type { Cause } from '../../project/recording/causes.ts';
import type { Requirement } from '../../tla/spec/requirements.ts';
import { FailedAssertion, type Call, type State } from '../../tla/transitions/transitionSystem.ts';
import { Int32List } from '../../base/collections/int32List.ts';
import { DepthFirstFrontier, FairFrontier, type Frontier } from './frontier.ts';

/** `any` is a step of Next or a stuttering step. An optional call is skipped where it is disabled. */
export type EventStep<C = Call> =
  | 'any'
  | 'stutter'
  | { readonly call: C; readonly isOptional?: boolean };

/**
 * Tests whether a variable changed as recorded, given its values before and after the whole event.
 */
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
  /** Calls that may happen unobserved. */
  readonly silent?: readonly C[];
  /** The user's claim that no event needs more silent steps than this. Default: no such claim. */
  readonly silentMax?: number;
  /** The first requirement that a step, or the state that it leads to, violates. */
  readonly violatedBy?: ((current: State, next: State) => Requirement | undefined) | undefined;
  /**
   * Continues past violations instead of dropping those states. A diagnosis uses this to find out
   * whether a violation caused the rejection.
   */
  readonly keepsViolatingStates?: boolean;
}

export interface Position {
  readonly state: State;
  /** How many steps of the current event have been taken. An event may consist of several steps. */
  readonly stepIndex: number;
  /** The state before the current event's first step. */
  readonly base?: State | undefined;
  /** The number of silent steps since the previous event. */
  readonly silentSteps: number;
  /** With `keepsViolatingStates`: the first requirement that was violated on the way here. */
  readonly violated?: Requirement | undefined;
  /** The index of the state, among those given to `matchEvent`, from which this one was reached. */
  readonly origin?: number | undefined;
}

/** Removes duplicates: of the items with equal keys, only the first remains. */
export function distinct<T>(items: readonly T[], keyOf: (item: T) => State): readonly T[] {
  if (items.length < 2) return items;
  const isNew = createDuplicateFilter();
  return items.filter((item) => isNew(keyOf(item)));
}

/** Returns a predicate that holds only the first time that it is given a key. */
function createDuplicateFilter(): (key: State) => boolean {
  const seen = new Map<number, State[]>();
  return (key) => {
    const hash = key.reduce<number>((sum, value) => mix(hashOf(value), sum), key.length);
    const bucket = seen.get(hash) ?? [];
    const equalsKey = (other: State): boolean =>
      other.length === key.length && other.every((value, i) => isSame(value, key[i]!));
    if (bucket.some(equalsKey)) return false;
    seen.set(hash, [...bucket, key]);
    return true;
  };
}

export const matchesChanges = (
  { changes }: TraceEvent<unknown>,
  old: State,
  next: State,
): boolean =>
  changes.every((isAsRecorded, i) => isAsRecorded === undefined || isAsRecorded(old[i]!, next[i]!));

export class Stepper<C = Call> {
  readonly silentMax: number;
  /** Whether `positionsMax` has cut off silent steps. If so, a failure to match proves nothing. */
  isTruncated = false;
  /**
   * The latest assertion that failed. With silent actions, the path to it is only a guess, so it
   * ends that path instead of being thrown.
   */
  assertion: FailedAssertion | undefined;
  readonly #system: System<C>;
  readonly #rules: MatchRules<C>;
  readonly #positionsMax: number;

  /** `positionsMax` limits the positions that silent steps add before one step of an event. */
  constructor(system: System<C>, rules: MatchRules<C>, positionsMax = Infinity) {
    this.#system = system;
    this.#rules = rules;
    this.#positionsMax = positionsMax;
    this.silentMax = rules.silent?.length ? (rules.silentMax ?? Infinity) : 0;
  }

  /**
   * The part of a position's count of silent steps that distinguishes it from others. Without a
   * maximum the count is irrelevant, which lets silent steps reach a fixpoint.
   */
  silentKey({ silentSteps }: Position): number {
    return this.silentMax === Infinity ? 0 : silentSteps;
  }

  /** Returns the successor states of a step, regardless of what the event observed. */
  successorsOf(step: EventStep<C>, current: State): readonly State[] {
    if (step === 'stutter') return [current];
    if (step === 'any') return [...(this.#successors(current) ?? []), current];
    const found = this.#successors(current, step.call);
    return found?.length === 0 && step.isOptional ? [current] : (found ?? []);
  }

  /** Undefined if an assertion failed. */
  #successors(current: State, call?: C): readonly State[] | undefined {
    try {
      return this.#system.successors(current, call);
    } catch (error) {
      if (this.silentMax === 0 || !(error instanceof FailedAssertion)) throw error;
      this.assertion = error;
      return undefined;
    }
  }

  /**
   * Takes the event's next step. The result is compared with the recording only after the last
   * step.
   */
  takeEventStep(event: TraceEvent<C>, position: Position): readonly Position[] {
    const { state, stepIndex, base = state } = position;
    const nextStates = this.successorsOf(event.steps[stepIndex]!, state);
    const isLast = stepIndex === event.steps.length - 1;
    const states = isLast
      ? nextStates.filter((next) => matchesChanges(event, base, next))
      : nextStates;
    return this.#toPositions(position, states, {
      stepIndex: stepIndex + 1,
      base,
      silentSteps: position.silentSteps,
    });
  }

  takeSilentStep(position: Position): readonly Position[] {
    if (position.silentSteps >= this.silentMax) return [];
    const states = this.#rules.silent!.flatMap(
      (call) => this.#successors(position.state, call) ?? [],
    );
    return this.#toPositions(position, states, {
      stepIndex: position.stepIndex,
      base: position.base,
      silentSteps: position.silentSteps + 1,
    });
  }

  /**
   * Returns the positions just before the event's last step or, if an earlier step is never
   * enabled, just before that step.
   */
  advanceToLastStep(event: TraceEvent<C>, from: readonly State[]): readonly Position[] {
    let positions = this.#addSilentSteps(
      from.map((state, origin) => ({ state, stepIndex: 0, silentSteps: 0, origin })),
    );
    for (let stepIndex = 1; stepIndex < event.steps.length; stepIndex++) {
      const next = positions.flatMap((position) => this.takeEventStep(event, position));
      if (next.length === 0) break;
      positions = this.#addSilentSteps(distinct(next, (each) => this.#keyOf(each)));
    }
    return positions;
  }

  /** Returns every position that can be reached by matching the whole event. */
  matchEvent(event: TraceEvent<C>, from: readonly State[]): readonly Position[] {
    return this.advanceToLastStep(event, from).flatMap((position) =>
      position.stepIndex === event.steps.length - 1 ? this.takeEventStep(event, position) : [],
    );
  }

  #toPositions(from: Position, states: readonly State[], to: Omit<Position, 'state'>): Position[] {
    const { violatedBy, keepsViolatingStates } = this.#rules;
    const { stepIndex, base, silentSteps } = to;
    const positions: Position[] = [];
    spend(states.length + 1);
    for (const state of states) {
      const violated = from.violated ?? violatedBy?.(from.state, state);
      if (keepsViolatingStates || violated === undefined)
        positions.push({ state, stepIndex, base, silentSteps, violated, origin: from.origin });
    }
    return positions;
  }

  #addSilentSteps(positions: readonly Position[]): readonly Position[] {
    if (this.silentMax === 0 || positions.length === 0) return positions;
    const isNew = createDuplicateFilter();
    const closure = positions.filter((position) => isNew(this.#keyOf(position)));
    // The loop also visits the positions that it appends.
    for (const position of closure) {
      if (closure.length - positions.length > this.#positionsMax) {
        this.isTruncated = true;
        break;
      }
      for (const next of this.takeSilentStep(position))
        if (isNew(this.#keyOf(next))) closure.push(next);
    }
    return closure;
  }

  #keyOf(position: Position): State {
    const { state, base = [], violated } = position;
    return [...state, ...base, this.silentKey(position), violated !== undefined];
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
  /** The search gives up after this many steps, plus any `silentStepsPerEvent`. */
  readonly stepsMax?: number;
  /** It also gives up after this many steps that match no further event. */
  readonly stallMax?: number;
  /** Chooses, among the lanes that are ready, some that suffice to find a match if there is one. */
  readonly selectLanes?: (
    state: State,
    matchedCounts: readonly number[],
    ready: readonly number[],
  ) => readonly number[];
  /** The index of an event that cannot match. The trace is rejected as soon as it is next. */
  readonly stopsAt?: number;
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
  readonly stepIndex: number;
  /** The number of silent steps since the last matched event. */
  readonly silentSteps: number;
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
  /** Set if the rejection is due to a failed assertion. */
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
 * With unbounded silent steps, each matched event extends the step limit by this much, so that the
 * length of a run does not by itself exhaust it.
 */
const silentStepsPerEvent = 100;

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

interface SearchNode extends Position {
  /** The lane (process) of the event in progress, if only some of its steps have been taken. */
  readonly lane: number;
  /** The number of matched events in each lane. */
  readonly matchedCounts: readonly number[];
}

/**
 * The nodes that a search has visited. Each row holds the variables, four counters (step index,
 * lane, number of the base state and `silentKey`), and the matched events of each lane.
 */
interface VisitedNodes {
  readonly table: StateTable;
  readonly parents: Int32List;
  readonly silentSteps: Int32List;
}

interface FurthestNode {
  readonly number: number;
  readonly node: SearchNode;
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
  readonly #variableCount: number;
  readonly #lanes: Interleaving['lanes'];
  #visited: VisitedNodes;
  readonly #baseStates: StateTable;
  readonly #frontier: Frontier;
  readonly #row: Value[] = [];
  #furthest: FurthestNode | undefined;
  /** For each lane, the highest number of its events that any order has matched. */
  readonly #maxMatched: number[] = [];
  readonly #events: Events<C>;
  readonly #options: MatchOptions<C>;

  constructor(system: System<C>, events: Events<C>, options: MatchOptions<C>) {
    this.#events = events;
    this.#options = options;
    this.#stepper = new Stepper(system, options);
    this.#frontier =
      this.#stepper.silentMax === Infinity ? new FairFrontier() : new DepthFirstFrontier();
    this.#variableCount = system.variables.length;
    this.#lanes = options.interleaving?.lanes ?? [
      Array.from({ length: events.length }, (_, i) => i),
    ];
    this.#visited = this.#emptyVisited();
    this.#baseStates = new StateTable(this.#variableCount);
  }

  *run(): Generator<void, MatchResult> {
    const { starts, keepsPath, stepsMax = stepsMaxDefault + this.#events.length } = this.#options;
    const { stallMax = Infinity, stopsAt } = this.#options;
    const hasSingleLane = this.#lanes.length === 1;
    const frontier = this.#frontier;
    const isUnbounded = this.#stepper.silentMax === Infinity;
    const stepsPerEvent = isUnbounded ? silentStepsPerEvent : 0;
    const matchedCounts = this.#lanes.map(() => 0);
    for (const state of starts)
      this.#visit({ state, stepIndex: 0, silentSteps: 0, lane: 0, matchedCounts }, -1);
    let progress = { matched: 0, iteration: 0 };
    for (let iteration = 0; frontier.size > 0 && this.#events.length > 0; iteration++) {
      if (iteration % stepsPerYield === 0) yield;
      const { matched } = this.#furthest!;
      if (matched > progress.matched) progress = { matched, iteration };
      if (iteration > Math.min(stepsMax + stepsPerEvent * matched, progress.iteration + stallMax))
        return { ...this.#result(), verdict: 'unknown' };
      const top = frontier.select();
      const node = this.#readNode(top.number);
      const readyLanes = this.#readyLanes(node);
      // Each ready lane is an alternative, and silent steps are the last one.
      const lane = readyLanes[top.tried++];
      if (stopsAt !== undefined && lane !== undefined && this.#nextEvent(node, lane) === stopsAt)
        return this.#stopAt(top.number, node);
      if (top.tried >= readyLanes.length + Math.min(1, this.#stepper.silentMax))
        frontier.removeSelected();
      let successors: readonly SearchNode[];
      try {
        successors = this.#successors(node, lane);
      } catch (error) {
        // With several lanes, the order that led here is only a guess, so the assertion cannot
        // reject the trace.
        if (!(error instanceof FailedAssertion) || !hasSingleLane) throw error;
        return {
          ...this.#result(),
          matched: node.matchedCounts[0]!,
          states: [node.state],
          assertion: error,
        };
      }
      // Unbounded silent steps may return to a visited node.
      const cannotBacktrack = hasSingleLane && !isUnbounded && frontier.size === 0;
      const discardsVisited =
        cannotBacktrack && !keepsPath && this.#visited.table.size > visitedMax;
      if (discardsVisited) this.#visited = this.#emptyVisited();
      for (const next of successors) {
        this.#visit(next, discardsVisited ? -1 : top.number);
        if (this.#furthest!.matched === this.#events.length) return this.#result();
      }
    }
    const { assertion } = this.#stepper;
    if (assertion !== undefined && !hasSingleLane) throw assertion;
    return { ...this.#result(), ...(assertion && { assertion }) };
  }

  /** Returns the lanes whose next event may happen now, sorted by the given order of the events. */
  #readyLanes(node: SearchNode): readonly number[] {
    const { state, stepIndex, lane, matchedCounts } = node;
    const { interleaving, selectLanes, stopsAt } = this.#options;
    const causes = interleaving?.causes;
    if (stepIndex > 0 || causes === undefined) return [lane];
    const isMet = (cause: Cause): boolean =>
      cause.some(({ recording, count }) => matchedCounts[recording]! >= count);
    const next = (each: number): number => this.#nextEvent(node, each);
    const ready = [...this.#lanes.keys()]
      .filter((each) => causes[each]![matchedCounts[each]!]?.every(isMet))
      .sort((a, b) => next(a) - next(b));
    const last = ready.find((each) => next(each) === stopsAt);
    return last === undefined ? (selectLanes?.(state, matchedCounts, ready) ?? ready) : [last];
  }

  #nextEvent({ matchedCounts }: SearchNode, lane: number): number {
    return this.#lanes[lane]![matchedCounts[lane]!]!;
  }

  #stopAt(number: number, node: SearchNode): MatchResult {
    const matched = node.matchedCounts.reduce((sum, count) => sum + count, 0);
    this.#furthest = { number, node, matched, states: [node.state], visited: this.#visited };
    return this.#result();
  }

  /**
   * Returns the nodes reached by the lane's next step, or by a silent step if `lane` is undefined.
   */
  #successors(node: SearchNode, lane: number | undefined): readonly SearchNode[] {
    if (lane === undefined)
      return this.#stepper
        .takeSilentStep(node)
        .map((next) => ({ ...next, lane: node.lane, matchedCounts: node.matchedCounts }));
    const event = this.#events.at(this.#nextEvent(node, lane))!;
    const positions = this.#stepper.takeEventStep(event, node);
    if (node.stepIndex + 1 < event.steps.length)
      return positions.map((next) => ({ ...next, lane, matchedCounts: node.matchedCounts }));
    const matchedCounts = node.matchedCounts.with(lane, node.matchedCounts[lane]! + 1);
    return positions.map(({ state }) => ({
      state,
      stepIndex: 0,
      silentSteps: 0,
      lane: 0,
      matchedCounts,
    }));
  }

  #visit(node: SearchNode, parent: number): void {
    const { state, stepIndex, lane, base, silentSteps, matchedCounts } = node;
    const baseNumber = base === undefined ? -1 : this.#baseStates.findOrAdd(base);
    const visited = this.#visited;
    const number = visited.table.add([
      ...state,
      stepIndex,
      lane,
      baseNumber,
      this.#stepper.silentKey(node),
      ...matchedCounts,
    ]);
    if (number < 0) return;
    visited.parents.push(parent);
    visited.silentSteps.push(silentSteps);
    let matched = 0;
    for (let each = 0; each < matchedCounts.length; each++) {
      matched += matchedCounts[each]!;
      this.#maxMatched[each] = Math.max(this.#maxMatched[each] ?? 0, matchedCounts[each]!);
    }
    this.#frontier.add({ number, tried: 0 }, matched);
    if (stepIndex > 0 || silentSteps > 0) return;
    const furthest = this.#furthest;
    if (furthest === undefined || matched > furthest.matched)
      this.#furthest = { number, node, matched, states: [state], visited };
    else if (matchedCounts.every((count, each) => count === furthest.node.matchedCounts[each]))
      furthest.states.push(state);
  }

  #emptyVisited(): VisitedNodes {
    const table = new StateTable(this.#variableCount + counterColumns + this.#lanes.length);
    return { table, parents: new Int32List(), silentSteps: new Int32List() };
  }

  #readNode(number: number, { table, silentSteps } = this.#visited): SearchNode {
    const row = this.#row;
    table.read(number, row);
    const [stepIndex, lane, baseNumber, , ...matchedCounts] = row.slice(
      this.#variableCount,
    ) as number[];
    const base = baseNumber! < 0 ? undefined : [];
    if (base !== undefined) this.#baseStates.read(baseNumber!, base);
    return {
      state: row.slice(0, this.#variableCount),
      stepIndex: stepIndex!,
      base,
      silentSteps: silentSteps.items[number]!,
      lane: lane!,
      matchedCounts,
    };
  }

  #result(): MatchResult {
    const { matched = -1, states = [] } = this.#furthest ?? {};
    const pathBack: MatchResult['pathBack'] = (isEnd) => this.#pathBack(isEnd);
    const verdict = matched === this.#events.length ? 'accepted' : 'rejected';
    return { verdict, matched, order: this.#order(), states, pathBack };
  }

  #order(): readonly number[] {
    const lanes = this.#lanes;
    // A single lane has only one order, and its path may have been discarded.
    if (this.#furthest === undefined || lanes.length === 1) return lanes.flat();
    const { node } = this.#furthest;
    const matchedIndexes: number[] = [];
    let { matchedCounts } = node;
    for (const { matchedCounts: before } of this.#pathBack()) {
      const lane = before.findIndex((count, i) => count < matchedCounts[i]!);
      if (lane >= 0) matchedIndexes.push(lanes[lane]![before[lane]!]!);
      matchedCounts = before;
    }
    // Prefer to blame an event that no order matches over one that some other order matches.
    const readyLanes = this.#readyLanes(node);
    const lane =
      readyLanes.find((each) => this.#maxMatched[each] === node.matchedCounts[each]) ??
      readyLanes[0];
    const blamedEvent = lane === undefined ? undefined : lanes[lane]![node.matchedCounts[lane]!];
    const rest = lanes
      .flatMap((indexes, i) => indexes.slice(node.matchedCounts[i]))
      .sort((a, b) => Number(b === blamedEvent) - Number(a === blamedEvent) || a - b);
    return [...matchedIndexes.reverse(), ...rest];
  }

  *#pathBack(isEnd: (state: State) => boolean = () => true): Generator<SearchNode & PathState> {
    if (this.#furthest === undefined) return;
    const { node: end, visited } = this.#furthest;
    const { table, parents } = visited;
    const isFurthest = ({ matchedCounts, state }: SearchNode): boolean =>
      matchedCounts.every((count, lane) => count === end.matchedCounts[lane]) && isEnd(state);
    let { number } = this.#furthest;
    while (number < table.size && !isFurthest(this.#readNode(number, visited))) number++;
    if (number === table.size) return;
    for (; number >= 0; number = parents.items[number]!) {
      const node = this.#readNode(number, visited);
      yield { ...node, matched: node.matchedCounts.reduce((sum, count) => sum + count, 0) };
    }
  }
}
