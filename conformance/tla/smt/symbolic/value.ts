// Symbolic TLA+ values. Only scalars are SMT expressions. Sets and functions are described by their
// operations (membership, application), so the solver sees first-order formulas and specs need no
// annotations.
//
// Every operation is total. Where TLA+ leaves a result undefined it is arbitrary, and the evaluator
// emits an obligation that this case cannot occur.

import { anyOf } from '../logic/operators.ts';
import { integer, placeholder, tooLargeError, TRUE, type Expr, type Sort } from '../logic/expr.ts';
import { noteComparison } from './comparisons.ts';

export interface Scalar {
  readonly kind: 'scalar';
  readonly expr: Expr;
}

export interface Entry<T = Value> {
  readonly key: Value;
  readonly value: T;
}

/** A function with a constant domain, such as a record or tuple. */
export interface Table {
  readonly kind: 'table';
  /** Indexed and ordered by the `constantText` of the key. */
  readonly entries: ReadonlyMap<string, Entry>;
}

export interface Sequence {
  readonly kind: 'sequence';
  readonly length: Expr;
  readonly at: (index: Expr) => Value;
}

export interface FunctionValue {
  readonly kind: 'function';
  readonly domain: SetValue;
  readonly at: (key: Value) => Value;
}

export interface Case {
  readonly guard: Expr;
  readonly value: Value;
}

/**
 * A subset of a symbolic set: the values that `value` takes for all `variables` that satisfy
 * `guard`. A part without variables holds at most one element.
 */
export interface Part extends Case {
  readonly variables: readonly Expr[];
}

/** A superset whose structure determines how an arbitrary element is represented. */
export type Superset =
  | { readonly kind: 'subsets' | 'sequences'; readonly of: SetValue }
  | { readonly kind: 'functions'; readonly domain: SetValue; readonly range: SetValue }
  | { readonly kind: 'product'; readonly fields: readonly Entry<SetValue>[] }
  | { readonly kind: 'union'; readonly sets: readonly SetValue[] };

export interface SetValue {
  readonly kind: 'set';
  readonly has: (value: Value) => Expr;
  /**
   * The set is the union of these parts, which may overlap. Up to about `limit` elements are
   * enumerated as parts without variables. Each call returns new variables.
   */
  readonly parts: (limit: number) => readonly Part[];
  readonly superset?: Superset | undefined;
  /** A set that this one is meant to lie within. Only a separate guard says that it does. */
  readonly within?: SetValue | undefined;
  /** Present if the set is exactly `low..high`. */
  readonly range?: { readonly low: Expr; readonly high: Expr };
  /** An upper bound on the cardinality, which ends recursion over `S \ {CHOOSE x \in S : P}`. */
  readonly maxSize?: number;
}

/** A value with a single representation, as opposed to a `Variant`. */
export type NonVariant = Scalar | Table | Sequence | FunctionValue | SetValue;

/** A value of one of several representations. Exactly one guard holds if the value is defined. */
export interface Variant {
  readonly kind: 'variant';
  readonly cases: readonly (Case & { readonly value: NonVariant })[];
}

export type Value = NonVariant | Variant;

export const undefinedValue: Variant = { kind: 'variant', cases: [] };

/** Functions with more keys are not expanded into tables. */
export const maxTableSize = 32;
/** The maximum number of elements to list for an operator that needs all of them. */
export const maxListSize = 1024;

export const scalar = (expr: Expr): Scalar => ({ kind: 'scalar', expr });

export const casesOf = (value: Value): readonly { guard: Expr; value: NonVariant }[] =>
  value.kind === 'variant' ? value.cases : [{ guard: TRUE, value }];

/** Whether no part has variables, so that the parts enumerate the possible elements. */
export const isEnumerated = (parts: readonly Part[]): boolean =>
  parts.every(({ variables }) => variables.length === 0);

export const isFunction = (value: NonVariant): value is Table | Sequence | FunctionValue =>
  value.kind !== 'scalar' && value.kind !== 'set';

/** The condition under which the value's representation passes `test`. */
export function isOfKind(value: Value, test: (value: NonVariant) => boolean): Expr {
  const cases = casesOf(value);
  const matching = cases.filter((each) => test(each.value));
  if (matching.length > 0 && matching.length === cases.length) return TRUE;
  return anyOf(matching.map(({ guard }) => guard));
}

export const hasSort = (value: Value, sort: Sort): Expr =>
  isOfKind(value, (each) => {
    noteComparison(each, sort);
    return each.kind === 'scalar' && each.expr.sort === sort;
  });

export function asSort(value: Value, sort: Sort): Expr {
  for (const { value: each } of casesOf(value))
    if (each.kind === 'scalar' && each.expr.sort === sort) return each.expr;
  return placeholder(sort);
}

/** Identifies a value's representation. A variant has at most one case for each tag. */
export function tagOf(value: NonVariant): string {
  if (value.kind === 'table') return `[${[...value.entries.keys()].join()}]`;
  return value.kind === 'scalar' ? value.expr.sort : value.kind;
}

/** Orders by length first, so that natural numbers are in numerical order. */
const compareTexts = (a: string, b: string): number =>
  a.length - b.length || Number(a > b) - Number(a < b);

/**
 * The distinct elements of a set. Undefined unless it is constant and has at most `limit` elements.
 */
export function constantElements(set: SetValue, limit: number): readonly Value[] | undefined {
  const elements = new Map<string, Value>();
  for (const { guard, value } of set.parts(limit)) {
    const text = guard === TRUE ? constantText(value) : undefined;
    if (text === undefined) return undefined;
    elements.set(text, value);
  }
  if (elements.size > limit) return undefined;
  return [...elements.keys()].sort(compareTexts).map((text) => elements.get(text)!);
}

const maxTextLength = 1_000_000;
const constantTexts = new WeakMap<Value, string | undefined>();

/**
 * A canonical text for a constant: two constants are equal exactly if their texts are. Undefined if
 * the value is not known to be constant.
 */
export function constantText(value: Value): string | undefined {
  if (value.kind === 'scalar') {
    const { literal } = value.expr;
    // Booleans are printed in upper case, because a model value may be named `true`.
    return typeof literal === 'boolean' ? String(literal).toUpperCase() : literal?.toString();
  }
  if (!constantTexts.has(value)) constantTexts.set(value, compositeText(value));
  const text = constantTexts.get(value);
  if (text !== undefined && text.length > maxTextLength) throw tooLargeError();
  return text;
}

function compositeText(value: Value): string | undefined {
  if (value.kind === 'set') {
    const elements = constantElements(value, maxTableSize);
    return elements && `{${elements.map(constantText).join()}}`;
  }
  if (value.kind !== 'table') return undefined;
  const texts = [...value.entries.values()].map((each) => constantText(each.value));
  return texts.includes(undefined) ? undefined : `${tagOf(value)}(${texts.join()})`;
}

/** The keys must be constant. */
export function table(entries: readonly Entry[]): Table {
  const entriesByText = entries.map((each) => [constantText(each.key)!, each] as const);
  return { kind: 'table', entries: new Map(entriesByText.sort(([a], [b]) => compareTexts(a, b))) };
}

export function mapTable({ entries }: Table, map: (entry: Entry, text: string) => Value): Table {
  const mapped = new Map<string, Entry>();
  for (const [text, entry] of entries) mapped.set(text, { ...entry, value: map(entry, text) });
  return { kind: 'table', entries: mapped };
}

export const tupleEntries = <T>(items: readonly T[]): readonly Entry<T>[] =>
  items.map((value, i) => ({ key: scalar(integer(i + 1)), value }));

export const tuple = (items: readonly Value[]): Table => table(tupleEntries(items));

export const isTuple = ({ entries }: Table): boolean =>
  [...entries.keys()].every((text, i) => text === String(i + 1));
