// Values of which only some parts are known, and paths that lead to parts of a state. A partial
// value stands for every value that agrees with it, so each operation here errs towards knowing less.

import { isSame as isSameValue, valueIfAny } from '../filters.ts';
import { fromPairs, withValueAt } from '../value/functions.ts';
import {
  Atom,
  Composite,
  Fcn,
  FcnLike,
  hashOf,
  SetLike,
  show,
  type Value,
} from '../value/value.ts';
import { elements } from '../value/sets.ts';

type Entry = readonly [key: Value, value: PartialValue];

/** A function with these entries, and with no others if `isWhole`. With neither, it is any value. */
export class Incomplete {
  constructor(
    readonly entries: readonly Entry[],
    readonly isWhole: boolean,
  ) {}
}

export type PartialValue = Value | Incomplete;

export const unknown = new Incomplete([], false);
/** Keys for the two ends of a queue. Each may be any index, but they are apart from each other. */
export const front = new Incomplete([], false);
export const back = new Incomplete([], false);

/** The keys that lead to a part of a value. The keys of a set are its elements. */
export type Path = readonly PartialValue[];

export const isKnown = (value: PartialValue): value is Value => !(value instanceof Incomplete);

/** Most comparisons are of scalars, whose types may differ. That would cost an exception. */
const isSame = (a: Value, b: Value): boolean =>
  a === b ||
  (a instanceof Composite &&
    b instanceof Composite &&
    hashOf(a) === hashOf(b) &&
    isSameValue(a, b));

export function functionOf(entries: readonly Entry[], isWhole = true): PartialValue {
  if (!isWhole) return entries.length === 0 ? unknown : new Incomplete(entries, false);
  if (!entries.every(([, value]) => isKnown(value))) return new Incomplete(entries, true);
  return valueIfAny(() => fromPairs(entries as readonly (readonly [Value, Value])[])) ?? unknown;
}

/** Undefined unless the value is known to be a function. */
export function shapeOf(value: PartialValue): Incomplete | undefined {
  if (!isKnown(value)) return value.isWhole || value.entries.length > 0 ? value : undefined;
  if (!(value instanceof Fcn)) return undefined;
  const entries = value.domain.keys.map((key, i): Entry => [key, value.values[i]!]);
  return new Incomplete(entries, true);
}

function findEntry(value: PartialValue, key: Value): PartialValue | undefined {
  if (!isKnown(value)) {
    const { entries } = value;
    // The entries of a sequence are usually in order.
    if (typeof key === 'number' && entries[key - 1]?.[0] === key) return entries[key - 1]![1];
    for (let i = 0; i < entries.length; i++) if (isSame(entries[i]![0], key)) return entries[i]![1];
    return undefined;
  }
  if (value instanceof Fcn && key instanceof Atom)
    return value.values[value.domain.keys.indexOf(key)];
  if (value instanceof Fcn) return value.values[valueIfAny(() => value.domain.at(key)) ?? -1];
  return value instanceof FcnLike ? valueIfAny(() => value.apply(key)) : undefined;
}

export function entryAt(value: PartialValue, key: PartialValue): PartialValue {
  const knownKey = key === front ? 1 : key;
  return (isKnown(knownKey) ? findEntry(value, knownKey) : undefined) ?? unknown;
}

export const valueAt = (value: PartialValue, path: Path): PartialValue =>
  path.reduce(entryAt, value);

export function mayEqual(a: PartialValue, b: PartialValue): boolean {
  if (isKnown(a)) return isKnown(b) ? isSame(a, b) : mayEqual(b, a);
  const isWhole = isKnown(b) || b.isWhole;
  const size = isKnown(b) ? (b instanceof Fcn ? b.domain.size : undefined) : b.entries.length;
  if (a.isWhole && isWhole && size !== undefined && size !== a.entries.length) return false;
  for (let i = 0; i < a.entries.length; i++) {
    const entry = a.entries[i]!;
    const other = findEntry(b, entry[0]);
    if (other === undefined ? isWhole : other !== entry[1] && !mayEqual(entry[1], other))
      return false;
  }
  return true;
}

/** What is known of a value that agrees with both. */
export function meet(a: PartialValue, b: PartialValue): PartialValue {
  if (isKnown(a)) return a;
  if (isKnown(b)) return b;
  const [base, other] = b.isWhole ? [b, a] : [a, b];
  const common = base.entries.map(([key, value]): Entry => [key, meet(value, entryAt(other, key))]);
  const added = base.isWhole ? [] : other.entries.filter(([k]) => findEntry(base, k) === undefined);
  return functionOf([...common, ...added], base.isWhole);
}

/** What is known of a value that is one of the two. */
export function join(a: PartialValue, b: PartialValue): PartialValue {
  if (a === b || (isKnown(a) && isKnown(b) && isSame(a, b))) return a;
  const [left, right] = [shapeOf(a), shapeOf(b)];
  if (left === undefined || right === undefined) return unknown;
  const common = left.entries.flatMap(([key, value]): Entry[] => {
    const other = findEntry(b, key);
    return other === undefined ? [] : [[key, join(value, other)]];
  });
  const hasOnlyCommon = (each: Incomplete): boolean =>
    each.isWhole && each.entries.length === common.length;
  return functionOf(common, hasOnlyCommon(left) && hasOnlyCommon(right));
}

/** Adds the knowledge that the path exists, and that the value there agrees with `part`. */
export function meetAt(value: PartialValue, path: Path, part: PartialValue): PartialValue {
  if (!path.every(isKnown)) return value;
  const wrapped = path.reduceRight<PartialValue>(
    (inner, k) => new Incomplete([[k, inner]], false),
    part,
  );
  return meet(value, wrapped);
}

/** Like EXCEPT, this changes nothing if the path does not exist. */
export function putAt(value: PartialValue, [key, ...rest]: Path, part: PartialValue): PartialValue {
  if (key === undefined) return part;
  if (value instanceof Fcn && isKnown(key)) {
    const index = valueIfAny(() => value.domain.at(key)) ?? -1;
    if (index < 0) return value;
    const updated = putAt(value.values[index]!, rest, part);
    if (isKnown(updated)) return withValueAt(value, index, updated);
  }
  const shape = shapeOf(value);
  if (shape === undefined) return unknown;
  const entries = shape.entries.map(([each, old]): Entry => {
    if (!mayEqual(each, key)) return [each, old];
    const updated = putAt(old, rest, part);
    return [each, isKnown(key) ? updated : join(old, updated)];
  });
  return functionOf(entries, shape.isWhole);
}

/** Keeps only the domains of a function and of the functions in it. */
export function skeletonOf(value: PartialValue): PartialValue {
  const shape = shapeOf(value);
  if (shape === undefined || shape.entries.length === 0) return unknown;
  const entries = shape.entries.map(([key, each]): Entry => [key, skeletonOf(each)]);
  return new Incomplete(entries, shape.isWhole);
}

/**
 * Returns a function that forgets the parts of a value that the `written` paths may change. `skeleton`
 * has the domains that always stay the same.
 */
export function keeperOfUnwritten(
  skeleton: PartialValue,
  written: readonly Path[],
): (value: PartialValue) => PartialValue {
  const marked = (value: PartialValue): PartialValue =>
    isKnown(value) || value.entries.length === 0
      ? true
      : functionOf(
          value.entries.map(([key, each]) => [key, marked(each)]),
          value.isWhole,
        );
  // The mask is known wherever the value may be kept.
  const mask = written.reduce<PartialValue>(
    (each, path) => putAt(each, path, unknown),
    marked(skeleton),
  );
  const keep = (value: PartialValue, part: PartialValue): PartialValue =>
    isKnown(part)
      ? value
      : functionOf(
          part.entries.map(([key, each]) => [key, keep(entryAt(value, key), each)]),
          part.isWhole,
        );
  return (value) => keep(value, mask);
}

/** Whether two paths may lead to the same part, or one into the part of the other. */
export function mayOverlap(a: Path, b: Path): boolean {
  for (let i = 0; i < a.length && i < b.length; i++) {
    const x = a[i]!;
    const y = b[i]!;
    if ((x === front && y === back) || (x === back && y === front) || !mayEqual(x, y)) return false;
  }
  return true;
}

export const isSamePath = (a: Path, b: Path): boolean =>
  a.length === b.length &&
  a.every((key, i) => isKnown(key) && isKnown(b[i]!) && mayEqual(key, b[i]));

/** Whether the value may have a part at the path: an entry of a function, or an element of a set. */
export function mayHavePath(value: Value, [key, ...rest]: Path): boolean {
  if (key === undefined) return true;
  if (value instanceof Fcn)
    return value.domain.keys.some(
      (k, i) => mayEqual(key, k) && mayHavePath(value.values[i]!, rest),
    );
  if (!(value instanceof SetLike)) return true;
  const has = (): boolean =>
    isKnown(key) ? value.has(key) : elements(value).some((each) => mayEqual(key, each));
  return valueIfAny(has) ?? true;
}

/** Equal texts mean equal knowledge. */
export function textOfPartial(value: PartialValue): string {
  if (value === front || value === back) return value === front ? '<' : '>';
  if (value instanceof SetLike) return `{${elements(value).map(textOfPartial).join()}}`;
  const shape = shapeOf(value instanceof FcnLike ? value.materialize() : value);
  if (shape === undefined) return isKnown(value) ? show(value) : '?';
  const entries = shape.entries.map(([k, each]) => `${textOfPartial(k)}:${textOfPartial(each)}`);
  return `(${entries.join()}${shape.isWhole ? '' : '…'})`;
}
