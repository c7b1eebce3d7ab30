// Compares the engine's values with what a recording observed. A recorded value of the wrong type
// is a mismatch, never an evaluation error.

import { fromTla } from '../engine/fromTla.ts';
import { NoValue, Refused } from '../engine/refused.ts';
import type { ArgumentFilter } from '../engine/routeSteps.ts';
import { asFunction, changed, concat, subSequence } from '../engine/value/functions.ts';
import { asSet, elements, filtered, isIn, union } from '../engine/value/sets.ts';
import { Composite, emptySet, equal, FcnLike, setOf, type Value } from '../engine/value/value.ts';
import type { PartChange } from '../recording/change.ts';
import type { Pattern } from '../recording/pattern.ts';

export type Matcher = (value: Value) => boolean;

/** Undefined if the expression has no value. */
export function valueIfAny<T>(evaluate: () => T): T | undefined {
  try {
    return evaluate();
  } catch (error) {
    if (error instanceof NoValue) return undefined;
    throw error;
  }
}

export function isSame(value: Value, recorded: Value): boolean {
  try {
    return equal(value, recorded);
  } catch (error) {
    // If the spec's own value is at fault, such as an infinite set, hashing it throws again.
    if (value instanceof Composite) value.hashOf();
    if (error instanceof NoValue || error instanceof Refused) return false;
    throw error;
  }
}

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

const anyArgument: ArgumentFilter = { narrow: (set) => set, accepts: () => true };

export function filterOf(pattern: Pattern | undefined): ArgumentFilter {
  if (pattern === undefined) return anyArgument;
  const matches = matcherOf(pattern);
  const exact = pattern.kind === 'is' ? fromTla(pattern.value) : undefined;
  return {
    narrow: (domain) => {
      const set = asSet(domain);
      if (exact === undefined) return setOf(elements(set).filter(matches));
      // The set may be too large to enumerate.
      const isMember =
        valueIfAny(() => isIn(exact, set)) ?? valueIfAny(() => elements(set).some(matches));
      return isMember ? setOf([exact]) : emptySet;
    },
    accepts: (operand, isFinal) => {
      const value = isFinal ? operand() : valueIfAny(operand);
      return value === undefined || matches(value);
    },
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
