// Drops what two values have in common, so that finding a step's messages formats only its change.

import { Fcn, isRecord, SetValue, tuple, type Value } from '../../engine/value/value.ts';

type Pair = readonly [Value, Value];

const without = (set: SetValue, other: SetValue): SetValue =>
  new SetValue(set.items.filter((item) => other.find(item) < 0));

/** One common element stays, because an empty sequence would be taken for an empty bag. */
function trimmed(before: readonly Value[], after: readonly Value[]): Pair {
  const most = Math.min(before.length, after.length) - 1;
  let [start, end] = [0, 0];
  while (start < most && before[start] === after[start]) start++;
  while (start + end < most && before.at(-1 - end) === after.at(-1 - end)) end++;
  const middle = (items: readonly Value[]): Value => tuple(items.slice(start, items.length - end));
  return [middle(before), middle(after)];
}

/** The results differ by the same messages as the operands. Records stay whole, as they may be messages. */
export function changedParts(before: Value, after: Value): Pair {
  if (before instanceof SetValue && after instanceof SetValue)
    return [without(before, after), without(after, before)];
  if (!(before instanceof Fcn && after instanceof Fcn)) return [before, after];
  const { domain } = before;
  if (domain.isSequence && after.domain.isSequence) return trimmed(before.values, after.values);
  if (domain !== after.domain || isRecord(domain)) return [before, after];
  const pairs = before.values.map((value, i) => changedParts(value, after.values[i]!));
  const side = (index: 0 | 1): Value =>
    new Fcn(
      domain,
      pairs.map((pair) => pair[index]),
    );
  return [side(0), side(1)];
}
