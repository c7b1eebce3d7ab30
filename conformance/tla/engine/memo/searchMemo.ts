// Expands the states of a search through the memo. The memo only ever reports that an evaluation
// has succeeded: one that fails is repeated with the plain program, which decides the outcome.
//
// Invariants:
// - The successors, their order, the values of properties and all errors are the plain program's.
// - The memo is discarded and started again when it outgrows its limit.

import { LimitReached } from '../errors.ts';
import type { CompiledCode, CompiledFunctions, Program, State } from '../program.ts';
import type { ValueCodec } from '../search/valueCodec.ts';
import type { Value } from '../value/value.ts';
import { variableBit } from '../variableBit.ts';
import { IdExchange } from './idExchange.ts';
import { Memo } from './memo.ts';
import { Payoff, type PayoffPolicy } from './payoff.ts';
import { requireId } from './projection.ts';

/** An outer site encloses other sites, which can do its work if it is switched off. */
export type SiteKind = 'outer' | 'inner' | 'filter';

export interface MemoizedCode extends CompiledCode {
  readonly sites: readonly SiteKind[];
}

export interface MemoizedFunctions {
  readonly functions: CompiledFunctions;
  readonly sites: readonly SiteKind[];
}

export interface MemoPolicy {
  /** This many states are expanded by the plain program, so that a short search pays nothing. */
  readonly warmUpStates: number;
  readonly bytesMax: number;
  /** The memo is given up after this many failed evaluations. */
  readonly failuresMax: number;
  readonly sites: Readonly<Record<SiteKind, PayoffPolicy>>;
}

export const defaultMemoPolicy: MemoPolicy = {
  warmUpStates: 500,
  bytesMax: 96 * 2 ** 20,
  failuresMax: 100,
  sites: {
    outer: { missesMax: 500, hitsPerMiss: 10, firstPause: 50_000 },
    inner: { missesMax: 2_000, hitsPerMiss: 2, firstPause: 50_000 },
    filter: { missesMax: 5_000, hitsPerMiss: 20, firstPause: 100_000 },
  },
};

export interface MemoStatistics {
  /** The states whose successors the memo has found. */
  states: number;
  failures: number;
  /** How often the memo has outgrown its limit. */
  restarts: number;
}

/** The kinds of properties that a search evaluates on successors. */
export const memoizedKinds = ['invariants', 'steps', 'constraints', 'stepConstraints'] as const;

export interface SearchAccess {
  readonly codec: ValueCodec;
  /** The search's ids of the state just found, followed by those of the current state. */
  readonly stepIds: Int32Array;
  readonly currentState: () => State;
}

const statesPerSizeCheck = 64;

export class SearchMemo {
  readonly statistics: MemoStatistics = { states: 0, failures: 0, restarts: 0 };
  /** The plain program, except that its properties and its VIEW use the memo's step if there is one. */
  readonly program: Program;
  /** True while `expand` reports a successor. Its values are then not in `program.next`. */
  hasStep = false;
  readonly #plain: Program;
  readonly #search: SearchAccess;
  readonly #policy: MemoPolicy;
  #functions: CompiledFunctions = {};
  #payoffs: readonly Payoff[] = [];
  /** Undefined during the warm-up, and after the memo has been given up. */
  #memo: Memo | undefined;
  #exchange: IdExchange | undefined;
  /** A failure may be a stack overflow, which can leave the memo's tables half updated. */
  #hasFailed = false;
  #stateCount = 0;
  /** The ids of the sources of all successors of the current state. */
  readonly #sourceIds: number[] = [];
  #changedMask = 0;

  constructor(plain: Program, search: SearchAccess, policy = defaultMemoPolicy) {
    this.#plain = plain;
    this.#search = search;
    this.#policy = policy;
    const bindAll = (kind: (typeof memoizedKinds)[number]): Program['steps'] =>
      plain[kind].map((each, i) => ({ ...each, holds: this.#bind(`${kind}${i}`, each.holds) }));
    this.program = {
      ...plain,
      invariants: bindAll('invariants'),
      steps: bindAll('steps'),
      constraints: bindAll('constraints'),
      stepConstraints: bindAll('stepConstraints'),
      view: plain.view && this.#bind('view', plain.view),
    };
  }

  /**
   * Calls `onState` for each successor of the search's current state. Returns false, without any
   * call, if the plain program must expand this state.
   */
  expand(onState: (action: number) => void): boolean {
    this.#maintain();
    const memo = this.#memo;
    if (memo === undefined || !this.#findSuccessors(memo)) return false;
    this.statistics.states++;
    this.#functions['useNextState']!();
    const { currentVariables, nextVariables, successors, nextClock } = memo;
    const sourceIds = this.#sourceIds;
    this.hasStep = true;
    try {
      for (let i = 0, at = 0; i < memo.successorCount; i++) {
        const { action, variables } = successors[i]!;
        let changedMask = 0;
        for (let j = 0; j < variables.length; j++) {
          const variable = variables[j]!;
          const id = sourceIds[at++]!;
          if (id !== currentVariables[variable]!.id) changedMask |= variableBit(variable);
          nextVariables[variable]!.assign(id);
        }
        this.#changedMask = changedMask;
        nextClock.time++;
        onState(action);
        for (let j = 0; j < variables.length; j++)
          nextVariables[variables[j]!]!.assign(currentVariables[variables[j]!]!.id);
      }
    } finally {
      this.hasStep = false;
    }
    return true;
  }

  /** Returns a bit for each variable that the step changes. */
  changedVariables(): number {
    return this.#changedMask;
  }

  /** Writes the successor to the search's `stepIds`, and returns `changedVariables()`. */
  encodeSuccessor(): number {
    const { stepIds } = this.#search;
    for (let i = 0, width = stepIds.length >> 1; i < width; i++)
      stepIds[i] = this.encodeVariable(i);
    return this.#changedMask;
  }

  /** Returns the search's id of a variable's value in the successor. */
  encodeVariable(index: number): number {
    const { stepIds } = this.#search;
    return (this.#changedMask & variableBit(index)) === 0
      ? stepIds[(stepIds.length >> 1) + index]!
      : this.#exchange!.toSearch(this.#memo!.nextVariables[index]!.id);
  }

  /** Writes the successor to `program.next`. */
  decodeSuccessor(): void {
    const { nextVariables, numbering } = this.#memo!;
    for (let i = 0; i < nextVariables.length; i++)
      this.#plain.next[i] = numbering.valueOf(nextVariables[i]!.id);
  }

  #maintain(): void {
    const { warmUpStates, bytesMax, failuresMax, sites } = this.#policy;
    const count = this.#stateCount++;
    if (count === warmUpStates) {
      const started = this.#plain.startMemoized();
      if (started === undefined) return;
      this.#functions = started.functions;
      this.#payoffs = started.sites.map((kind) => new Payoff(sites[kind]));
      this.#startMemo();
    } else if (this.statistics.failures > failuresMax) this.#giveUp();
    else if (this.#hasFailed) this.#startMemo();
    else if (count % statesPerSizeCheck === 0 && (this.#memo?.bytes ?? 0) > bytesMax) {
      this.statistics.restarts++;
      this.#startMemo();
    }
  }

  #startMemo(): void {
    this.#hasFailed = false;
    this.#memo = new Memo(this.#payoffs, this.#plain.variables.length);
    this.#exchange = new IdExchange(this.#search.codec, this.#memo.numbering);
    this.#functions['useMemo']!(this.#memo);
  }

  #giveUp(): void {
    this.#memo = this.#exchange = undefined;
  }

  /** Computes all successors before any is reported, so that the plain program can start afresh. */
  #findSuccessors(memo: Memo): boolean {
    const { currentVariables, nextVariables } = memo;
    const { stepIds } = this.#search;
    const sourceIds = this.#sourceIds;
    memo.currentClock.time++;
    memo.successorCount = 0;
    try {
      for (let i = 0, width = currentVariables.length; i < width; i++) {
        const id = this.#exchange!.toMemo(stepIds[width + i]!);
        currentVariables[i]!.assign(id);
        nextVariables[i]!.assign(id);
      }
      this.#functions['step']!();
      for (let i = 0, at = 0; i < memo.successorCount; i++) {
        const { sources } = memo.successors[i]!;
        for (let j = 0; j < sources.length; j++) {
          const source = sources[j]!;
          sourceIds[at++] = typeof source === 'number' ? source : requireId(source.currentId());
        }
      }
      return true;
    } catch (error) {
      this.#countFailure(error);
      return false;
    }
  }

  #countFailure(error: unknown): void {
    this.#hasFailed = true;
    if (error instanceof LimitReached) throw error;
    this.statistics.failures++;
  }

  /** Returns a function that evaluates a property or the VIEW on the present step. */
  #bind<T extends Value>(name: string, evaluatePlain: () => T): () => T {
    let evaluate: (() => T) | undefined;
    return () => {
      if (!this.hasStep) return evaluatePlain();
      try {
        if (!this.#hasFailed) return (evaluate ??= this.#functions[name] as () => T)();
      } catch (error) {
        this.#countFailure(error);
      }
      this.decodeSuccessor();
      this.#plain.setStep(this.#search.currentState(), this.#plain.next);
      return evaluatePlain();
    };
  }
}
