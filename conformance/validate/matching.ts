// Compares the engine's values with the patterns and partial updates of a recording.

import type { ArgumentFilter } from '../engine/actionSteps.ts';
import { exactly, isSame, matching, valueIfAny } from '../engine/filters.ts';
import { fromTla } from '../engine/fromTla.ts';
import { asFunction, changed, concat, subSequence } from '../engine/value/functions.ts';
import { elements, filtered, union } from '../engine/value/sets.ts';
import { Composite, FcnLike, type Value } from '../engine/value/value.ts';
import type { PartChange } from '../recording/change.ts';
import { patternOf, type Pattern } from '../recording/pattern.ts';
import type { RecordedChange } from '../recording/recording.ts';
import type { Comparison } from './matchTrace.ts';

export type Matcher = (value: Value) => boolean;

export function entryOf(value: Value, key: Value): Value | undefined {
  if (!(value instanceof FcnLike)) return undefined;
  const { domain, values } = value.made();
  return values[valueIfAny(() => domain.at(key)) ?? -1];
}

export function membersOf(value: Value): readonly Value[] | undefined {
  if (!(value instanceof Composite)) return undefined;
  if (!(value instanceof FcnLike)) return elements(value);
  const { domain, values } = value.made();
  return domain.isSequence ? values : domain.keys;
}

export function matcherOf(pattern: Pattern): Matcher {
  switch (pattern.kind) {
    case 'is': {
      const recorded = fromTla(pattern.value);
      return (value) => isSame(value, recorded);
    }
    case 'size':
      return (value) => membersOf(value)?.length === pattern.size;
    case 'has': {
      const wanted = pattern.elements.map(matcherOf);
      return (value) => wanted.every((matches) => membersOf(value)?.some(matches));
    }
    case 'entries': {
      const entries = pattern.entries.map(
        ([key, each]) => [fromTla(key), matcherOf(each)] as const,
      );
      return (value) =>
        (!pattern.isWhole || membersOf(value)?.length === entries.length) &&
        entries.every(([key, matches]) => {
          const entry = entryOf(value, key);
          return entry !== undefined && matches(entry);
        });
    }
  }
}

export const filterOf = (pattern: Pattern): ArgumentFilter =>
  pattern.kind === 'is' ? exactly(fromTla(pattern.value)) : matching(matcherOf(pattern));

/** Without a recorded change, the variable must keep its value. */
export function comparisonOf(change: RecordedChange | undefined): Comparison {
  if (change === undefined) return (old, next) => isSame(next, old);
  if (change.kind === 'is') {
    const matches = matcherOf(patternOf(change.value));
    return (_, next) => matches(next);
  }
  const update = updaterOf(change.parts);
  return (old, next) => {
    const recorded = update(old);
    return recorded !== undefined && isSame(next, recorded);
  };
}

/** Applies partial updates. The result is undefined if one of them does not apply to the old value. */
export function updaterOf(parts: readonly PartChange[]): (old: Value) => Value | undefined {
  const updates = parts.map(({ path, kind, value }) => ({
    path: path.map((key) => fromTla(key)),
    kind,
    value: fromTla(value),
  }));
  return (old) =>
    valueIfAny(() => updates.reduce((all, each) => updated(all, each.path, each), old));
}

function updated(
  old: Value,
  [key, ...path]: readonly Value[],
  update: { readonly kind: PartChange['kind']; readonly value: Value },
): Value {
  if (key !== undefined) {
    const whole = asFunction(old);
    return changed(whole, whole.domain.at(key), updated(whole.apply(key), path, update));
  }
  const { kind, value } = update;
  switch (kind) {
    case 'put':
      return value;
    case 'add':
      return union(old, value);
    case 'remove':
      return filtered(old, value, false);
    case 'append':
      return concat(old, value);
    case 'drop':
      return subSequence(old, (value as number) + 1, asFunction(old).values.length);
  }
}
