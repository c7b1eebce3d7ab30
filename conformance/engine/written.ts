// A program as plain data: what the compiler makes of a spec and a cfg, and what a cache keeps of it. What must hold: read
// back, it is the same program; nothing in it needs the spec or the compiler again.

import { deserialize, serialize } from 'node:v8';
import type { Span } from '../spec/syntax.ts';
import { decodeLiterals, encodeLiterals, type PlainLiterals } from './literals.ts';
import type { Domain, Value } from './value/value.ts';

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

export function toBytes(written: Written): Buffer {
  return serialize({ ...written, ...encodeLiterals(written) });
}

export function fromBytes(bytes: Uint8Array): Written {
  const form = deserialize(bytes) as Omit<Written, keyof PlainLiterals> & PlainLiterals;
  return { ...form, ...decodeLiterals(form) };
}
