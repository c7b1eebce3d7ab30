// Converts the literal values that a compiled spec refers to, to and from a JSON-compatible form.

import { fromPairs } from './value/functions.ts';
import { elements } from './value/sets.ts';
import { Atom, FcnLike, model, setOf, string, type Domain, type Value } from './value/value.ts';

type PlainValue =
  | number
  | boolean
  | string
  | { readonly model: string }
  | { readonly set: readonly PlainValue[] }
  | { readonly pairs: readonly (readonly [PlainValue, PlainValue])[] };

function encodeValue(value: Value): PlainValue {
  if (typeof value !== 'object') return value;
  if (value instanceof Atom) return value.isModel ? { model: value.text } : value.text;
  if (!(value instanceof FcnLike)) return { set: elements(value).map(encodeValue) };
  const { domain, values } = value.materialize();
  return { pairs: domain.keys.map((key, i) => [encodeValue(key), encodeValue(values[i]!)]) };
}

function decodeValue(encoded: PlainValue): Value {
  if (typeof encoded === 'string') return string(encoded);
  if (typeof encoded !== 'object') return encoded;
  if ('model' in encoded) return model(encoded.model);
  if ('set' in encoded) return setOf(encoded.set.map(decodeValue));
  return fromPairs(encoded.pairs.map(([key, to]) => [decodeValue(key), decodeValue(to)]));
}

interface Literals {
  readonly literals: readonly Value[];
  /** The domains (sets of field names) of the records that the compiled code builds. */
  readonly objects: readonly Domain[];
}

export interface PlainLiterals {
  readonly literals: readonly PlainValue[];
  /** The keys of each domain. */
  readonly objects: readonly (readonly PlainValue[])[];
}

export function encodeLiterals({ literals, objects: domains }: Literals): PlainLiterals {
  return {
    literals: literals.map(encodeValue),
    objects: domains.map(({ keys }) => keys.map(encodeValue)),
  };
}

export function decodeLiterals({ literals, objects: domains }: PlainLiterals): Literals {
  return {
    literals: literals.map(decodeValue),
    objects: domains.map((keys) => setOf(keys.map(decodeValue)).domain),
  };
}
