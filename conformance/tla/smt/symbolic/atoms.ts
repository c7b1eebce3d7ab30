// Assigns atoms, which are strings and model values, to SMT sorts. An atom is identified by its
// TLA+ text.
//
// An open set is a constant set whose value the proof does not fix. It may overlap other sets and
// contain the spec's literals. Solvers are much faster with many small sorts, so each open set
// starts with a sort of its own, which it shares only with the sets that it overlaps in the cfg.
// That loses no instance as long as its elements are never compared with values of another sort,
// because the spec then cannot tell whether the two overlap. If they are compared, `refine` merges
// the sorts, and the spec is translated again. Integers, Booleans, sets and functions cannot join
// such a sort, so the claim of the proof states that the elements are none of them.

import { isModelValue, modelValue, type TlaValue } from '../../value/value.ts';
import { atom, integer, booleanLiteral, type Expr, type Sort } from '../logic/expr.ts';
import { anyOf, eq, not } from '../logic/operators.ts';
import { Untranslatable, type SortMerges } from '../translation.ts';
import type { Comparisons } from './comparisons.ts';
import { enumeratedSet } from './equality.ts';
import { union, wholeSort } from './sets.ts';
import { constantText, scalar, table, tuple, type SetValue, type Value } from './value.ts';

const isStringText = (text: string): boolean => text.startsWith('"');
const baseSort = (text: string): Sort => (isStringText(text) ? 'Text' : 'Model');

/** For a merged sort, this describes the elements that have no name. */
export const isStringSort = (sort: Sort): boolean => sort.startsWith('Text');
export const isAtomSort = (sort: Sort): boolean => isStringSort(sort) || sort.startsWith('Model');

export const atomValue = (text: string): TlaValue =>
  isStringText(text) ? (JSON.parse(text) as string) : modelValue(text);

export const noMerges: SortMerges = { sorts: new Map(), literals: [], usesAllStrings: false };

export class Atoms {
  /** The sort of each element of an open set, before any merge. */
  readonly #ownSorts = new Map<string, Sort>();
  /** The sorts whose elements may be any value. */
  readonly #openSorts = new Set<Sort>();
  readonly #usedAtoms = new Map<string, Expr>();
  /** The atoms that the spec or a fixed constant names. */
  readonly #literals: Set<string>;
  #usesAllStrings: boolean;

  /** `samples` holds the texts of the atoms that the cfg gives each open constant. */
  constructor(
    samples: readonly (readonly string[])[] = [],
    readonly maxSize?: number,
    readonly merges: SortMerges = noMerges,
  ) {
    this.#literals = new Set(merges.literals);
    this.#usesAllStrings = merges.usesAllStrings;
    for (const [i, texts] of samples.entries()) {
      const overlappedSorts = new Set(texts.map((text) => this.#ownSorts.get(text)));
      const atomsOfOverlappedSorts = [...this.#ownSorts].filter(([, sort]) =>
        overlappedSorts.has(sort),
      );
      for (const text of [...atomsOfOverlappedSorts.map(([each]) => each), ...texts])
        this.#ownSorts.set(text, `${baseSort(text)}${i}`);
    }
  }

  get usedAtoms(): readonly Expr[] {
    return [...this.#usedAtoms.values()];
  }

  /** Whether the spec mentions `STRING`. Strings and model values then never share a sort. */
  get usesAllStrings(): boolean {
    return this.#usesAllStrings;
  }

  allStrings(): SetValue {
    this.#usesAllStrings = true;
    const sorts = ['Text', ...this.#ownSorts.values()].map((sort) => this.#merged(sort));
    return union([...new Set(sorts)].filter(isStringSort).map(wholeSort));
  }

  sortOf(text: string): Sort {
    return this.#merged(this.#ownSort(text));
  }

  string(text: string): Value {
    return this.#literal(JSON.stringify(text));
  }

  /** The condition that an atom is a string and not a model value. */
  isString(expr: Expr): Expr {
    const { literal, sort } = expr;
    if (typeof literal === 'string') return booleanLiteral(isStringText(literal));
    const exceptions = this.#textsOf(sort).filter(
      (text) => isStringText(text) !== isStringSort(sort),
    );
    const isException = anyOf(exceptions.map((text) => eq(expr, this.#named(text))));
    return isStringSort(sort) ? not(isException) : isException;
  }

  /**
   * All values that an open constant may have in place of the atom `text`. With `maxSize`, a finite
   * list that starts with the constant's own atoms, which a small counterexample then prefers.
   */
  universe(text: string): SetValue {
    const { maxSize } = this;
    const [ownSort, { sort }] = [this.#ownSort(text), this.#named(text)];
    this.#openSorts.add(sort);
    if (maxSize === undefined) return wholeSort(sort);
    const known = this.#textsOf(sort);
    const ownedBy = (owner: Sort): string[] =>
      known.filter((each) => this.#ownSort(each) === owner);
    const own = ownedBy(ownSort);
    for (let n = own.length + 1; own.length < maxSize; n++) {
      const newText = text.replace(/\d*("?)$/, (_, quote: string) => `${n}${quote}`);
      if (this.#ownSorts.has(newText) || this.#literals.has(newText)) continue;
      this.#ownSorts.set(newText, ownSort);
      own.push(newText);
    }
    const shared = known.filter(
      (each) => this.#literals.has(each) || ownedBy(this.#ownSort(each)).indexOf(each) < maxSize,
    );
    const texts = new Set([...own, ...shared]);
    return enumeratedSet([...texts].map((each) => scalar(this.#named(each))));
  }

  /**
   * Returns the merges with which to translate the spec again, or undefined if the translation that
   * made these comparisons is sound.
   */
  refine(comparisons: Comparisons): SortMerges | undefined {
    const previous = this.merges;
    const next = { literals: [...this.#literals], usesAllStrings: this.#usesAllStrings };
    if (next.usesAllStrings && !previous.usesAllStrings && previous.sorts.size > 0)
      return { ...next, sorts: new Map() };
    const sorts = new Map(previous.sorts);
    const merged = (sort: Sort): Sort => sorts.get(sort) ?? sort;
    for (const sort of this.#openSorts)
      for (const other of comparisons.get(sort) ?? []) {
        const [a, b] = [merged(sort), merged(other)];
        if (a === b || !this.#canMerge(a, b)) continue;
        const [kept, dropped] = this.#openSorts.has(b) && isStringSort(b) ? [b, a] : [a, b];
        for (const [each, target] of sorts) if (target === dropped) sorts.set(each, kept);
        sorts.set(dropped, kept);
      }
    const hasNewLiterals = sorts.size > 0 && next.literals.length > previous.literals.length;
    return sorts.size > previous.sorts.size || hasNewLiterals ? { ...next, sorts } : undefined;
  }

  constant(value: TlaValue): Value {
    if (typeof value === 'boolean') return scalar(booleanLiteral(value));
    if (typeof value === 'string') return this.string(value);
    if (typeof value !== 'object') return scalar(integer(value));
    if (isModelValue(value)) return this.#literal(value.name);
    const convert = (each: TlaValue): Value => this.constant(each);
    if (value instanceof Set) return enumeratedSet([...(value as Set<TlaValue>)].map(convert));
    if (Array.isArray(value)) return tuple((value as TlaValue[]).map(convert));
    const pairs = (value instanceof Map ? [...value] : Object.entries(value)) as TlaValue[][];
    const entries = pairs.map(([key, each]) => ({ key: convert(key!), value: convert(each!) }));
    if (entries.some(({ key }) => constantText(key) === undefined))
      throw new Untranslatable('a function whose keys are large sets is unsupported');
    return table(entries);
  }

  #canMerge(open: Sort, other: string): boolean {
    const isSameKind = isStringSort(open) === isStringSort(other);
    return isAtomSort(other) && (isSameKind || !this.#usesAllStrings);
  }

  #ownSort(text: string): Sort {
    return this.#ownSorts.get(text) ?? baseSort(text);
  }

  #merged(sort: Sort): Sort {
    return this.merges.sorts.get(sort) ?? sort;
  }

  #textsOf(sort: Sort): string[] {
    const texts = new Set([...this.#ownSorts.keys(), ...this.merges.literals]);
    return [...texts].filter((text) => this.sortOf(text) === sort);
  }

  #named(text: string): Expr {
    const expr = atom(text, this.sortOf(text));
    this.#usedAtoms.set(text, expr);
    return expr;
  }

  #literal(text: string): Value {
    this.#literals.add(text);
    return scalar(this.#named(text));
  }
}
