// Which states TLC counts as one: those with the same VIEW, and those that a permutation of model values turns into one
// another. Invariants: a state is new if and only if it is the first of its class.

import type { Program } from './program.ts';
import { EvaluationError, UnsupportedError } from './refused.ts';
import { StateTable } from './stateTable.ts';
import { asFunction, fromPairs } from './value/functions.ts';
import { elements } from './value/sets.ts';
import { Atom, FcnLike, setOf, show, type Value } from './value/value.ts';

type Permutation = ReadonlyMap<Value, Value>;

/** TLC goes through all of them for each state; nobody waits for more. */
const permutationsMax = 50_000;

function permutationOf(value: Value): Permutation {
  const { domain, values } = asFunction(value);
  const pairs = domain.keys.map((key, i) => [key, values[i]!] as const);
  const other = pairs.flat().find((each) => !(each instanceof Atom && each.isModel));
  if (other !== undefined)
    throw new EvaluationError(`a SYMMETRY of ${show(other)}, which is no model value`);
  // What else TLC takes makes no classes: which states it keeps depends on how it sorts them.
  const isPermutation = pairs.length > 0 && domain.keys.every((key) => values.includes(key));
  if (isPermutation) return new Map(pairs.filter(([from, to]) => from !== to));
  throw new UnsupportedError(`a SYMMETRY with ${show(value)}, which is no permutation`);
}

const after = (first: Permutation, second: Permutation): Permutation => {
  const moved = [...new Set([...first.keys(), ...second.keys()])];
  const pairs = moved.map((from) => {
    const between = first.get(from) ?? from;
    return [from, second.get(between) ?? between] as const;
  });
  return new Map(pairs.filter(([from, to]) => from !== to));
};

const keyOf = (permutation: Permutation): string =>
  Array.from(permutation, ([from, to]) => `${show(from)} ${show(to)}`)
    .sort()
    .join();

/** All that the given ones make one after the other; the one that leaves everything as it is first. */
function groupOf(given: readonly Permutation[]): readonly Permutation[] {
  let group = new Map<string, Permutation>([['', new Map()]]);
  const makers: Permutation[] = [];
  for (const maker of given) {
    if (group.has(keyOf(maker))) continue;
    makers.push(maker);
    group = new Map(group);
    // A map goes on to what is added meanwhile.
    for (const each of group.values()) {
      for (const made of makers.map((by) => after(each, by))) group.set(keyOf(made), made);
      if (group.size > permutationsMax)
        throw new UnsupportedError(`a SYMMETRY of more than ${permutationsMax} permutations`);
    }
  }
  return [...group.values()];
}

function permuted(value: Value, by: Permutation): Value {
  if (typeof value !== 'object') return value;
  if (value instanceof Atom) return by.get(value) ?? value;
  if (!(value instanceof FcnLike)) return setOf(elements(value).map((each) => permuted(each, by)));
  const { domain, values } = asFunction(value);
  return fromPairs(domain.keys.map((key, i) => [permuted(key, by), permuted(values[i]!, by)]));
}

/** Of all that permutations make of a state: the one whose values were numbered first. */
class Symmetric {
  readonly #seen: StateTable;
  readonly #permutations: readonly Permutation[];
  /** By permutation, then by the number of a value, the number of what becomes of it. */
  readonly #images: readonly number[][];

  constructor(width: number, permutations: readonly Permutation[]) {
    this.#seen = new StateTable(width);
    this.#permutations = permutations;
    this.#images = permutations.map(() => []);
  }

  #image(permutation: number, id: number): number {
    const images = this.#images[permutation]!;
    const { numbered } = this.#seen;
    return (images[id] ??= numbered.of(
      permuted(numbered.values[id]!, this.#permutations[permutation]!),
    ));
  }

  isNew(state: readonly Value[]): boolean {
    const { numbered } = this.#seen;
    const own = state.map((value) => numbered.of(value));
    let least = own;
    for (let i = 1; i < this.#permutations.length; i++) {
      let place = 0;
      while (place < own.length && this.#image(i, own[place]!) === least[place]) place++;
      if (place < own.length && this.#image(i, own[place]!) < least[place]!)
        least = own.map((id) => this.#image(i, id));
    }
    return this.#seen.add(least.map((id) => numbered.values[id]!)) >= 0;
  }
}

/** Tells of each state that the program has just found; undefined where equal states alone are one. */
export function classesOf({
  next,
  variables,
  behaviour,
  view,
  symmetry,
}: Program): (() => boolean) | undefined {
  if (view !== undefined) {
    if (symmetry !== undefined) throw new UnsupportedError('a VIEW and a SYMMETRY together');
    const seen = new StateTable(1);
    return () => seen.add([view()]) >= 0;
  }
  if (symmetry === undefined) return undefined;
  const given = elements(symmetry()).map(permutationOf);
  if (given.length === 0) throw new EvaluationError('a SYMMETRY without any permutation');
  // TLC takes each operand for a set of one element then, warns, and goes on without.
  if (given.length <= (behaviour.symmetryOperands ?? 0)) return undefined;
  const symmetric = new Symmetric(variables.length, groupOf(given));
  return () => symmetric.isNew(next);
}
