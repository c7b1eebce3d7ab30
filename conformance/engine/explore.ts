// Breadth-first search of a model. Without a violation it counts as many states and levels as TLC, and
// TLC finds every violation that it finds.

import { Int32List } from '../value/int32List.ts';
import { classesOf } from './classes.ts';
import { expansionOf, withPlace, type Program } from './program.ts';
import { UnsupportedError } from './refused.ts';
import { StateTable, type Numbered } from './stateTable.ts';
import { runYielding, type Limits } from './turns.ts';
import type { Value } from './value/value.ts';
import { variableBit } from './variableBit.ts';

/** Beyond this many entries, the cache must save one evaluation for each further one. */
const trialMax = 2_000;
const keptMax = 200_000;

/**
 * The values on which a property has held. Most properties read few variables, which have few
 * combinations, so a refinement would otherwise be evaluated alike for thousands of steps.
 */
class PropertyCache {
  readonly #variables: readonly number[];
  readonly #isOfSteps: boolean;
  readonly #row: Value[] = [];
  /** Undefined if caching does not pay. */
  #table: StateTable | undefined;
  #spared = 0;

  constructor(reads: number, o: { width: number; isOfSteps: boolean; numbered: Numbered }) {
    const all = Array.from({ length: o.width }, (_, i) => i);
    this.#variables = all.filter((i) => (reads & variableBit(i)) !== 0);
    this.#isOfSteps = o.isOfSteps;
    const width = this.#variables.length * (o.isOfSteps ? 2 : 1);
    if (this.#variables.length < o.width) this.#table = new StateTable(width, o.numbered);
  }

  /** Whether the values were seen before. They are recorded if not. */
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
  /** The property that does not hold. */
  readonly property?: string;
  /** Something else is wrong as near: which of both TLC meets first is not known. */
  readonly isOneOfSeveral?: boolean;
  readonly distinct: number;
  readonly generated: number;
  readonly depth: number;
  /** Of what is wrong: the states on the way there. */
  readonly trace: readonly (readonly Value[])[];
}

/** Ends the search from within. */
class Found extends Error {
  constructor(
    readonly verdict: Exclude<Explored['verdict'], 'ok'>,
    readonly property: string | undefined,
    /** The state before, and the last one where it stands in no table. */
    readonly from: number,
    readonly last: readonly Value[] | undefined,
  ) {
    super(verdict);
  }
}

export interface ExploreOptions {
  readonly checkDeadlock: boolean;
  /** Looks for something else as near as what is wrong. */
  readonly isWholeLevel?: boolean;
  /** Called with all states after a search that found no error. */
  readonly onComplete?: (states: StateTable) => void;
  /**
   * Called at fixed intervals of states with the number of distinct states found, and the depth up to
   * which all states have been found. An error that it throws ends the search.
   */
  readonly onProgress?: (distinct: number, depth: number) => void;
}

/** So many steps are taken between looks at the clock. */
const statesATurn = 32;
const bitsMax = 31;

const several = { isOneOfSeveral: true } as const;

class Search {
  readonly #program: Program;
  readonly #states: StateTable;
  readonly #parents = new Int32List();
  /** Of the state just found, where not each counts for itself. */
  #isFirstOfClass: (() => boolean) | undefined;
  #generated = 0;
  #depth = 0;
  #from = -1;
  readonly #now: Value[] = [];
  /** Claims on steps that were asked of one from this state which leaves their variables alone. */
  #asked = 0;
  readonly #invariantsAsked: readonly PropertyCache[];
  readonly #stepsAsked: readonly PropertyCache[];
  /** The state just found stands in the table: its values have their numbers. */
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

  /** Stops now and then, for whoever wants to look at the clock. */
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
    // The state before has all invariants.
    if (isKnown || this.#ask(invariants, changed)) this.#askSteps(steps, changed);
  }

  /** A bit for each variable that may have another value. */
  #changes(): number {
    const now = this.#now;
    const { next } = this.#program;
    let changed = 0;
    for (let i = 0; i < next.length; i++) if (now[i] !== next[i]) changed |= variableBit(i);
    return changed;
  }

  #isKnown(): boolean {
    if (this.#isFirstOfClass?.() === false) return true;
    if (this.#states.add(this.#program.next) < 0) return true;
    this.#parents.push(this.#from);
    return false;
  }

  /** As TLC does, up to the first that does not hold. What speaks of unchanged variables alone does. */
  #ask(claims: Program['invariants'], changed = -1): boolean {
    for (let i = 0; i < claims.length; i++) {
      const claim = claims[i]!;
      if ((claim.reads & changed) === 0 && changed !== -1) continue;
      if (this.#hasHeld(this.#invariantsAsked, i)) continue;
      if (!claim.holds()) return this.#broken(claim.name);
    }
    return true;
  }

  /** The same of steps: those from one state that leave all variables of a claim alone are one to it. */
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

  /** As long as nothing is wrong, all that was asked has held. */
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

/** Throws `UnsupportedError` where the cfg wants more than a search: quotients, a condition at its end. */
export function explore(program: Program, o: ExploreOptions): Explored {
  const search = searchOf(program, o);
  for (;;) {
    const { done, value } = search.next();
    if (done === true) return value;
  }
}

/** The same for a thread that others need too. */
export const exploreInTurns = (program: Program, o: ExploreOptions & Limits): Promise<Explored> =>
  runYielding(searchOf(program, o), o);
