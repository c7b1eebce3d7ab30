// Reads the cfg's SYMMETRY, and finds the states that its permutations of model values map to one
// another. These functions work on values; flat/classKeys.ts does the same for flat states.

import { Int32List } from '../../base/collections/int32List.ts';
import { EvaluationError, UnsupportedError } from './errors.ts';
import type { Program } from './program.ts';
import { addRecordIfNew, RecordTable } from './search/recordTable.ts';
import { Canonicalizer, type Permutation } from './search/symmetry.ts';
import { ValueCodec } from './search/valueCodec.ts';
import { asFunction } from './value/functions.ts';
import { elements } from './value/sets.ts';
import { Atom, show, type Value } from './value/value.ts';

/** TLC applies every permutation to every state, so a larger group is impractically slow. */
const permutationsMax = 50_000;

function toPermutation(value: Value): Permutation {
  const { domain, values } = asFunction(value);
  const pairs = domain.keys.map((key, i) => [key, values[i]!] as const);
  const nonModelValue = pairs.flat().find((each) => !(each instanceof Atom && each.isModel));
  if (nonModelValue !== undefined)
    throw new EvaluationError(`a SYMMETRY of ${show(nonModelValue)}, which is not a model value`);
  // TLC also accepts functions that are not permutations, but those define no equivalence classes:
  // which states TLC keeps then depends on its sort order.
  const isPermutation = pairs.length > 0 && domain.keys.every((key) => values.includes(key));
  if (isPermutation) return new Map(pairs.filter(([from, to]) => from !== to));
  throw new UnsupportedError(`a SYMMETRY with ${show(value)}, which is not a permutation`);
}

const compose = (first: Permutation, second: Permutation): Permutation => {
  const movedValues = [...new Set([...first.keys(), ...second.keys()])];
  const pairs = movedValues.map((from) => {
    const intermediate = first.get(from) ?? from;
    return [from, second.get(intermediate) ?? intermediate] as const;
  });
  return new Map(pairs.filter(([from, to]) => from !== to));
};

const keyOf = (permutation: Permutation): string =>
  Array.from(permutation, ([from, to]) => `${show(from)} ${show(to)}`)
    .sort()
    .join();

/** Returns the group that the permutations generate under composition, with the identity first. */
function generateGroup(permutations: readonly Permutation[]): readonly Permutation[] {
  let group = new Map<string, Permutation>([['', new Map()]]);
  const generators: Permutation[] = [];
  for (const generator of permutations) {
    if (group.has(keyOf(generator))) continue;
    generators.push(generator);
    group = new Map(group);
    // A Map iterator also visits the entries that are added during iteration.
    for (const each of group.values()) {
      for (const product of generators.map((permutation) => compose(each, permutation)))
        group.set(keyOf(product), product);
      if (group.size > permutationsMax)
        throw new UnsupportedError(`a SYMMETRY of more than ${permutationsMax} permutations`);
    }
  }
  return [...group.values()];
}

/** Returns the SYMMETRY's group, with the identity first, or undefined if none is in effect. */
export function symmetryGroup({
  symmetry,
  behaviour,
}: Program): readonly Permutation[] | undefined {
  if (symmetry === undefined) return undefined;
  const permutations = elements(symmetry()).map(toPermutation);
  if (permutations.length === 0) throw new EvaluationError('a SYMMETRY without any permutation');
  // TLC assumes that each operand of the SYMMETRY's outermost operator is a singleton set if there
  // are no more permutations than operands. It then warns, and continues without symmetry.
  if (permutations.length <= (behaviour.symmetryOperands ?? 0)) return undefined;
  return generateGroup(permutations);
}

/**
 * Returns a function that records the state that the program has just found, and reports whether it
 * is the first of its class. Returns undefined if no SYMMETRY is in effect.
 */
export function createClassFilter(program: Program): (() => boolean) | undefined {
  const group = symmetryGroup(program);
  if (group === undefined) return undefined;
  const canonicalizer = new Canonicalizer(group, new ValueCodec(new RecordTable()));
  const classes = new RecordTable();
  const key = new Int32List();
  return () => {
    key.length = 0;
    canonicalizer.write(program.next, key);
    return addRecordIfNew(classes, key.items, 0, key.length);
  };
}

/**
 * Returns a function that gives the canonical image of the state that the program has just found.
 * Returns undefined if no SYMMETRY is in effect.
 */
export function createCanonicalImage(program: Program): (() => Value[]) | undefined {
  const group = symmetryGroup(program);
  if (group === undefined) return undefined;
  const codec = new ValueCodec(new RecordTable());
  const canonicalizer = new Canonicalizer(group, codec);
  const key = new Int32List();
  return () => {
    key.length = 0;
    canonicalizer.write(program.next, key);
    return program.variables.map((_, i) => codec.decode(key.items[i]!));
  };
}
