import { Atom, FcnLike, isRecord, show, type TlcOrder, type Value } from '../value/value.ts';
import { asSet, Interval } from '../value/sets.ts';

/** Formats a value as TLC prints it after normalization. */
export function tlcText(value: Value, order: TlcOrder): string {
  if (typeof value !== 'object' || value instanceof Atom) return show(value);
  if (value instanceof Interval) return `${value.from}..${value.to}`;
  const text = (part: Value): string => tlcText(part, order);
  if (!(value instanceof FcnLike))
    return `{${asSet(value).materialize().ordered(order).map(text).join(', ')}}`;
  const fn = value.materialize();
  if (fn.domain.isSequence) return `<<${fn.values.map(text).join(', ')}>>`;
  const keys = fn.domain.set.ordered(order);
  if (isRecord(fn.domain) && keys.every((key) => /^\w+$/.test((key as Atom).text)))
    return `[${keys.map((key) => `${(key as Atom).text} |-> ${text(fn.apply(key))}`).join(', ')}]`;
  return `(${keys.map((key) => `${text(key)} :> ${text(fn.apply(key))}`).join(' @@ ')})`;
}
