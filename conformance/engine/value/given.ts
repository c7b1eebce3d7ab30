// The rest of what compiled specs call: what belongs to no one kind of value.

import {
  AssertFailed,
  isEvaluationFailure,
  NotComputable,
  EvaluationError,
  UnsupportedError,
} from '../refused.ts';
import { asFunction, fromPairs, Rule } from './functions.ts';
import { spend } from './budget.ts';
import { asSet, elements } from './sets.ts';
import {
  Atom,
  Composite,
  Fcn,
  hashOf,
  kindOf,
  setOf,
  SetValue,
  show,
  string,
  type SetLike,
  type TlcOrder,
  type Value,
} from './value.ts';

export function truth(value: Value): boolean {
  return value === true || (value !== false && noTruth(value));
}

function noTruth(value: Value): never {
  throw new EvaluationError(`${kindOf(value)} ${show(value)} where TRUE or FALSE should be`);
}

/** False where there is no value. */
export function attempted(find: () => boolean): boolean {
  try {
    return find();
  } catch (error) {
    if (isEvaluationFailure(error)) return false;
    throw error;
  }
}

/** Of two rows of conjuncts the one whose first false one stands later. */
export function further(
  one: readonly boolean[],
  other: readonly boolean[] | undefined,
): readonly boolean[] {
  const heldBefore = (row: readonly boolean[]): number => {
    const at = row.indexOf(false);
    return at < 0 ? row.length : at;
  };
  return other === undefined || heldBefore(one) > heldBefore(other) ? one : other;
}

/** Equal values may seem to be the same, and different ones too, but no equal ones differ. */
export const differ = (a: Value, b: Value): boolean => a !== b && hashOf(a) !== hashOf(b);

export function refuse({ text }: Atom): never {
  throw new UnsupportedError(text);
}

export function noCase(): never {
  throw new EvaluationError('a CASE of which no condition holds');
}

export function lacks(variable: number): never {
  throw new NotComputable(`the next value of variable ${variable + 1}, which has none yet`);
}

export function asserted(holds: boolean, message: () => Value): true {
  if (holds) return true;
  throw new AssertFailed(`Assert: ${show(message())}`);
}

/** Of a tuple that names are given to. */
export function parts(value: Value, count: number): readonly Value[] {
  const { values, domain } = asFunction(value);
  if (domain.isSequence && values.length === count) return values;
  throw new EvaluationError(`${show(value)} where a tuple of ${count} should be`);
}

export function choose(from: Value, holds: (each: Value) => boolean, order: TlcOrder): Value {
  const set = asSet(from).made();
  const { guesses } = order;
  const items = set.items.length < 2 ? set.items : set.ordered(order);
  const isGuessed = order.guesses > guesses;
  for (let i = 0; i < items.length; i++) {
    if (!holds(items[i]!)) continue;
    if (isGuessed && items.slice(i + 1).some((each) => holds(each)))
      throw new UnsupportedError('the order in which CHOOSE tries strings that no module names');
    return items[i]!;
  }
  throw new EvaluationError(`a CHOOSE of which no element of ${show(set)} is one`);
}

/** The least or the greatest of integers; undefined of any other set. */
export function extreme(from: Value, isLeast: boolean): number | undefined {
  const items = elements(from);
  spend(items.length);
  let found: number | undefined;
  for (let i = 0; i < items.length; i++) {
    const each = items[i]!;
    if (typeof each !== 'number') return undefined;
    if (found === undefined || each < found === isLeast) found = each;
  }
  return found;
}

export const onePair = (key: Value, value: Value): Fcn => fromPairs([[key, value]]);
export const same = (value: Value): Value => value;
/** TLC writes what has parts in an order of its own. */
export function shown(value: Value): Value {
  if (value instanceof Composite) throw new UnsupportedError('ToString of a set or a function');
  return string(show(value));
}

/** All functions from the set to itself that reach each element. */
export function permutations(value: Value): SetLike {
  const items = elements(value);
  const { domain } = asSet(value).made();
  const made: Value[] = [];
  const go = (chosen: readonly Value[]): void => {
    spend(items.length);
    if (chosen.length === items.length) made.push(new Fcn(domain, chosen));
    for (const each of items) if (!chosen.includes(each)) go([...chosen, each]);
  };
  go([]);
  return setOf(made);
}

export { Atom, Fcn, EvaluationError, Rule, SetValue, spend };
