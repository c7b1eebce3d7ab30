// Breadth-first search for a spec that observes the search itself, through TLCGet and TLCSet. The
// host holds the statistics and registers that those operators access. Unlike
// conformance/tla/engine/explore.ts, this search evaluates such expressions every time, in the order of
// single-worker TLC. It also generates the engine's random behaviours. With a `SearchGuide`, it is
// depth-first in a log, and breadth-first only among the states at one entry.

import { Random } from '../../../base/runtime/random.ts';
import type { Span } from '../../spec/syntax.ts';
import type { SimulateMode } from '../../tlc/flags.ts';
import type { TlcKind } from '../../tlc/result.ts';
import { createCanonicalImage, createClassFilter } from '../equivalenceClasses.ts';
import { locateError, type Program, type State, type PropertyKind } from '../program.ts';
import {
  AssertFailed,
  EvaluationError,
  isEvaluationFailure,
  rejectIfBeyondEngine,
  evaluationErrorMessage,
  UnsupportedError,
} from '../errors.ts';
import type { ReachedStates } from '../search/searchTypes.ts';
import { TableMemory } from '../search/tableMemory.ts';
import { StateTable } from '../stateTable.ts';
import { pathTo } from '../temporal/lassoSearch.ts';
import {
  describeTemporalViolation,
  TemporalCheck,
  vacuousLivenessGap,
  type Successor,
} from '../temporal/temporalCheck.ts';
import { order, type Value } from '../value/value.ts';
import { variableBit, volatileBit } from '../variableBit.ts';
import type { FoundStates } from '../variableProfile.ts';
import { stateRecord, type Host } from './host.ts';

interface FailureDetails {
  readonly next?: string;
  readonly engineCause?: 'unassigned';
  readonly property?: string;
  readonly span?: Span | undefined;
  /**
   * For a liveness violation: the trace stutters for ever, or loops back to this state (from 1).
   */
  readonly lasso?: 'stuttering' | number;
  readonly trace: readonly State[];
}

/** A violation or an evaluation error, which ends the search. */
export class SearchFailure extends Error {
  constructor(
    readonly kind: TlcKind,
    message: string,
    readonly evidence: FailureDetails,
  ) {
    super(message);
  }
}

/**
 * The states that an expression is evaluated on: none, the current state, its successor, or both (a
 * step).
 */
type EvaluationTarget = 'nothing' | 'current' | 'successor' | 'step';

/** For each kind of property: how a violation is reported, and which states it is evaluated on. */
const checks = {
  assumptions: { kind: 'assume', label: 'Assumption', target: 'nothing' },
  postconditions: { kind: 'postcondition', label: 'Postcondition', target: 'nothing' },
  invariants: { kind: 'invariant', label: 'Invariant', target: 'successor' },
  initialProperties: { kind: 'action-property', label: 'Property', target: 'successor' },
  steps: { kind: 'action-property', label: 'Action property', target: 'step' },
} as const;

export interface SimulatedStep {
  /** Undefined for an initial state. */
  readonly action: string | undefined;
  readonly state: State;
}

/** A step of a simulation can take less time than a yield, after which the clock is read. */
const stepsPerYield = 8;

function groupByAction(steps: readonly SimulatedStep[]): SimulatedStep[][] {
  return [...Map.groupBy(steps, ({ action }) => action).values()];
}

/** A behaviour. Its earlier states are read on demand, because it may be as long as a log. */
export interface HostedPath {
  /** The last state. */
  readonly state: State;
  /** The number of states. */
  readonly level: number;
  /** Returns the path without its last state, or undefined for an initial state. */
  readonly prefix: () => HostedPath | undefined;
}

/** Tells the search of a trace spec how far a path has come in the log. */
export interface SearchGuide {
  /** False until the spec is seen to have a position in a log. */
  readonly isActive: boolean;
  /** Whether the search may end at a match, if no property is left to check. */
  readonly mayStop: boolean;
  /** The number of entries that no path has matched yet. */
  readonly remaining: number;
  /** The number of entries that the path has matched. */
  rankOf(path: HostedPath): number;
  /** Whether the path has matched all entries. Default: the furthest path. */
  isAtEnd(path?: HostedPath): boolean;
  /** Whether a property depends on no variable other than the position, and `uses` that operator. */
  isAboutProgress(property: string, uses?: string): boolean;
  /** Whether the spec has a step for the time after its last entry, although this path cannot take it. */
  hasFinalStep(deadEnd: HostedPath): boolean;
  onExpand(path: HostedPath): void;
  onStep(from: HostedPath, to: HostedPath, isNew: boolean): void;
}

export class HostedSearch {
  /** The invariant whose violation has signalled the end of the log. */
  endedBy: string | undefined;
  /** Whether a deadlock has signalled it. */
  endsInDeadlock = false;
  /** Whether the spec ended the search before the temporal properties were decided. */
  isTemporalCheckPartial = false;
  readonly #guide: SearchGuide | undefined;
  /** The states to expand, by rank. The highest rank goes first. */
  readonly #queues: ({ readonly states: number[]; head: number } | undefined)[] = [];
  readonly #levels: number[] = [];
  readonly #program: Program;
  readonly #host: Host;
  readonly #states: StateTable;
  /**
   * The value of the cfg's VIEW in each state, indexed by the state's number. States with equal
   * views count as one state.
   */
  readonly #views = new StateTable(1);
  /** Under a VIEW, maps the number of a state to its index in `#states`. */
  readonly #stateIndexes: number[] = [];
  readonly #parents: number[] = [];
  #hasTemporal: boolean;
  readonly #memory: TableMemory;
  /** Undefined until the first state is expanded. */
  #temporalCheck: TemporalCheck | undefined;
  /** Under a SYMMETRY, tests that no state symmetric to the successor was found before. */
  #isFirstOfClass: (() => boolean) | undefined;
  /** Under both a SYMMETRY and a VIEW, returns the image of the successor whose view counts. */
  #canonicalImage: (() => State) | undefined;
  /** In a simulation, the behaviour that ends in the current state. */
  #behaviour: State[] | undefined;
  #currentIndex = -1;
  #currentState: State = [];
  #successorState: State = [];
  #level = 0;
  #target: EvaluationTarget = 'nothing';

  constructor(program: Program, host: Host, memoryMb: number, guide?: SearchGuide) {
    this.#guide = guide;
    this.#program = program;
    this.#host = host;
    host.mayDraw = true;
    this.#states = new StateTable(program.variables.length);
    this.#hasTemporal = program.behaviour.temporal.length > 0;
    this.#memory = new TableMemory(memoryMb);
    host.actions = program.nextActions.map((action) => ({ ...action, generated: 0, distinct: 0 }));
    host.trace = () =>
      this.#pathToState(this.#target === 'successor').map((state) =>
        stateRecord(program.variables, state),
      );
  }

  /** Throws `SearchFailure`. The counts are in the host's `stats`. */
  *run(checkDeadlock: boolean, onProgress: () => void): Generator<void, void> {
    const { stats } = this.#host;
    this.#prepare();
    this.#check('assumptions');
    this.#expand();
    stats.initial = stats.generated;
    const guide = this.#guide;
    const { invariants, steps, behaviour } = this.#program;
    let deadEnd: number | undefined;
    let [isStuckEarly, stuttersAtEnd] = [false, false];
    while (stats.queue > 0 && !this.#host.hasExited) {
      const path = this.#dequeue();
      const wasActive = guide?.isActive;
      guide?.onExpand(path);
      // A property that inspects the search only asks whether some behaviour matches the log.
      if (guide?.isActive && !wasActive)
        this.#hasTemporal = !behaviour.temporal.every((p) => guide.isAboutProgress(p, 'TLCGet'));
      const { generated } = stats;
      const isAtEnd = guide?.isAtEnd(path) === true;
      // Next may be undefined where an invariant would have ended the search, but liveness needs it.
      const successors = isAtEnd && this.endedBy && !this.#hasTemporal ? [] : this.#expand();
      if (checkDeadlock && stats.generated === generated && !isStuckEarly) {
        [deadEnd, isStuckEarly] = [this.#currentIndex, !isAtEnd];
        if (!guide?.isActive) break;
      }
      stuttersAtEnd ||= isAtEnd && successors.some(([to]) => to === this.#currentIndex);
      const hasProperty = invariants.length + steps.length > (this.endedBy ? 1 : 0);
      const isOpen = hasProperty || this.#hasTemporal || (checkDeadlock && deadEnd === undefined);
      const mayStop = isAtEnd && guide.mayStop && !isOpen;
      if (mayStop && !this.#firstFalse('postconditions', 'nothing')) break;
      onProgress();
      yield;
    }
    if (deadEnd !== undefined) this.#judgeDeadEnd(deadEnd, isStuckEarly || stuttersAtEnd);
    if (this.#hasTemporal) yield* this.#checkTemporal();
    // A false postcondition is shown with the path to the last state found.
    this.#currentIndex = stats.distinct - 1;
    this.#check('postconditions');
    if (guide?.isActive && this.#host.hasExited) yield* this.#tryLastEntry(guide);
  }

  /** A deadlock is a violation, unless it is all that the spec can do after its last entry. */
  #judgeDeadEnd(deadEnd: number, isViolation: boolean): void {
    // A state in which an invariant has ended the log may not have been expanded.
    if (!isViolation && this.endedBy !== undefined) return;
    if (isViolation || this.#guide!.hasFinalStep(this.#pathAt(deadEnd)))
      throw new SearchFailure('deadlock', 'Deadlock reached.', {
        trace: this.#pathToState(false, deadEnd),
      });
    this.endsInDeadlock = true;
  }

  /**
   * Some specs exit when they reach their last entry, instead of when they have matched it. The
   * search goes on only after the final checks, because those are written for the state of the exit.
   */
  *#tryLastEntry(guide: SearchGuide): Generator<void, void> {
    this.#hasTemporal = false;
    while (guide.remaining === 1 && this.#host.stats.queue > 0) {
      guide.onExpand(this.#dequeue());
      this.#expand();
      yield;
    }
  }

  #dequeue(): HostedPath {
    const queues = this.#queues;
    while (queues.at(-1)?.head === queues.at(-1)?.states.length) queues.pop();
    const queue = queues.at(-1)!;
    this.#currentIndex = queue.states[queue.head++]!;
    this.#host.stats.queue--;
    const path = this.#pathAt(this.#currentIndex);
    [this.#currentState, this.#level] = [path.state, path.level];
    return path;
  }

  /**
   * Generates random behaviours instead of searching. Each step takes a random enabled action, and
   * then one of its steps within the constraints. The properties are checked on all successors.
   * Only the initial states and the current behaviour are kept, so distinct states are not counted.
   * Throws `SearchFailure`.
   */
  *simulate(
    { num, depth, seed }: SimulateMode['simulate'],
    checkDeadlock: boolean,
    onBehaviour: (steps: readonly SimulatedStep[]) => void,
  ): Generator<void, void> {
    const host = this.#host;
    const { stats } = host;
    if (this.#hasTemporal) throw new UnsupportedError('temporal properties in a simulation');
    if (this.#program.postconditions.length > 0)
      throw new UnsupportedError('POSTCONDITION in a simulation');
    this.#rejectUnsupportedFeatures();
    const random = new Random(seed);
    this.#behaviour = [];
    this.#check('assumptions');
    const initial = groupByAction(this.#checkedSteps(false));
    stats.initial = stats.generated;
    this.#currentIndex = 0;
    for (let count = 0; count < num && initial.length > 0 && !host.hasExited; count++) {
      const steps: SimulatedStep[] = [];
      this.#behaviour = [];
      for (let choices = initial; choices.length > 0;) {
        const step = random.pick(random.pick(choices));
        steps.push(step);
        this.#level = this.#behaviour.push((this.#currentState = step.state));
        stats.diameter = Math.max(stats.diameter, steps.length);
        const isComplete = steps.length >= depth || host.hasExited;
        choices = isComplete ? [] : groupByAction(this.#checkedSteps(checkDeadlock));
        if (steps.length % stepsPerYield === 0) yield;
      }
      onBehaviour(steps);
      yield;
    }
  }

  /** Checks the initial states or the current state's steps, and returns those within the constraints. */
  #checkedSteps(checkDeadlock: boolean): SimulatedStep[] {
    const { stats, actions } = this.#host;
    const { generated } = stats;
    const isInitial = this.#currentIndex < 0;
    const { constraints, stepConstraints, steps: actionProperties } = this.#program;
    const isUnconstrained = constraints.length + stepConstraints.length === 0;
    const steps: SimulatedStep[] = [];
    this.#forEachSuccessor((action) => {
      const state = (this.#successorState = this.#program.next.slice());
      stats.generated++;
      if (!isInitial) actions[action]!.generated++;
      if (isUnconstrained || this.#satisfiesConstraints(isInitial))
        steps.push({ action: actions[action]?.name, state });
      this.#check('invariants');
      if (isInitial) this.#check('initialProperties');
      else if (actionProperties.length > 0) this.#check('steps');
    });
    if (checkDeadlock && stats.generated === generated)
      throw new SearchFailure('deadlock', 'Deadlock reached.', { trace: this.#pathToState(false) });
    return steps;
  }

  /** `visit` receives the index of the step's action, or -1 for an initial state. */
  #forEachSuccessor(visit: (action: number) => void): void {
    const isInitial = this.#currentIndex < 0;
    this.#evaluate(isInitial ? 'nothing' : 'current', (program) => {
      const onState = (action = -1): void => {
        if (program === this.#program) visit(isInitial ? -1 : action);
      };
      if (isInitial) program.init(onState);
      else program.step(this.#currentState, onState);
    });
  }

  #pathAt(index: number, state = this.#readState(index)): HostedPath {
    const parent = this.#parents[index]!;
    const prefix = (): HostedPath | undefined => (parent < 0 ? undefined : this.#pathAt(parent));
    return { state, level: this.#levels[index]!, prefix };
  }

  lastPaths(count: number): HostedPath[] {
    return this.#parents.slice(-count).map((_, i) => this.#pathAt(this.#parents.length - 1 - i));
  }

  #successorPath(): HostedPath {
    const from = this.#pathAt(this.#currentIndex, this.#currentState);
    return { state: this.#successorState, level: this.#level + 1, prefix: () => from };
  }

  foundStates(): FoundStates {
    return {
      size: this.#parents.length,
      parentOf: (state) => this.#parents[state]!,
      valueIds: (state) => this.#states.valueIds(this.#stateIndexes[state] ?? state),
      valueOf: (id) => this.#states.interner.values[id]!,
    };
  }

  get reachedStates(): ReachedStates {
    return {
      size: this.#parents.length,
      read: (index, target) => this.#states.read(this.#stateIndexes[index] ?? index, target),
    };
  }

  #rejectUnsupportedFeatures(): void {
    const [unsupported] = this.#program.behaviour.unsupportedFeatures;
    if (unsupported !== undefined)
      throw new UnsupportedError(`${unsupported}, which the cfg names`);
  }

  #prepare(): void {
    const { symmetry, view, postconditions } = this.#program;
    for (const { name, reads, span } of postconditions)
      if ((reads & ~volatileBit) !== 0)
        throw new SearchFailure('config', `Postcondition ${name} must not refer to variables.`, {
          span,
          trace: [],
        });
    this.#rejectUnsupportedFeatures();
    if (symmetry === undefined) return;
    if (this.#hasTemporal) throw new UnsupportedError('temporal properties under a SYMMETRY');
    if (view === undefined) this.#isFirstOfClass = this.#evaluate('nothing', createClassFilter);
    else this.#canonicalImage = this.#evaluate('nothing', createCanonicalImage);
  }

  #readState(index: number): State {
    const values: Value[] = [];
    this.#states.read(this.#stateIndexes[index] ?? index, values);
    return values;
  }

  #pathToState(withSuccessor: boolean, last = this.#currentIndex): State[] {
    const states =
      this.#behaviour ??
      pathTo(last, (each) => this.#parents[each]!).map((each) => this.#readState(each));
    return withSuccessor ? [...states, this.#successorState] : states;
  }

  #setTarget(target: EvaluationTarget): void {
    this.#target = target;
    const level = this.#level;
    // State predicates and Init are compiled as if they were primed.
    if (target === 'nothing') this.#host.levels = [0, 0];
    else this.#host.levels = [target === 'successor' ? level + 1 : level, level + 1];
  }

  /**
   * Runs an evaluation. After an error, repeats it with a slower program that tracks the source
   * position.
   */
  #evaluate<T>(target: EvaluationTarget, evaluate: (program: Program) => T): T {
    const previousTarget = this.#target;
    this.#setTarget(target);
    try {
      const value = evaluate(this.#program);
      this.#setTarget(previousTarget);
      return value;
    } catch (error) {
      if (!isEvaluationFailure(error)) throw error;
      const hasSuccessor = target === 'successor' || target === 'step';
      this.#host.isMuted = true;
      const { span } = locateError(error, this.#program, (trackingProgram) => {
        if (hasSuccessor)
          trackingProgram.setStep(
            this.#currentIndex < 0 ? this.#successorState : this.#currentState,
            this.#successorState,
          );
        evaluate(trackingProgram);
      });
      rejectIfBeyondEngine(error, span);
      const kind = error instanceof AssertFailed ? 'assert' : 'evaluation';
      const problem = error instanceof EvaluationError ? error.problem : undefined;
      throw new SearchFailure(kind, evaluationErrorMessage(error), {
        ...(problem?.kind === 'input' && { next: problem.next }),
        ...(problem?.kind === 'unassigned' && { engineCause: problem.kind }),
        span,
        trace: this.#pathToState(hasSuccessor),
      });
    }
  }

  #firstFalse(
    propertyKind: PropertyKind,
    target: EvaluationTarget,
  ): Program[PropertyKind][number] | undefined {
    if (this.#program[propertyKind].length === 0) return undefined;
    // The current state satisfies the invariants, so only those that read a changed variable are
    // evaluated.
    const changed =
      propertyKind === 'invariants' && this.#currentIndex >= 0
        ? this.#changedVariables()
        : undefined;
    return this.#evaluate(target, (program) => {
      for (const property of program[propertyKind]) {
        const isUnaffected =
          changed !== undefined && (property.reads & (changed | volatileBit)) === 0;
        if (isUnaffected || property.holds()) continue;
        const isAtEnd = changed !== undefined && this.#guide?.isAtEnd(this.#successorPath());
        if (!isAtEnd || !this.#guide!.isAboutProgress(property.name)) return property;
        if (this.#guide!.isAtEnd()) this.endedBy = property.name;
      }
      return undefined;
    });
  }

  #changedVariables(): number {
    const current = this.#currentState;
    const successor = this.#successorState;
    let bits = 0;
    for (let i = 0; i < successor.length; i++)
      if (successor[i] !== current[i]) bits |= variableBit(i);
    return bits;
  }

  #check(propertyKind: keyof typeof checks): void {
    const { kind, label, target } = checks[propertyKind];
    const violated = this.#firstFalse(propertyKind, target);
    if (violated === undefined) return;
    const { name, span } = violated;
    const trace = this.#pathToState(target !== 'nothing');
    const message = `${`${label} ${name}`.trim()} is violated.`;
    throw new SearchFailure(kind, message, { ...(name && { property: name }), span, trace });
  }

  #expand(): [number, State][] {
    const isInitial = this.#currentIndex < 0;
    const found: [number, State][] = [];
    this.#forEachSuccessor((action) =>
      found.push([this.#visitSuccessor(action), this.#successorState]),
    );
    if (!this.#hasTemporal || isInitial) return found;
    const successors = found
      .filter(([to]) => to >= 0)
      .map(([to, state]): Successor => {
        const isMerged =
          this.#stateIndexes.length > 0 &&
          this.#readState(to).some((value, i) => order(value, state[i]!) !== 0);
        return { to, state, isMerged };
      });
    this.#evaluate('current', (program) => {
      this.#temporalCheck ??= new TemporalCheck(program, this.#memory);
      this.#temporalCheck.record(this.#currentIndex, this.#currentState, successors, program);
    });
    return found;
  }

  /**
   * Returns the number of the successor, or -1 if it is not stored. `action` is -1 for an initial
   * state.
   */
  #visitSuccessor(action: number): number {
    const { stats, actions } = this.#host;
    const isInitial = action < 0;
    if (!isInitial) actions[action]!.generated++;
    this.#successorState = [...this.#program.next];
    stats.generated++;
    const satisfiesConstraints = this.#satisfiesConstraints(isInitial);
    const index = satisfiesConstraints ? this.#storeSuccessor() : -1;
    const isNew = index === stats.distinct;
    const path = this.#guide?.isActive && satisfiesConstraints && this.#successorPath();
    if (path) this.#guide.onStep(path.prefix()!, path, isNew);
    if (isNew) {
      // The graph of a temporal check needs the states in the order of their numbers.
      const rank = path && !this.#hasTemporal ? this.#guide.rankOf(path) : 0;
      (this.#queues[rank] ??= { states: [], head: 0 }).states.push(index);
      this.#levels.push(this.#level + 1);
      this.#parents.push(this.#currentIndex);
      stats.distinct++;
      if (!isInitial) actions[action]!.distinct++;
      stats.diameter = Math.max(stats.diameter, this.#level + 1);
    }
    // TLC queues an initial state before it checks it, and a successor afterwards.
    if (isNew && isInitial) stats.queue++;
    if (isNew || !satisfiesConstraints) this.#check('invariants');
    this.#check(isInitial ? 'initialProperties' : 'steps');
    if (isNew && !isInitial) stats.queue++;
    return index;
  }

  #satisfiesConstraints(isInitial: boolean): boolean {
    return (
      !this.#firstFalse('constraints', 'successor') &&
      (isInitial || !this.#firstFalse('stepConstraints', 'step'))
    );
  }

  #storeSuccessor(): number {
    if (this.#isFirstOfClass?.() === false) return -1;
    const view = this.#evaluate('successor', (program) => this.#viewOfSuccessor(program));
    const index =
      view === undefined ? this.#states.add(this.#successorState) : this.#views.add([view]);
    if (index < 0) return -1 - index;
    // A view may distinguish equal states, for example by their level.
    if (view !== undefined) this.#stateIndexes.push(this.#states.findOrAdd(this.#successorState));
    return index;
  }

  #viewOfSuccessor(program: Program): Value | undefined {
    const image = this.#canonicalImage?.();
    if (image === undefined) return program.view?.();
    const current = this.#currentIndex < 0 ? this.#successorState : this.#currentState;
    program.setStep(current, image);
    try {
      return program.view?.();
    } finally {
      program.setStep(current, this.#successorState);
    }
  }

  *#checkTemporal(): Generator<void, void> {
    if (this.#temporalCheck === undefined) return;
    const initial = this.#parents.flatMap((parent, state) => (parent < 0 ? [state] : []));
    const { violation, isVacuous } = yield* this.#temporalCheck.decide(initial);
    if (violation !== undefined) {
      const { property, states, lasso } = violation;
      const { kind, message } = describeTemporalViolation(violation);
      const trace = states.map((each) => this.#readState(each));
      throw new SearchFailure(kind, message, { property, lasso, trace });
    }
    const { stats, gaps } = this.#host;
    if (stats.queue > 0) this.isTemporalCheckPartial = true;
    else if (isVacuous) gaps.push(vacuousLivenessGap());
  }
}
