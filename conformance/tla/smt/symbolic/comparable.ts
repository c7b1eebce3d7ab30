// The conditions under which two values can be compared. TLA+ does not say whether 1 = "a", and TLC
// reports an error. Only a model value can be compared with a value of any kind. Strings and model
// values are called atoms, and one SMT sort may hold both.

import { FALSE, TRUE, booleanLiteral, type Expr } from '../logic/expr.ts';
import { not, or } from '../logic/operators.ts';
import { isAtomSort, type Atoms } from './atoms.ts';
import { testCases } from './conditional.ts';
import { some } from './sets.ts';
import { casesOf, isFunction, type SetValue, type NonVariant, type Value } from './value.ts';

function kindOf(value: NonVariant): string {
  if (value.kind !== 'scalar') return isFunction(value) ? 'function' : 'set';
  return isAtomSort(value.expr.sort) ? 'atom' : value.expr.sort;
}

const isString = (atoms: Atoms, value: NonVariant): Expr =>
  value.kind === 'scalar' && isAtomSort(value.expr.sort) ? atoms.isString(value.expr) : FALSE;

export const areComparable = (atoms: Atoms, a: Value, b: Value): Expr =>
  testCases(a, (x) =>
    testCases(b, (y) => {
      if (kindOf(x) === kindOf(y)) return TRUE;
      const atom = [x, y].find((each) => kindOf(each) === 'atom');
      return atom === undefined ? FALSE : not(isString(atoms, atom));
    }),
  );

/**
 * Whether the set can contain values of this value's kind. A set such as `Nat \cup {"none"}`
 * contains several kinds.
 */
export function isComparableWithElements(atoms: Atoms, value: Value, set: SetValue): Expr {
  const elements = set.parts(0).flatMap((part) => casesOf(part.value).map((each) => each.value));
  const kinds = new Set(elements.map(kindOf));
  kinds.delete('atom');
  const hasString = (): Expr => {
    const tests = elements.map((each) => isString(atoms, each));
    if (tests.every((each) => each === FALSE)) return FALSE;
    if (tests.includes(TRUE)) return TRUE;
    return some(set, (element) => testCases(element, (each) => isString(atoms, each)));
  };
  return testCases(value, (each) => {
    if (kindOf(each) === 'atom')
      return kinds.size === 0 ? TRUE : or(not(isString(atoms, each)), hasString);
    return kinds.size === 0 ? not(hasString()) : booleanLiteral(kinds.has(kindOf(each)));
  });
}
