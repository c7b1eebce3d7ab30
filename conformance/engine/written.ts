// A program as plain data: what the compiler makes of a spec and a cfg, and what a cache keeps of it. What must hold: read
// back, it is the same program; nothing in it needs the spec or the compiler again.

import { deserialize, serialize } from 'node:v8';
import type { Span } from '../spec/syntax.ts';
import { fromPairs } from './value/functions.ts';
import { elements } from './value/sets.ts';
import { Atom, FcnLike, model, setOf, string, type Domain, type Value } from './value/value.ts';

/** Kinds of claims, by the letterings of their functions in the module. */
export type ClaimKind =
  | 'invariants'
  | 'beginnings'
  | 'steps'
  | 'constraints'
  | 'stepConstraints'
  | 'assumptions'
  | 'postconditions';

interface WrittenClaim {
  /** Of the cfg. */
  readonly name: string;
  /** A bit for each variable that it may speak of. */
  readonly reads: number;
  readonly span: Span;
}

/** A disjunct of Next: where its code tells of it, by number. */
export interface Leaf {
  readonly action: string;
  readonly span: Span;
  /** Of its conjuncts, in the order in which they are tried. */
  readonly conjuncts: readonly Span[];
}

/** What the cfg asks for beside what the text does. */
export interface Asked {
  /** What no search does. */
  readonly beyond: readonly string[];
  /** Properties that speak of whole behaviours. */
  readonly temporal: readonly string[];
  /** A further conjunct of the specification that may forbid steps which Next allows. */
  readonly restriction: Span | undefined;
  /** Where the next-state relation stands. */
  readonly next: Span | undefined;
  /** States count once by a value, or by what is left when some constants are taken for each other. */
  readonly hasView: boolean;
  /** Of the outermost operator of the SYMMETRY; undefined where there is none. */
  readonly symmetryOperands: number | undefined;
}

export interface Written {
  /** Of a JavaScript function. */
  readonly text: string;
  /** What the text calls k0, k1 and so on, and d0, d1. */
  readonly literals: readonly Value[];
  readonly objects: readonly Domain[];
  readonly variables: readonly string[];
  readonly behaviour: Asked;
  readonly claims: Readonly<Record<ClaimKind, readonly WrittenClaim[]>>;
  readonly allowing: readonly Leaf[];
  readonly refusing: readonly Leaf[];
  /** By number, where the program notes them. */
  readonly places: readonly Span[];
  /** By number, where the program reports them. */
  readonly guards: readonly Span[];
}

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

type Form = Omit<Written, 'literals' | 'objects'> & {
  readonly literals: readonly Plain[];
  readonly objects: readonly (readonly Plain[])[];
};

export function toBytes({ literals, objects, ...rest }: Written): Buffer {
  const domains = objects.map(({ keys }) => keys.map(plain));
  const form: Form = { ...rest, literals: literals.map(plain), objects: domains };
  return serialize(form);
}

export function fromBytes(bytes: Uint8Array): Written {
  const { literals, objects, ...rest } = deserialize(bytes) as Form;
  return {
    ...rest,
    literals: literals.map(valueOf),
    objects: objects.map((keys) => setOf(keys.map(valueOf)).domain),
  };
}
