// The operations that memoized code applies to a part of the state without reading all of it.
// Compiled code refers to them by index. These are their definitions on values, which apply
// wherever projections.ts and updates.ts have no shortcut.

import { above, minus, plus } from '../value/arithmetic.ts';
import { bagHas, bagSize, bagSum, copiesIn } from '../value/bags.ts';
import * as functions from '../value/functions.ts';
import { cardinality, elements, intersectOrSubtract, isIn, union } from '../value/sets.ts';
import { equal, type Value } from '../value/value.ts';

type Operation = (value: Value, operand: Value) => Value;

const subtract: Operation = (set, removed) => intersectOrSubtract(set, removed, false);

/** `a (-) b`, as module Bags defines it. */
function bagDifference(a: Value, b: Value): Value {
  const [left, right] = [functions.asFunction(a), functions.asFunction(b)];
  const pairs = left.domain.keys.map((key, i): [Value, Value] => {
    const count = left.values[i]!;
    return [key, isIn(key, right.domain.set) ? minus(count, right.apply(key)) : count];
  });
  return functions.fromPairs(pairs.filter(([, count]) => above(count, 0)));
}

/** `[x \in DOMAIN f \ removed |-> f[x]]`. */
const withoutKeys: Operation = (fn, removed) =>
  functions.fromPairs(
    elements(subtract(functions.domainSet(fn), removed)).map((key) => [
      key,
      functions.apply(fn, key),
    ]),
  );

/** Operations that read a part of a value. Most are named as in the runtime library. */
const selections = {
  apply: functions.apply,
  bagHas: (bag, element) => bagHas(element, bag),
  bagSize,
  cardinality,
  contains: (set, element) => isIn(element, set),
  copiesIn: (bag, element) => copiesIn(element, bag),
  domainSet: functions.domainSet,
  equals: equal,
  head: functions.head,
  length: functions.length,
} satisfies Record<string, Operation>;

/** Operations that compute the next value of a variable, or of a part of it. */
const updates = {
  append: functions.append,
  bagDifference,
  bagSum,
  concat: functions.concat,
  mergeFunctions: functions.mergeFunctions,
  mergeOnto: (fn, winner) => functions.mergeFunctions(winner, fn),
  minus,
  plus,
  replace: (_old, value) => value,
  subtract,
  tail: functions.tail,
  union,
  withoutKeys,
} satisfies Record<string, Operation>;

export type Selection = keyof typeof selections;
export type Update = keyof typeof updates;

export const isSelection = (name: string): name is Selection => name in selections;
export const isUpdate = (name: string): name is Update => name in updates;

export const operations: readonly Operation[] = Object.values({ ...selections, ...updates });
export const operationNames = Object.keys({ ...selections, ...updates }) as (Selection | Update)[];
export const operationIndex = (name: Selection | Update): number => operationNames.indexOf(name);

/** Applies an operation at a path into nested functions, as EXCEPT does. */
export function updateValue(
  value: Value,
  path: readonly Value[],
  operation: number,
  operand: Value,
  depth = 0,
): Value {
  if (depth === path.length) return operations[operation]!(value, operand);
  const fn = functions.asFunction(value);
  const at = functions.keyIndex(fn, path[depth]!);
  if (at >= 0)
    return functions.withValueAt(
      fn,
      at,
      updateValue(fn.values[at]!, path, operation, operand, depth + 1),
    );
  functions.checkExceptKey(fn, path[depth]!);
  return fn;
}
