// Represents an arbitrary element of a set by unknowns: SMT symbols or variables whose values the
// solver chooses. For soundness, every element must be representable (unless `maxSize` is set).
// Values outside the set may be representable too, so callers assert membership.
//
// A symbolic set is a union of parts, each a value with a guard and possibly variables. A layout
// describes a value that consists of a fixed number of scalars.

import {
  call,
  FALSE,
  freshVariable,
  integer,
  nextId,
  node,
  TRUE,
  type Expr,
  type Interval,
  type SmtSymbol,
  type Sort,
} from '../logic/expr.ts';
import { and, anyOf, atMost, boundsOf, eq, ite } from '../logic/operators.ts';
import { substitute } from '../logic/rewrite.ts';
import { Untranslatable } from '../translation.ts';
import { firstMatch } from './conditional.ts';
import { image, substituteValue } from './derivedSets.ts';
import { equal, enumeratedSet } from './equality.ts';
import { makeSequence } from './functions.ts';
import { elementLayouts, fromLayout, hasLayout, scalarsOf } from './layout.ts';
import { filter, makeSet, memoized, some, union, wholeSort } from './sets.ts';
import {
  asSort,
  constantElements,
  constantText,
  hasSort,
  isEnumerated,
  maxListSize,
  maxTableSize,
  scalar,
  table,
  type Part,
  type SetValue,
  type Value,
} from './value.ts';

interface Unknowns {
  /** If set, limits unbounded sets and sequences to this many elements. */
  readonly maxSize?: number | undefined;
  /** Applies the unknown function of this name. */
  get(name: string, args: readonly Expr[], sort: Sort, bounds?: Interval): Expr;
}

const signature = (name: string, args: readonly Expr[], sort: Sort): string =>
  [name, ...args.map((each) => each.sort), sort].join(' ');

/** Uninterpreted symbols, for states, constants and the arguments of actions. */
export class FreeUnknowns implements Unknowns {
  readonly #symbols = new Map<string, SmtSymbol>();

  constructor(
    readonly maxSize: number | undefined,
    readonly isConstant = false,
  ) {}

  get(name: string, args: readonly Expr[], sort: Sort, bounds?: Interval): Expr {
    const key = signature(name, args, sort);
    const { isConstant } = this;
    const symbol = this.#symbols.get(key) ?? { id: nextId(), name, sort, bounds, isConstant };
    this.#symbols.set(key, symbol);
    return call(symbol, args);
  }
}

const arraySort = (args: readonly Expr[], sort: Sort): Sort =>
  args.reduceRight((range, each) => `(Array ${each.sort} ${range})`, sort);

/** Variables for a quantifier. Functions become arrays, which SMT-LIB can quantify over. */
export class BoundUnknowns implements Unknowns {
  readonly #variables = new Map<string, Expr>();
  #isClosed = false;

  get(name: string, args: readonly Expr[], sort: Sort): Expr {
    const key = signature(name, args, sort);
    if (!this.#variables.has(key)) {
      if (this.#isClosed)
        throw new Untranslatable('a quantifier over this set of sets or functions is unsupported');
      this.#variables.set(key, freshVariable(arraySort(args, sort)));
    }
    return args.reduce(
      (array, index, i) => node('select', arraySort(args.slice(i + 1), sort), [array, index]),
      this.#variables.get(key)!,
    );
  }

  /** Returns the variables to bind. A variable created later would escape the quantifier. */
  close(): readonly Expr[] {
    this.#isClosed = true;
    return [...this.#variables.values()];
  }
}

/**
 * A position within a value, such as one field of a record, which gets its own unknowns. It
 * consists of a unique name and the keys of the enclosing functions.
 */
export class Slot {
  constructor(
    readonly unknowns: Unknowns,
    readonly name: string,
    readonly args: readonly Expr[] = [],
  ) {}

  child(name: string | number, args: readonly Expr[] = []): Slot {
    return new Slot(this.unknowns, `${this.name}.${name}`, [...this.args, ...args]);
  }

  unknown(sort: Sort, bounds?: Interval): Expr {
    return this.unknowns.get(this.name, this.args, sort, bounds);
  }
}

const maxEnumeratedElements = 128;

function oneOf<T>(
  alternatives: readonly T[],
  slot: Slot,
  make: (alternative: T, slot: Slot) => Value,
): Value {
  return firstMatch(
    alternatives,
    (_, i) => (i === alternatives.length - 1 ? TRUE : slot.child(`is${i}`).unknown('Bool')),
    (alternative, i) => make(alternative, alternatives.length === 1 ? slot : slot.child(i)),
  );
}

const partsCache = new WeakMap<SetValue, readonly Part[]>();

/** Returns the same parts on every call, so that a slot has the same meaning for all keys. */
function stableParts(set: SetValue): readonly Part[] {
  const parts = partsCache.get(set) ?? set.parts(maxEnumeratedElements);
  partsCache.set(set, parts);
  return parts;
}

/** Returns a lookup function that gives each element of `domain` a slot of its own. */
function slotPerKey(
  domain: SetValue,
  slot: Slot,
  make: (slot: Slot) => Value,
): (key: Value) => Value {
  const layouts = elementLayouts(domain);
  if (layouts !== undefined)
    return (key) =>
      firstMatch(
        layouts,
        (layout) => (layouts.length === 1 ? TRUE : hasLayout(key, layout)),
        (layout, i) => make(slot.child(i, scalarsOf(key, layout))),
      );
  const parts = stableParts(domain);
  if (!isEnumerated(parts))
    throw new Untranslatable(
      'a function whose keys contain sets or sequences needs a small, fixed domain',
    );
  return (key) =>
    firstMatch(
      parts,
      ({ value }) => equal(key, value),
      (_, i) => make(slot.child(i)),
    );
}

function arbitraryFunction(domain: SetValue, range: SetValue, slot: Slot): Value {
  const at = memoized(slotPerKey(domain, slot, (each) => arbitrary(range, each)));
  return { kind: 'function', domain, at };
}

function arbitrarySequence(elements: SetValue, slot: Slot): Value {
  const unknown = slot.child('length').unknown('Int');
  const { maxSize } = slot.unknowns;
  let length = maxSize === undefined ? unknown : integer(0);
  // A negative length would be accepted as <<>> in `Seq(S) \cup {<<>>}`, so a quantifier must not
  // produce one.
  if (slot.unknowns instanceof BoundUnknowns)
    length = ite(atMost(integer(0), length), length, integer(0));
  for (let n = 1; n <= (maxSize ?? 0); n++)
    length = ite(eq(unknown, integer(n)), integer(n), length);
  return makeSequence(length, (index) => arbitrary(elements, slot.child('at', [index])));
}

/** An arbitrary subset with at most `count` elements, each in a slot of its own. */
function boundedSubset(set: SetValue, slot: Slot, count: number): SetValue {
  return union(
    Array.from({ length: count }, (_, i) =>
      filter(enumeratedSet([arbitrary(set, slot.child(i))]), () =>
        slot.child(`has${i}`).unknown('Bool'),
      ),
    ),
  );
}

/**
 * A set that is exactly its arrays, not their intersection with a superset. The solver can then
 * instantiate a quantifier over such sets with any set whose size it knows.
 */
const subsetOfSorts = (sorts: readonly Sort[], slot: Slot): SetValue =>
  union(
    sorts.map((sort, i) =>
      filter(wholeSort(sort), (each) => slot.child(i, [asSort(each, sort)]).unknown('Bool')),
    ),
  );

function arbitrarySubset(set: SetValue, slot: Slot): SetValue {
  if (set.superset?.kind === 'union')
    return union(set.superset.sets.map((each, i) => arbitrarySubset(each, slot.child(i))));
  const { maxSize } = slot.unknowns;
  if (!isEnumerated(stableParts(set))) {
    if (maxSize !== undefined) return boundedSubset(set, slot, maxSize);
    const layouts = elementLayouts(set);
    if (layouts === undefined) return subsetOfEdges(set, slot) ?? subsetByRowIds(set, slot);
    if (slot.unknowns instanceof BoundUnknowns && layouts.every((each) => typeof each === 'string'))
      return { ...subsetOfSorts(layouts, slot), within: set };
  }
  const flag = (each: Slot): Value => scalar(each.unknown('Bool'));
  const constants = constantElements(set, maxTableSize);
  // Separate flags keep quantifiers over small subsets free of arrays.
  const isMember =
    constants === undefined
      ? slotPerKey(set, slot, flag)
      : (value: Value): Value =>
          firstMatch(
            constants,
            (each) => equal(value, each),
            (each) => flag(slot.child(constantText(each)!)),
          );
  return filter(set, (value) => asSort(isMember(value), 'Bool'));
}

/**
 * An arbitrary subset of a set of the form `{{a, b} : a \in A, b \in B}`, as a predicate on `a` and
 * `b`. Testing whether `{x, y}` is an element then takes no quantifier. Undefined for other sets.
 */
function subsetOfEdges(set: SetValue, slot: Slot): SetValue | undefined {
  const [edge, ...others] = stableParts(set);
  if (edge?.value.kind !== 'set' || edge.variables.length !== 2 || others.length > 0)
    return undefined;
  const { variables, guard, value } = edge;
  const ends = value.parts(maxTableSize);
  const isEnd = (variable: Expr): boolean =>
    ends.some(
      (end) => end.guard === TRUE && end.value.kind === 'scalar' && end.value.expr === variable,
    );
  if (!variables.every(isEnd)) return undefined;
  const between = (actual: readonly Expr[]): Part => {
    const substitution = new Map(variables.map((each, i) => [each, actual[i]!]));
    return {
      variables: [],
      guard: and(substitute(guard, substitution), slot.child('edge', actual).unknown('Bool')),
      value: substituteValue(value, substitution),
    };
  };
  const parts = (): readonly Part[] => {
    const fresh = variables.map(({ sort }) => freshVariable(sort));
    return [{ ...between(fresh), variables: fresh }];
  };
  const has = (candidate: Value): Expr => {
    const elements = candidate.kind === 'set' ? candidate.parts(maxTableSize) : undefined;
    if (elements === undefined || !isEnumerated(elements))
      return some(subset, (each) => equal(each, candidate));
    const [as, bs] = variables.map(({ sort }) =>
      elements
        .filter((each) => hasSort(each.value, sort) !== FALSE)
        .map((each) => asSort(each.value, sort)),
    );
    const edges = as!.flatMap((a) => bs!.map((b) => between([a, b])));
    return anyOf(edges.map((each) => and(each.guard, equal(each.value, candidate))));
  };
  const subset = makeSet({ has, parts });
  return subset;
}

/**
 * An arbitrary subset whose elements contain sets or sequences. Such elements cannot be arguments
 * of SMT functions, so each is identified by a row ID of an uninterpreted sort.
 */
function subsetByRowIds(set: SetValue, slot: Slot): SetValue {
  // Each subset has its own sort of row IDs. With a shared sort, the solver would instantiate the
  // quantifiers over one subset with the rows of all others.
  const sort = `Row${slot.name.replace(/\W/g, '')}`;
  const cell = (name: string, row: Value): Slot => slot.child(name, [asSort(row, sort)]);
  const rows = filter(wholeSort(sort), (row) => cell('has', row).unknown('Bool'));
  return image(rows, (row) => arbitrary(set, cell('row', row)));
}

/** Replaces the variables of a part by unknowns. */
export const unknownsFor = ({ variables }: Part, slot: Slot): ReadonlyMap<Expr, Expr> =>
  new Map(variables.map((each, i) => [each, slot.child(`v${i}`).unknown(each.sort)]));

function integerBounds(set: SetValue): Interval | undefined {
  const ends = set.range
    ? [set.range.low, set.range.high]
    : set.parts(maxListSize).map(({ value }) => asSort(value, 'Int'));
  const bounds = ends.map(boundsOf);
  if (!bounds.every((each) => each !== undefined)) return undefined;
  const sorted = bounds.flatMap(({ min, max }) => [min, max]).sort((a, b) => Number(a - b));
  return sorted.length === 0 ? undefined : { min: sorted[0]!, max: sorted.at(-1)! };
}

function arbitraryUnstructured(set: SetValue, slot: Slot): Value {
  const parts = stableParts(set);
  const layouts = elementLayouts(set);
  if (layouts === undefined || (parts.length === 1 && isEnumerated(parts)))
    return oneOf(parts, slot, (part, each) => substituteValue(part.value, unknownsFor(part, each)));
  return oneOf(layouts, slot, (layout, each) =>
    layout === 'Int'
      ? scalar(each.unknown('Int', integerBounds(set)))
      : fromLayout(layout, each.name, (name, sort) => each.unknowns.get(name, each.args, sort)),
  );
}

export function arbitrary(set: SetValue, slot: Slot): Value {
  const { superset } = set;
  switch (superset?.kind) {
    case undefined:
      return arbitraryUnstructured(set, slot);
    case 'union':
      return oneOf(superset.sets, slot, arbitrary);
    case 'subsets':
      return arbitrarySubset(superset.of, slot);
    case 'sequences':
      return arbitrarySequence(superset.of, slot);
    case 'functions':
      return arbitraryFunction(superset.domain, superset.range, slot);
    case 'product':
      return table(
        superset.fields.map(({ key, value }) => ({
          key,
          value: arbitrary(value, slot.child(constantText(key)!)),
        })),
      );
  }
}
