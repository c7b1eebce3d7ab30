// Converts the literal values that a compiled spec refers to, to and from a JSON-compatible form.

import { fromPairs } from './value/functions.ts';
import { elements } from './value/sets.ts';
import { Atom, FcnLike, model, setOf, string, type Domain, type Value } from './value/value.ts';

type Plain =
  | number
  | boolean
  | string
  | { readonly model: string }
  | { readonly set: readonly Plain[] }
  | { readonly pairs: readonly (readonly [Plain, Plain])[] };

function plain(value: Value): Plain {
  if (typeof value !== 'object') return value;
  if (value instanceof Atom) return value.isModel ? { model: value.text } : value.text;
  if (!(value instanceof FcnLike)) return { set: elements(value).map(plain) };
  const { domain, values } = value.made();
  return { pairs: domain.keys.map((key, i) => [plain(key), plain(values[i]!)]) };
}

function valueOf(made: Plain): Value {
  if (typeof made === 'string') return string(made);
  if (typeof made !== 'object') return made;
  if ('model' in made) return model(made.model);
  if ('set' in made) return setOf(made.set.map(valueOf));
  return fromPairs(made.pairs.map(([key, to]) => [valueOf(key), valueOf(to)]));
}

interface Literals {
  readonly literals: readonly Value[];
  readonly objects: readonly Domain[];
}

export interface PlainLiterals {
  readonly literals: readonly Plain[];
  readonly objects: readonly (readonly Plain[])[];
}

export function encodeLiterals({ literals, objects }: Literals): PlainLiterals {
  return { literals: literals.map(plain), objects: objects.map(({ keys }) => keys.map(plain)) };
}

export function decodeLiterals({ literals, objects }: PlainLiterals): Literals {
  return {
    literals: literals.map(valueOf),
    objects: objects.map((keys) => setOf(keys.map(valueOf)).domain),
  };
}
