// Chooses how each variable is divided into slots, from sample states. The choice is a guess: a
// value that does not fit it makes the search start again with a better one.
//
// Invariants:
// - The shapes affect only the speed and the memory of a search, never a result.
// - Every permutation of the SYMMETRY maps a value that fits to a value that fits.

import { Random } from '../../../base/runtime/random.ts';
import { isStackOverflow, shouldFallBackToTlc } from '../errors.ts';
import type { Program, State } from '../program.ts';
import { RecordTable } from '../search/recordTable.ts';
import { Canonicalizer, type Permutation } from '../search/symmetry.ts';
import { ValueCodec } from '../search/valueCodec.ts';
import { budgetOf, withinBudget } from '../value/budget.ts';
import { isExplicitFcn } from '../value/functions.ts';
import {
  Composite,
  isRecord,
  SetValue,
  type Domain,
  type Fcn,
  type Value,
} from '../value/value.ts';

/**
 * A leaf is one slot that holds any value. A fixed function has the same domain in all states, and
 * a shape for each key. A set or a map (any other function, such as a bag) gets a slot for each
 * element or key when that first occurs.
 */
export type Shape =
  | { readonly kind: 'leaf' | 'set' | 'map' }
  /** `domain` is the id of the set of keys. */
  | { readonly kind: 'fixed'; readonly domain: number; readonly parts: readonly Shape[] };

export const leaf: Shape = { kind: 'leaf' };

/** A variable does not fit its shape. Without a `value`, its sets or maps cannot take a further key. */
export class Misfit extends Error {
  constructor(
    readonly variable: number,
    readonly value?: Value,
  ) {
    super('a variable has changed its shape');
  }
}

const depthMax = 4;
const leavesMax = 1_024;
/** A variable that has changed its shape more often than this becomes a leaf. */
const misfitsMax = 3;
/** Random walks reach the later phases of a protocol, which a short search has not seen. */
const walks = { count: 3, length: 50, limits: { timeoutMs: 500, memoryMb: 64 } };

const leafCount = (shape: Shape): number =>
  shape.kind === 'fixed' ? shape.parts.reduce((sum, part) => sum + leafCount(part), 0) : 1;

interface Evidence {
  readonly values: Map<number, Value>;
  misfits: number;
  mayHaveKeys: boolean;
}

export class ShapeChooser {
  readonly #program: Program;
  readonly #group: readonly Permutation[];
  readonly #wideMin: number;
  readonly #codec = new ValueCodec(new RecordTable());
  readonly #evidence: readonly Evidence[];
  readonly #random = new Random(1);
  #images: Canonicalizer | undefined;

  /** A set or map within a variable is divided only if it has at least `wideMin` sample values. */
  constructor(program: Program, group: readonly Permutation[] | undefined, wideMin: number) {
    this.#program = program;
    this.#group = group ?? [];
    this.#wideMin = wideMin;
    this.#evidence = program.variables.map(() => ({
      values: new Map(),
      misfits: 0,
      mayHaveKeys: true,
    }));
  }

  /** Adds reachable states, and others that lie beyond them. */
  addSamples(states: readonly State[]): void {
    for (const state of states) this.#addState(state);
    try {
      withinBudget(budgetOf(walks.limits), () => {
        for (let i = 0; i < walks.count && states.length > 0; i++)
          this.#walk(this.#random.pick(states));
      });
    } catch (error) {
      // The search reports the error if it comes that far.
      if (!shouldFallBackToTlc(error) && !isStackOverflow(error)) throw error;
    }
  }

  addMisfit({ variable, value }: Misfit): void {
    const evidence = this.#evidence[variable]!;
    evidence.misfits++;
    if (value === undefined) evidence.mayHaveKeys = false;
    else this.#add(evidence.values, value);
  }

  /** The ids in the result are those of `codec`. */
  choose(codec: ValueCodec): Shape[] {
    return this.#evidence.map(({ values, misfits, mayHaveKeys }) =>
      misfits > misfitsMax ? leaf : this.#shapeOf([...values.values()], 0, { codec, mayHaveKeys }),
    );
  }

  /** Returns the value without its lazy parts. */
  #add(values: Map<number, Value>, value: Value): Value {
    const id = this.#codec.encode(value);
    return values.get(id) ?? values.set(id, this.#codec.decode(id)).get(id)!;
  }

  #addState(state: State): State {
    return state.map((value, i) => this.#add(this.#evidence[i]!.values, value));
  }

  #walk(start: State): void {
    const program = this.#program;
    const constraints = [...program.constraints, ...program.stepConstraints];
    for (let length = 0, state = start; length < walks.length; length++) {
      const successors: State[] = [];
      program.step(state, () => {
        if (constraints.every(({ holds }) => holds())) successors.push([...program.next]);
      });
      if (successors.length === 0) return;
      state = this.#addState(this.#random.pick(successors));
    }
  }

  #distinct(values: readonly Value[]): Value[] {
    const distinct = new Map<number, Value>();
    for (const value of values) this.#add(distinct, value);
    return [...distinct.values()];
  }

  #isSymmetric({ set }: Domain): boolean {
    if (this.#group.length === 0) return true;
    const images = (this.#images ??= new Canonicalizer(this.#group, this.#codec));
    const id = this.#codec.encode(set);
    return this.#group.every((_, i) => this.#codec.encode(images.image(set, i)) === id);
  }

  #shapeOf(
    values: readonly Value[],
    depth: number,
    target: { readonly codec: ValueCodec; readonly mayHaveKeys: boolean },
  ): Shape {
    if (values.length === 0 || depth === depthMax) return leaf;
    const isWide = values.length >= this.#wideMin;
    if (values.every((value) => value instanceof SetValue)) {
      const isMessageSet = depth === 0 && values.some(({ items }) => items[0] instanceof Composite);
      return target.mayHaveKeys && (isWide || isMessageSet) ? { kind: 'set' } : leaf;
    }
    if (!values.every(isExplicitFcn)) return leaf;
    const { domain } = values[0]!;
    if (values.some((each) => !each.domain.same(domain))) {
      const isMap =
        values.some((each) => !each.domain.isSequence) &&
        !values.some((each) => isRecord(each.domain));
      return target.mayHaveKeys && isMap && (isWide || depth === 0) ? { kind: 'map' } : leaf;
    }
    if (domain.size === 0 || domain.size > leavesMax || !this.#isSymmetric(domain)) return leaf;
    const shapeOfParts = (select: (fn: Fcn) => readonly Value[]): Shape =>
      this.#shapeOf(this.#distinct(values.flatMap(select)), depth + 1, target);
    // Processes are alike, so what one of them has done is evidence for all.
    const common = isRecord(domain) ? undefined : shapeOfParts((fn) => fn.values);
    const parts = domain.keys.map((_, i) => common ?? shapeOfParts((fn) => [fn.values[i]!]));
    const shape: Shape = { kind: 'fixed', domain: target.codec.encode(domain.set), parts };
    return leafCount(shape) > leavesMax ? leaf : shape;
  }
}
