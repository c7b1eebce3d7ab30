// The engine's breadth-first search of a model. If there is no violation, it counts as many states
// and levels as TLC does. Every violation that it finds, TLC finds too.
//
// One thread owns the tables, and takes the states from the queue in order. Worker threads only save
// it work, by expanding some of those states in advance: see search/workerTeam.ts.
//
// Invariant: the verdict, the counts and the counterexample do not depend on the number of workers.

import { availableParallelism } from 'node:os';
import { Int32List } from '../../base/collections/int32List.ts';
import { LimitReached, UnsupportedError } from './errors.ts';
import {
  expansionEvaluation,
  withErrorPosition,
  type NextAction,
  type Program,
  type State,
} from './program.ts';
import { runYielding, type Limits } from './runYielding.ts';
import type { MemoPolicy, MemoStatistics } from './memo/searchMemo.ts';
import type { BatchResult } from './search/batch.ts';
import { Expander, forEachTable, type Tables, type Violation } from './search/expander.ts';
import { mergeBatch } from './search/merge.ts';
import { portableFormOf } from './search/portableProgram.ts';
import { RecordTable } from './search/recordTable.ts';
import { TableMemory } from './search/tableMemory.ts';
import { ValueCodec } from './search/valueCodec.ts';
import { WorkerTeam } from './search/workerTeam.ts';
import { TemporalCheck, type Successor, type TemporalVerdict } from './temporal/temporalCheck.ts';
import { order, type Value } from './value/value.ts';
import type { FoundStates } from './variableProfile.ts';

export interface ActionCounts extends NextAction {
  readonly generated: number;
  /** The number of states that this action was the first to reach. */
  readonly distinct: number;
}

export interface SearchCounts {
  readonly distinct: number;
  readonly generated: number;
  readonly depth: number;
  /** The number of distinct initial states. */
  readonly initial: number;
  readonly initialGenerated: number;
  /** The number of states whose expansion has not begun. */
  readonly queue: number;
  /** Includes the actions that were never taken. */
  readonly actions: readonly ActionCounts[];
}

/** The search ran out of time or memory. `counts` shows how far it came. */
export class SearchLimitReached extends LimitReached {
  constructor(
    cause: LimitReached,
    readonly counts: SearchCounts,
  ) {
    super(cause.message, { cause });
  }
}

export interface WorkerUsage {
  /** The number of threads that expanded states. */
  readonly count: number;
  /** The number of states that the other threads expanded. */
  readonly delegated: number;
  /** Why the search could not use the requested threads. A short search simply needs none. */
  readonly note?: string;
}

export interface EngineSearchResult extends SearchCounts {
  readonly verdict: 'ok' | 'deadlock' | 'violated';
  /** The violated property. */
  readonly property?: string;
  /**
   * Set if a different violation exists at the same depth, so that it is unknown which one TLC
   * finds first.
   */
  readonly isOneOfSeveral?: boolean;
  /**
   * Set if temporal properties were checked, which happens only if the model is safe. With a
   * violation, the verdict is `violated`, and `trace` has the states of the lasso.
   */
  readonly temporal?: TemporalVerdict;
  readonly workers: WorkerUsage;
  /**
   * The counterexample: the states from an initial state to the violation. Empty if there is none.
   */
  readonly trace: readonly (readonly Value[])[];
}

export interface ReachedStates {
  readonly size: number;
  /** States are numbered in the order in which they were found. */
  read(index: number, target: Value[]): void;
}

export interface ExploreOptions {
  readonly checkDeadlock: boolean;
  /** Also checks the temporal properties. The program must have been loaded `withTemporal`. */
  readonly checksTemporal?: boolean;
  /** The most threads to use, including this one. The default is 1. */
  readonly workers?: number | 'auto';
  /**
   * For tests: starts the workers at once, and waits for them to finish batches of this many states,
   * so that they take part in the smallest search.
   */
  readonly fixedBatchSize?: number;
  /** For tests: replaces the rules for when this thread uses its memo. */
  readonly memoPolicy?: MemoPolicy;
  /** Called once with the statistics of this thread's memo, which the search keeps up to date. */
  readonly onMemo?: (statistics: Readonly<MemoStatistics>) => void;
  /** The limit on the memory that the search adds to the process, in all threads. */
  readonly memoryMb?: number;
  /** After a violation, continues through the current level to look for a different one. */
  readonly finishesLevel?: boolean;
  /** Called once with the states found, which the search keeps up to date. */
  readonly onStart?: (states: ReachedStates) => void;
  /** Called with all states once they are known to be safe, before temporal properties are decided. */
  readonly onComplete?: (states: ReachedStates) => void;
  /** Called with the states found so far, if `exploreYielding` reaches a limit or is aborted. */
  readonly onStop?: (states: FoundStates) => void;
  /**
   * Called often with the number of distinct states found, and the depth up
   * to which all states have been found. If it throws, the search ends with that error.
   */
  readonly onProgress?: (distinct: number, depth: number, counts: () => SearchCounts) => void;
  /**
   * Called for each initial state and each step within the constraints, with the number of states
   * on the path so far. The arrays are reused. If it throws, the search ends with that error.
   */
  readonly onStep?: (previous: State | undefined, state: State, depth: number) => void;
}

/** The search yields after expanding this many states, so that the caller can check its limits. */
const statesPerYield = 32;
const memoryMbPerThreadMin = 256;

/** Thrown to end the search at a violation or deadlock. */
class ViolationFound extends Error {
  constructor(
    readonly violation: Violation,
    readonly isOneOfSeveral = false,
  ) {
    super(violation.verdict);
  }
}

const hasTemporalCheck = ({ behaviour }: Program, options: ExploreOptions): boolean =>
  options.checksTemporal === true && behaviour.temporal.length > 0;

/** Returns the number of threads to use, with the reason if that is fewer than requested. */
function planThreads(
  program: Program,
  options: ExploreOptions,
): { readonly count: number; readonly note?: string } {
  const { workers = 1, onStep, memoryMb = Infinity } = options;
  const count = workers === 'auto' ? availableParallelism() : workers;
  if (count <= 1) return { count: 1 };
  if (hasTemporalCheck(program, options))
    return { count: 1, note: 'the search checks temporal properties, so it uses one thread' };
  if (onStep !== undefined)
    return { count: 1, note: 'the search reports every step, so it uses one thread' };
  if (portableFormOf(program) === undefined)
    return {
      count: 1,
      note: 'the model cannot be copied to other threads, so the search uses one',
    };
  const affordable = Math.max(1, Math.floor(memoryMb / memoryMbPerThreadMin));
  if (count <= affordable) return { count };
  return { count: affordable, note: `the memory limit allows ${affordable} of ${count} threads` };
}

class BreadthFirstSearch {
  readonly #program: Program;
  readonly #options: ExploreOptions;
  readonly #memory: TableMemory;
  readonly #tables: Tables<RecordTable>;
  readonly #codec: ValueCodec;
  readonly #team: WorkerTeam | undefined;
  readonly #threadsNote: string | undefined;
  /** Undefined until the assumptions have been checked. */
  #expander: Expander | undefined;
  #temporalCheck: TemporalCheck | undefined;
  /** For the temporal check, the successors of the state that is being expanded. */
  readonly #successors: Successor[] = [];
  #parents: Int32Array;
  readonly #distinctByAction: Float64Array;
  #initialCount = 0;
  /** The index of the first state in the queue. */
  #head = 0;
  #depth = 0;
  #firstViolation: Violation | undefined;

  constructor(program: Program, options: ExploreOptions) {
    const [unsupported] = program.behaviour.unsupportedFeatures;
    if (unsupported !== undefined)
      throw new UnsupportedError(`${unsupported}, which the cfg names`);
    if (hasTemporalCheck(program, options) && program.symmetry !== undefined)
      throw new UnsupportedError('temporal properties under a SYMMETRY');
    const { checkDeadlock, memoryMb = Infinity, fixedBatchSize } = options;
    const threads = planThreads(program, options);
    this.#program = program;
    this.#options = options;
    this.#memory = new TableMemory(memoryMb, threads.count > 1);
    this.#tables = forEachTable(() => new RecordTable(this.#memory));
    this.#codec = new ValueCodec(this.#tables.values);
    this.#parents = this.#memory.integers(1 << 8);
    this.#distinctByAction = new Float64Array(program.nextActions.length);
    this.#threadsNote = threads.note;
    if (threads.count > 1)
      this.#team = new WorkerTeam(this.#tables, {
        size: threads.count - 1,
        program: portableFormOf(program)!,
        checkDeadlock,
        memoryMb: memoryMb / threads.count,
        fixedBatchSize,
      });
  }

  /** Runs the search, yielding periodically so that the caller can check its limits. */
  *run(): Generator<void, EngineSearchResult> {
    try {
      this.#options.onStart?.(this.#reachedStates());
      yield* this.#searchAll();
      const result = { ...this.counts(), workers: this.#workerUsage(), trace: [] };
      this.#options.onComplete?.(this.#reachedStates());
      return { verdict: 'ok', ...result, ...(yield* this.#decideTemporal()) };
    } catch (error) {
      if (error instanceof ViolationFound) return this.#violationResult(error);
      const current = this.#expander?.current ?? [];
      throw withErrorPosition(error, this.#program, expansionEvaluation(current));
    }
  }

  /** Must be called however the search ends. */
  close(): void {
    this.#team?.close();
  }

  readonly counts = (): SearchCounts => {
    const actions = this.#program.nextActions.map((action, i) => ({
      ...action,
      generated: this.#expander?.generated[i] ?? 0,
      distinct: this.#distinctByAction[i]!,
    }));
    const initialGenerated = this.#expander?.initialGenerated ?? 0;
    const { size } = this.#tables.states;
    return {
      distinct: size,
      generated: actions.reduce((sum, { generated }) => sum + generated, initialGenerated),
      depth: this.#depth,
      initial: this.#initialCount,
      initialGenerated,
      queue: size - this.#head,
      actions,
    };
  };

  /** Adds the counts reached to an exceeded limit. */
  withCounts(error: unknown): unknown {
    return error instanceof LimitReached ? new SearchLimitReached(error, this.counts()) : error;
  }

  *#searchAll(): Generator<void> {
    const expander = this.#start();
    const { states } = this.#tables;
    const team = this.#team;
    for (let levelEnd = 0, nextYield = 0; this.#head < states.size;) {
      if (this.#head === levelEnd) {
        if (this.#firstViolation !== undefined) break;
        this.#depth++;
        levelEnd = states.size;
      }
      if (this.#head >= nextYield) {
        nextYield = this.#head + statesPerYield;
        this.#options.onProgress?.(states.size, this.#depth, this.counts);
        yield;
        team?.assign(this.#head, levelEnd);
      }
      if (this.#head === team?.nextBatchStart) {
        const result = yield* team.collect();
        this.#memory.workerBytes = team.heapBytes;
        if (result !== undefined) this.#merge(result, expander);
      } else
        this.#expandUpTo(Math.min(nextYield, levelEnd, team?.nextBatchStart ?? levelEnd), expander);
    }
    if (this.#firstViolation !== undefined) throw new ViolationFound(this.#firstViolation);
  }

  #start(): Expander {
    const { checkDeadlock, onStep } = this.#options;
    for (const { name, holds } of this.#program.assumptions)
      if (!holds())
        throw new ViolationFound({
          verdict: 'violated',
          property: name || 'ASSUME',
          lastStoredIndex: -1,
        });
    if (hasTemporalCheck(this.#program, this.#options))
      this.#temporalCheck = new TemporalCheck(this.#program, this.#memory);
    this.#expander = new Expander(this.#program, this.#tables, this.#codec, {
      memoPolicy: this.#options.memoPolicy,
      checkDeadlock,
      onNewState: this.#onNewState,
      onStep: onStep && ((previous, state) => onStep(previous, state, this.#depth + 1)),
      onEdge: this.#temporalCheck && this.#onEdge,
      onViolation: (violation) => this.#report(violation),
    });
    this.#options.onMemo?.(this.#expander.memo.statistics);
    this.#expander.findInitialStates();
    return this.#expander;
  }

  #expandUpTo(end: number, expander: Expander): void {
    while (this.#head < end) {
      const index = this.#head++;
      expander.expand(index);
      this.#temporalCheck?.record(index, expander.current, this.#successors.splice(0));
    }
  }

  readonly #onEdge = (to: number, state: State): void => {
    const isMerged =
      this.#program.view !== undefined &&
      this.#readState(to, []).some((value, i) => order(value, state[i]!) !== 0);
    this.#successors.push({ to, state, isMerged });
  };

  *#decideTemporal(): Generator<void, Partial<EngineSearchResult>> {
    if (this.#temporalCheck === undefined) return {};
    const initial = Array.from({ length: this.#initialCount }, (_, index) => index);
    const temporal = yield* this.#temporalCheck.decide(initial);
    if (temporal.violation === undefined) return { temporal };
    const { property, states } = temporal.violation;
    const trace = states.map((index) => this.#readState(index, []));
    return { verdict: 'violated', property, trace, temporal };
  }

  #merge(result: BatchResult, { generated }: Expander): void {
    result.generated.forEach((count, action) => (generated[action]! += count));
    mergeBatch(result, this.#tables, this.#onNewState);
    this.#head = result.end;
  }

  readonly #onNewState = (parent: number, action: number): void => {
    if (parent < 0) this.#initialCount++;
    else this.#distinctByAction[action]!++;
    const index = this.#tables.states.size - 1;
    if (index === this.#parents.length) this.#parents = this.#memory.doubled(this.#parents);
    this.#parents[index] = parent;
  };

  #report(violation: Violation): void {
    const first = (this.#firstViolation ??= violation);
    const isDifferent =
      first.verdict !== violation.verdict || first.property !== violation.property;
    if (isDifferent || this.#options.finishesLevel !== true)
      throw new ViolationFound(first, isDifferent);
  }

  #violationResult({ violation, isOneOfSeveral }: ViolationFound): EngineSearchResult {
    const { verdict, property, lastStoredIndex, finalState } = violation;
    const trace = finalState === undefined ? [] : [finalState];
    for (let index = lastStoredIndex; index >= 0; index = this.#parents[index]!)
      trace.push(this.#readState(index, []));
    return {
      verdict,
      ...(property && { property }),
      ...(isOneOfSeveral && { isOneOfSeveral }),
      ...this.counts(),
      workers: this.#workerUsage(),
      trace: trace.reverse(),
    };
  }

  #readState(index: number, target: Value[]): State {
    const ids = new Int32List(this.#program.variables.length);
    this.#tables.states.read(index, ids);
    for (let i = 0; i < ids.length; i++) target[i] = this.#codec.decode(ids.items[i]!);
    return target;
  }

  #reachedStates(): ReachedStates {
    const { states } = this.#tables;
    return {
      get size() {
        return states.size;
      },
      read: (index, target) => void this.#readState(index, target),
    };
  }

  foundStates(): FoundStates {
    const { states } = this.#tables;
    const ids = new Int32List(this.#program.variables.length);
    return {
      // If memory ran out, the last state may have been added without its parent.
      size: Math.min(states.size, this.#parents.length),
      parentOf: (state) => this.#parents[state]!,
      valueIds: (state) => {
        ids.length = 0;
        states.read(state, ids);
        return ids.items;
      },
      valueOf: (id) => this.#codec.decode(id),
    };
  }

  #workerUsage(): WorkerUsage {
    const counts = this.#team?.expandedCounts ?? [];
    const note = this.#team?.failure ?? this.#threadsNote;
    return {
      count: 1 + counts.length,
      delegated: counts.reduce((sum, count) => sum + count, 0),
      ...(note && { note }),
    };
  }
}

/**
 * Searches the model synchronously. Throws `UnsupportedError` if the cfg needs an unsupported
 * feature, such as a postcondition, and `SearchLimitReached` if the states do not fit in memory.
 */
export function explore(program: Program, options: ExploreOptions): EngineSearchResult {
  const search = new BreadthFirstSearch(program, options);
  try {
    const steps = search.run();
    for (;;) {
      const { done, value } = steps.next();
      if (done === true) return value;
    }
  } catch (error) {
    throw search.withCounts(error);
  } finally {
    search.close();
  }
}

/** Like `explore`, but yields to the event loop periodically and enforces all the limits. */
export async function exploreYielding(
  program: Program,
  options: ExploreOptions & Limits,
): Promise<EngineSearchResult> {
  const search = new BreadthFirstSearch(program, options);
  try {
    return await runYielding(search.run(), options);
  } catch (error) {
    if (error instanceof LimitReached || options.signal.aborted)
      options.onStop?.(search.foundStates());
    throw search.withCounts(error);
  } finally {
    search.close();
  }
}
