// Converts the engine's values to the toolkit's public `TlaValue`s, and to and from TLA+ text.

import type { StateText } from '../value/stepText.ts';
import { canonicalText, ValueTable } from '../value/table.ts';
import { modelValue, type TlaValue } from '../value/value.ts';
import { fromTla } from './fromTla.ts';
import { asFunction } from './value/functions.ts';
import { Atom, FcnLike, type Value } from './value/value.ts';
import { elements } from './value/sets.ts';

export function toTla(value: Value): TlaValue {
  if (typeof value !== 'object') return value;
  if (value instanceof Atom) return value.isModel ? modelValue(value.text) : value.text;
  if (!(value instanceof FcnLike)) return new Set(elements(value).map((each) => toTla(each)));
  const { domain, values } = asFunction(value);
  if (domain.isSequence) return values.map(toTla);
  const pairs = domain.keys.map((key, i) => [toTla(key), toTla(values[i]!)] as const);
  const isRecord = domain.keys.every((key) => key instanceof Atom && !key.isModel);
  return isRecord ? (Object.fromEntries(pairs) as TlaValue) : new Map(pairs);
}

/** Formats a value in the toolkit's canonical form. */
export function textOf(value: Value): string {
  return canonicalText(toTla(value));
}

/** Parses a value as it is written in a cfg. */
export function parseValue(text: string): Value {
  const table = new ValueTable();
  return fromTla(table.value(table.parse(text)));
}

/** Throws `ValueError` if a variable is missing. */
export const parseState = (variables: readonly string[], state: StateText): Value[] =>
  variables.map((name) => parseValue(state[name] ?? ''));

export const formatState = (variables: readonly string[], state: readonly Value[]): StateText =>
  Object.fromEntries(variables.map((name, i) => [name, textOf(state[i]!)]));
