// The operators that need only a part of an operand, or change only a part of it. Each returns
// undefined if it has no rule for its operands, which are then read whole.

import { ifEvaluable } from '../filters.ts';
import { append, domainSet, mergeFunctions, tail } from '../value/functions.ts';
import { intersectOrSubtract, isIn, union } from '../value/sets.ts';
import { setOf, SetValue, type Value } from '../value/value.ts';
import {
  BoundedSet,
  isEditable,
  Place,
  type FootprintBranch,
  type Result,
  type Write,
} from './branch.ts';
import {
  back,
  front,
  functionOf,
  isKnown,
  mayEqual,
  shapeOf,
  unknown,
  type PartialValue,
} from './partialValue.ts';

type Operation = (operands: readonly Result[], branch: FootprintBranch) => Result | undefined;

/** Applies a function of the engine if all its operands are known. */
const exactly = (
  operands: readonly PartialValue[],
  apply: (...values: Value[]) => Value,
): PartialValue =>
  (operands.every(isKnown) ? ifEvaluable(() => apply(...operands)) : undefined) ?? unknown;

export function setOfCandidates(candidates: readonly PartialValue[]): Result {
  const set = exactly(candidates, (...values) => setOf(values));
  return isKnown(set) ? set : new BoundedSet(candidates);
}

const not = (truth: PartialValue): PartialValue => (isKnown(truth) ? truth === false : unknown);

const membersChanged = (
  place: Place,
  keys: readonly PartialValue[],
  membership: 'adds' | 'removes',
): Write[] => keys.map((key) => ({ variable: place.root, path: [...place.path, key], membership }));

/** `k :> v` for a key that is not known, of which `@@` needs only the key. */
class SingleEntry extends BoundedSet {}

function equals([left, right]: readonly Result[], branch: FootprintBranch): PartialValue {
  const [a, b] = [branch.read(left!), branch.read(right!)];
  return mayEqual(a, b) && (isKnown(a) && isKnown(b) ? true : unknown);
}

function contains([element, set]: readonly Result[], branch: FootprintBranch): PartialValue {
  const value = branch.read(element!);
  if (set instanceof BoundedSet)
    return set.candidates.some((each) => mayEqual(each, value)) && unknown;
  if (set instanceof Place) branch.readMember(set, value);
  const members = set instanceof Place ? set.value : branch.read(set!);
  if (isKnown(value) || !(members instanceof SetValue)) return exactly([value, members], isIn);
  return members.items.some((each) => mayEqual(each, value)) && unknown;
}

const unite: Operation = (operands, branch) => {
  const [set, added] = (isEditable(operands[0]!) ? operands : operands.toReversed()) as [
    Result,
    Result,
  ];
  if (isEditable(set))
    return set.edited(
      exactly([set.value, branch.read(added)], union),
      membersChanged(set, branch.candidates(added), 'adds'),
    );
  if (!operands.some((each) => each instanceof BoundedSet)) return undefined;
  return new BoundedSet(operands.flatMap((each) => branch.candidates(each)));
};

const subtract: Operation = ([set, removed], branch) => {
  if (!isEditable(set!)) return undefined;
  const value = exactly([set.value, branch.read(removed!)], (a, b) =>
    intersectOrSubtract(a, b, false),
  );
  return set.edited(value, membersChanged(set, branch.candidates(removed!), 'removes'));
};

const merge: Operation = (operands, branch) => {
  const index = operands.findIndex(isEditable);
  const [place, other] = [operands[index] as Place | undefined, operands[1 - index]!];
  if (place === undefined) return undefined;
  const added = branch.read(other);
  const shape = shapeOf(added);
  const keys =
    other instanceof SingleEntry
      ? other.candidates
      : shape?.isWhole && shape.entries.map(([key]) => key);
  const value = exactly(index === 0 ? [place.value, added] : [added, place.value], mergeFunctions);
  return place.edited(value, membersChanged(place, keys || [unknown], 'adds'));
};

function appended(sequence: PartialValue, last: PartialValue): PartialValue {
  if (isKnown(sequence) && isKnown(last)) return exactly([sequence, last], append);
  const shape = shapeOf(sequence);
  return shape?.isWhole
    ? functionOf([...shape.entries, [shape.entries.length + 1, last]])
    : unknown;
}

/** Once a step has changed a queue, its front may be an element that the step or another has added. */
const isUnchangedPlace = (result: Result): result is Place =>
  isEditable(result) && result.writes.length === 0;

const entry: Operation = ([value, key], branch) => branch.entry(value!, branch.read(key!));

export const operations: Readonly<Record<string, Operation>> = {
  '=': equals,
  '/=': (operands, branch) => not(equals(operands, branch)),
  '\\in': contains,
  '\\notin': (operands, branch) => not(contains(operands, branch)),
  '\\union': unite,
  '\\cup': unite,
  '\\': subtract,
  $FcnApply: entry,
  $RcdSelect: entry,
  $Tuple: (parts, branch) => functionOf(parts.map((each, i) => [i + 1, branch.read(each)])),
  $SetEnumerate: (parts, branch) => setOfCandidates(parts.map((each) => branch.read(each))),
  DOMAIN: ([place]) =>
    isEditable(place!)
      ? new Place(place.root, place.path, exactly([place.value], domainSet), place.writes, true)
      : undefined,
  mergeFunctions: merge,
  singletonFunction: (operands, branch) => {
    const [key, value] = operands.map((each) => branch.read(each)) as [PartialValue, PartialValue];
    return isKnown(key) ? functionOf([[key, value]]) : new SingleEntry([key]);
  },
  length: ([sequence], branch) => {
    const value = branch.read(sequence!);
    return !isKnown(value) && value.isWhole ? value.entries.length : undefined;
  },
  append: ([queue, last], branch) =>
    isEditable(queue!)
      ? queue.edited(
          appended(queue.value, branch.read(last!)),
          membersChanged(queue, [back], 'adds'),
        )
      : appended(branch.read(queue!), branch.read(last!)),
  head: ([queue], branch) => (isUnchangedPlace(queue!) ? branch.entry(queue, front) : undefined),
  tail: ([queue]) =>
    isUnchangedPlace(queue!)
      ? queue.edited(exactly([queue.value], tail), membersChanged(queue, [front], 'removes'))
      : undefined,
};
