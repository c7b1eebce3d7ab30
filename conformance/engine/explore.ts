// Breadth-first search of a model. If there is no violation, it counts as many states and levels as
// TLC does. Every violation that it finds, TLC finds too.

import { Int32List } from '../value/int32List.ts';
import { classesOf } from './classes.ts';
import { expansionOf, withPlace, type Program } from './program.ts';
import { UnsupportedError } from './refused.ts';
import { StateTable, type Numbered } from './stateTable.ts';
import { runYielding, type Limits } from './turns.ts';
import type { Value } from './value/value.ts';
import { variableBit } from './variableBit.ts';

/**
 * A property cache gets this many entries for free. Beyond that, it must have one hit for each
 * further entry.
 */
const trialMax = 2_000;
const keptMax = 200_000;

/**
 * Caches the values of variables on which a property has held. Most properties read few variables,
 * which have few combinations, so a refinement would otherwise repeat the same evaluation for
 * thousands of steps.
 */
class PropertyCache {
  readonly #variables: readonly number[];
  readonly #isOfSteps: boolean;
  readonly #row: Value[] = [];
  /** Undefined once caching has proved not worthwhile. */
  #table: StateTable | undefined;
  #spared = 0;

  constructor(reads: number, o: { width: number; isOfSteps: boolean; numbered: Numbered }) {
    const all = Array.from({ length: o.width }, (_, i) => i);
    this.#variables = all.filter((i) => (reads & variableBit(i)) !== 0);
    this.#isOfSteps = o.isOfSteps;
    const width = this.#variables.length * (o.isOfSteps ? 2 : 1);
    if (this.#variables.length < o.width) this.#table = new StateTable(width, o.numbered);
  }

  /** Records the values that the property reads, and returns whether they were already recorded. */
  was(now: readonly Value[], next: readonly Value[]): boolean {
    const table = this.#table;
    if (table === undefined) return false;
    const variables = this.#variables;
    const row = this.#row;
    for (let i = 0; i < variables.length; i++) row[i] = next[variables[i]!]!;
    if (this.#isOfSteps)
      for (let i = 0; i < variables.length; i++) row[variables.length + i] = now[variables[i]!]!;
    if (table.add(row) < 0) {
      this.#spared++;
      return true;
    }
    if (table.size > Math.min(keptMax, trialMax + this.#spared)) this.#table = undefined;
    return false;
  }
}

export interface Explored {
  readonly verdict: 'ok' | 'deadlock' | 'violated';
  /** The violated property. */
  readonly property?: string;
  /**
   * Set if a different violation exists at the same depth, so that it is unknown which one TLC
   * finds first.
   */
  readonly isOneOfSeveral?: boolean;
  readonly distinct: number;
  readonly generated: number;
  readonly depth: number;
  /**
   * The counterexample: the states from an initial state to the violation. Empty if there is none.
   */
  readonly trace: readonly (readonly Value[])[];
}

/** Thrown to end the search at a violation or deadlock. */
class Found extends Error {
  constructor(
    readonly verdict: Exclude<Explored['verdict'], 'ok'>,
    readonly property: string | undefined,
    /**
     * The index of the last state of the trace that is in the state table, or -1. `last` is one
     * further state, which need not be in the table.
     */
    readonly from: number,
    readonly last: readonly Value[] | undefined,
  ) {
    super(verdict);
  }
}

export interface ExploreOptions {
  readonly checkDeadlock: boolean;
  /** After a violation, continues through the current level to look for a different one. */
  readonly isWholeLevel?: boolean;
  /** Called with all states after a search that found no error. */
  readonly onComplete?: (states: StateTable) => void;
  /**
   * Called at fixed intervals of states with the number of distinct states found, and the depth up
   * to which all states have been found. If it throws, the search ends with that error.
   */
  readonly onProgress?: (distinct: number, depth: number) => void;
}

/** The search yields after expanding this many states, so that the caller can check its limits. */
const statesATurn = 32;
const bitsMax = 31;

const several = { isOneOfSeveral: true } as const;

class Search {
  readonly #program: Program;
  readonly #states: StateTable;
  readonly #parents = new Int32List();
  /** Tests the state just found. Undefined unless a VIEW or SYMMETRY merges states. */
  #isFirstOfClass: (() => boolean) | undefined;
  #generated = 0;
  #depth = 0;
  #from = -1;
  readonly #now: Value[] = [];
  /**
   * A bit for each action property that was already evaluated on a step from the current state that
   * leaves its variables unchanged.
   */
  #asked = 0;
  readonly #invariantsAsked: readonly PropertyCache[];
  readonly #stepsAsked: readonly PropertyCache[];
  /**
   * Whether the state just found is in the state table, so that its values are already interned.
   */
  #isNumbered = false;
  readonly #isWholeLevel: boolean;
  #wrong: Found | undefined;

  constructor(program: Program, { isWholeLevel = false }: ExploreOptions) {
    this.#program = program;
    this.#isWholeLevel = isWholeLevel;
    const width = program.variables.length;
    this.#states = new StateTable(width);
    const { numbered } = this.#states;
    const asked = (claims: Program['steps'], isOfSteps: boolean): PropertyCache[] =>
      claims.map(({ reads }) => new PropertyCache(reads, { width, isOfSteps, numbered }));
    this.#invariantsAsked = asked(program.invariants, false);
    this.#stepsAsked = asked(program.steps, true);
  }

  /** Runs the search, yielding periodically so that the caller can check its limits. */
  *run(o: ExploreOptions): Generator<void, Explored> {
    try {
      yield* this.#all(o);
      const counts = this.#counts();
      o.onComplete?.(this.#states);
      return { verdict: 'ok', ...counts, trace: [] };
    } catch (error) {
      if (!(error instanceof Found)) throw withPlace(error, this.#program, expansionOf(this.#now));
      const { verdict, property, from, last } = this.#wrong ?? error;
      const trace = [...this.#trace(from), ...(last === undefined ? [] : [last])];
      const isOther = error.verdict !== verdict || error.property !== property;
      const found = { verdict, ...(property && { property }), ...(isOther && several) };
      return { ...found, ...this.#counts(), trace };
    }
  }

  #counts(): Pick<Explored, 'distinct' | 'generated' | 'depth'> {
    return { distinct: this.#states.size, generated: this.#generated, depth: this.#depth };
  }

  #trace(state: number): readonly (readonly Value[])[] {
    const states: Value[][] = [];
    for (let at = state; at >= 0; at = this.#parents.items[at]!) {
      const values: Value[] = [];
      this.#states.read(at, values);
      states.unshift(values);
    }
    return states;
  }

  *#all({ checkDeadlock, onProgress }: ExploreOptions): Generator<void> {
    const program = this.#program;
    for (const { name, holds } of program.assumptions)
      if (!holds()) throw new Found('violated', name || 'ASSUME', -1, undefined);
    this.#isFirstOfClass = classesOf(program);
    program.init(() => this.#first());
    const now = this.#now;
    const found = (): void => this.#take();
    for (let state = 0, level = 0; state < this.#states.size; state++) {
      if (state === level) {
        if (this.#wrong !== undefined) throw this.#wrong;
        this.#depth++;
        level = this.#states.size;
      }
      if (state % statesATurn === 0) {
        onProgress?.(this.#states.size, this.#depth);
        yield;
      }
      this.#states.read(state, now);
      this.#from = state;
      this.#asked = 0;
      const before = this.#generated;
      program.step(now, found);
      if (checkDeadlock && this.#generated === before)
        this.#tell(new Found('deadlock', undefined, state, undefined));
    }
    if (this.#wrong !== undefined) throw this.#wrong;
  }

  #first(): void {
    const { constraints, beginnings } = this.#program;
    this.#generated++;
    const isInside = constraints.every(({ holds }) => holds());
    if (isInside && this.#isKnown()) return;
    if (this.#ask(this.#program.invariants)) this.#ask(beginnings);
  }

  #take(): void {
    const { constraints, stepConstraints, invariants, steps } = this.#program;
    this.#generated++;
    let isInside = true;
    for (let i = 0; i < constraints.length && isInside; i++) isInside = constraints[i]!.holds();
    for (let i = 0; i < stepConstraints.length && isInside; i++)
      isInside = stepConstraints[i]!.holds();
    const isKnown = isInside && this.#isKnown();
    this.#isNumbered = isInside && this.#isFirstOfClass === undefined;
    const changed = this.#changes();
    // Only invariants that read a changed variable need checking, because the predecessor satisfies
    // them all.
    if (isKnown || this.#ask(invariants, changed)) this.#askSteps(steps, changed);
  }

  /** Returns a bit for each variable that the step may have changed. */
  #changes(): number {
    const now = this.#now;
    const { next } = this.#program;
    let changed = 0;
    for (let i = 0; i < next.length; i++) if (now[i] !== next[i]) changed |= variableBit(i);
    return changed;
  }

  /** Adds the state just found unless it is known, and returns whether it was known. */
  #isKnown(): boolean {
    if (this.#isFirstOfClass?.() === false) return true;
    if (this.#states.add(this.#program.next) < 0) return true;
    this.#parents.push(this.#from);
    return false;
  }

  /**
   * Checks state predicates in order and, like TLC, stops at the first that is false. Skips those
   * that read only unchanged variables, since they still hold.
   */
  #ask(claims: Program['invariants'], changed = -1): boolean {
    for (let i = 0; i < claims.length; i++) {
      const claim = claims[i]!;
      if ((claim.reads & changed) === 0 && changed !== -1) continue;
      if (this.#hasHeld(this.#invariantsAsked, i)) continue;
      if (!claim.holds()) return this.#broken(claim.name);
    }
    return true;
  }

  /**
   * Checks action properties. All steps from one state that leave a property's variables unchanged
   * give the same result, so only the first of them is evaluated.
   */
  #askSteps(claims: Program['steps'], changed: number): void {
    for (let i = 0; i < claims.length; i++) {
      const claim = claims[i]!;
      if ((claim.reads & changed) === 0 && i < bitsMax) {
        if ((this.#asked & (1 << i)) !== 0) continue;
        this.#asked |= 1 << i;
      }
      if (this.#hasHeld(this.#stepsAsked, i)) continue;
      if (!claim.holds()) return void this.#broken(claim.name);
    }
  }

  /**
   * Whether the cache shows that the property holds. The cache records evaluations, not results, so
   * it is valid only until the first violation.
   */
  #hasHeld(all: readonly PropertyCache[], claim: number): boolean {
    if (!this.#isNumbered || this.#wrong !== undefined) return false;
    return all[claim]!.was(this.#now, this.#program.next);
  }

  #broken(name: string): false {
    this.#tell(new Found('violated', name, this.#from, [...this.#program.next]));
    return false;
  }

  #tell(found: Found): void {
    const first = this.#wrong;
    const isOther =
      first !== undefined && (first.verdict !== found.verdict || first.property !== found.property);
    if (!this.#isWholeLevel || isOther) throw found;
    this.#wrong ??= found;
  }
}

function searchOf(program: Program, o: ExploreOptions): Generator<void, Explored> {
  const [beyond] = program.behaviour.beyond;
  if (beyond !== undefined) throw new UnsupportedError(`${beyond}, which the cfg names`);
  return new Search(program, o).run(o);
}

/**
 * Searches the model synchronously. Throws `UnsupportedError` if the cfg needs an unsupported
 * feature, such as a postcondition.
 */
export function explore(program: Program, o: ExploreOptions): Explored {
  const search = searchOf(program, o);
  for (;;) {
    const { done, value } = search.next();
    if (done === true) return value;
  }
}

/** Like `explore`, but yields to the event loop periodically and enforces the limits. */
export const exploreInTurns = (program: Program, o: ExploreOptions & Limits): Promise<Explored> =>
  runYielding(searchOf(program, o), o);
