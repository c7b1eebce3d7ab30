/**
 * Recognizes network messages among TLA+ values: records with a tag field such as `type`.
 *
 * This is a heuristic based on common naming conventions. It must affect only how values are
 * displayed, and never a verdict.
 */
import { isModelValue, type TlaValue } from './value.ts';

const tagFields = ['type', 'mtype', 'kind', 'tag'] as const;

export function isMessage(value: TlaValue | undefined): boolean {
  if (typeof value !== 'object' || isModelValue(value)) return false;
  if (Array.isArray(value) || value instanceof Set || value instanceof Map) return false;
  return tagFields.some((field) => Object.hasOwn(value, field));
}

/**
 * Collects all messages nested in a value's sets, sequences, bags and functions, each with its
 * number of copies.
 */
export function messagesIn(
  value: TlaValue,
  found: Map<TlaValue, number> = new Map(),
): Map<TlaValue, number> {
  const add = (message: TlaValue, count: number): void => {
    found.set(message, (found.get(message) ?? 0) + count);
  };
  if (isMessage(value)) add(value, 1);
  else if (Array.isArray(value) || value instanceof Set) {
    for (const each of value as Iterable<TlaValue>) messagesIn(each, found);
  } else if (value instanceof Map) {
    for (const [key, each] of value as ReadonlyMap<TlaValue, TlaValue>) {
      if (isMessage(key) && typeof each === 'number') add(key, each);
      else messagesIn(each, found);
    }
  } else if (typeof value === 'object' && !isModelValue(value)) {
    for (const each of Object.values(value)) messagesIn(each, found);
  }
  return found;
}

/** Returns the value with the matching messages removed from all nested sets and bags. */
export function withoutMessage(
  value: TlaValue,
  isTarget: (message: TlaValue) => boolean,
): TlaValue {
  if (value instanceof Set) {
    const remaining = [...(value as ReadonlySet<TlaValue>)].filter((each) => !isTarget(each));
    return new Set(remaining.map((each) => withoutMessage(each, isTarget)));
  }
  if (value instanceof Map) {
    const remaining = [...(value as ReadonlyMap<TlaValue, TlaValue>)].filter(
      ([key]) => !isTarget(key),
    );
    return new Map(remaining.map(([key, each]) => [key, withoutMessage(each, isTarget)]));
  }
  if (Array.isArray(value)) return value.map((each: TlaValue) => withoutMessage(each, isTarget));
  if (typeof value !== 'object' || isModelValue(value) || isMessage(value)) return value;
  const fields = Object.entries(value).map(([name, each]) => [
    name,
    withoutMessage(each, isTarget),
  ]);
  return Object.fromEntries(fields) as TlaValue;
}
