// Images of symbolic sets, and substitution in symbolic values. A symbolic set has
// a membership test, `has`, and is the union of its `parts`, each a value with a guard and possibly
// variables.

import { freshVariable, type Expr } from '../logic/expr.ts';
import { substitute, type Substitution } from '../logic/rewrite.ts';
import { firstMatch } from './conditional.ts';
import { enumeratedSet } from './equality.ts';
import { makeSet, memoized, nestParts, range, some } from './sets.ts';
import { mapTable, scalar, type SetValue, type Value } from './value.ts';

/** `UNION {map(x) : x \in set}` */
export function flatMap(set: SetValue, map: (value: Value) => SetValue): SetValue {
  const inner = memoized(map);
  return makeSet({
    has: (value) => some(set, (each) => inner(each).has(value)),
    parts: (limit) => nestParts(set.parts(limit), (each) => inner(each).parts(limit)),
  });
}

export const image = (set: SetValue, map: (value: Value) => Value): SetValue =>
  flatMap(set, (each) => enumeratedSet([map(each)]));

function replaceInSet(
  set: SetValue,
  substitution: Substitution,
  argumentSubstitution: Substitution,
): SetValue {
  if (set.range)
    return range(substitute(set.range.low, substitution), substitute(set.range.high, substitution));
  return makeSet({
    has: (value) =>
      substitute(
        set.has(replaceIn(value, argumentSubstitution, argumentSubstitution)),
        substitution,
      ),
    parts: (limit) =>
      set.parts(limit).map(({ variables, guard, value }) => ({
        variables,
        guard: substitute(guard, substitution),
        value: replaceIn(value, substitution, argumentSubstitution),
      })),
  });
}

/**
 * Sets and functions are evaluated on demand, so `argumentSubstitution` is applied to their
 * arguments, and `substitution` to their results.
 */
function replaceIn(
  value: Value,
  substitution: Substitution,
  argumentSubstitution: Substitution,
): Value {
  if (substitution.size === 0) return value;
  switch (value.kind) {
    case 'scalar':
      return scalar(substitute(value.expr, substitution));
    case 'set':
      return replaceInSet(value, substitution, argumentSubstitution);
    case 'table':
      return mapTable(value, (each) => replaceIn(each.value, substitution, argumentSubstitution));
    case 'sequence': {
      const at = (index: Expr): Value =>
        replaceIn(
          value.at(substitute(index, argumentSubstitution)),
          substitution,
          argumentSubstitution,
        );
      return { kind: 'sequence', length: substitute(value.length, substitution), at };
    }
    case 'function': {
      const at = memoized((key) =>
        replaceIn(
          value.at(replaceIn(key, argumentSubstitution, argumentSubstitution)),
          substitution,
          argumentSubstitution,
        ),
      );
      return {
        kind: 'function',
        domain: replaceInSet(value.domain, substitution, argumentSubstitution),
        at,
      };
    }
    case 'variant':
      return firstMatch(
        value.cases,
        ({ guard }) => substitute(guard, substitution),
        (each) => replaceIn(each.value, substitution, argumentSubstitution),
      );
  }
}

/**
 * Sets and functions are evaluated on demand, possibly on arguments that contain the substituted
 * variables. Swapping these variables with fresh ones keeps the substitution from capturing them.
 */
export function substituteValue(value: Value, substitution: Substitution): Value {
  const [swap, freshToReplacement] = [new Map<Expr, Expr>(), new Map<Expr, Expr>()];
  for (const [variable, replacement] of substitution) {
    const fresh = freshVariable(variable.sort);
    swap.set(variable, fresh).set(fresh, variable);
    freshToReplacement.set(fresh, replacement);
  }
  return replaceIn(replaceIn(value, swap, swap), freshToReplacement, new Map());
}
