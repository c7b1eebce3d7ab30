// Cardinalities, sums and finiteness of symbolic sets. If the possible elements can be listed, the
// result is a plain sum. Otherwise it is an application of an uninterpreted function, whose
// intended meaning is the true count or sum wherever the set is finite. The solver learns about
// these functions only from the lemmas in `countingLemmas.ts`.
//
// A counted set gets a name of an array sort, so that the solver can instantiate a quantifier such
// as `\A Q \in Quorums` with it.

import {
  call,
  canonicalVariable,
  FALSE,
  freshVariable,
  integer,
  nextId,
  node,
  TRUE,
  type Expr,
  type SmtSymbol,
  type Sort,
} from '../logic/expr.ts';
import { allOf, and, anyOf, conjunctsOf, ite, not, or, plus } from '../logic/operators.ts';
import { extractTemplate, subexpressions, substitute } from '../logic/rewrite.ts';
import type { Span } from '../../spec/syntax.ts';
import { Untranslatable } from '../translation.ts';
import { countingLemmas, type Collection, type CountingTerms } from './countingLemmas.ts';
import { equal } from './equality.ts';
import { sizeOfRange } from './functions.ts';
import { elementLayouts, fromLayout } from './layout.ts';
import { isSubset } from './sets.ts';
import { isEnumerated, maxListSize, type Part, type SetValue } from './value.ts';

/** The sets or sums that share a formula, and differ only in the values of its parameters. */
interface Family extends Collection {
  readonly parameters: readonly Expr[];
}

const [zero, one] = [integer(0), integer(1)];

const total = (terms: readonly Expr[]): Expr => terms.reduce(plus, zero);

const setSort = (element: readonly Expr[]): Sort =>
  element.reduceRight((range, { sort }) => `(Array ${sort} ${range})`, 'Bool');

const selectAll = (set: Expr, element: readonly Expr[]): Expr =>
  element.reduce(
    (array, index, i) => node('select', setSort(element.slice(i + 1)), [array, index]),
    set,
  );

const dependsOn = (expr: Expr, variables: readonly Expr[]): boolean =>
  expr.freeVariables.some((each) => variables.includes(each));

const symbolsIn = (expr: Expr): readonly SmtSymbol[] =>
  [...subexpressions([expr])].flatMap(({ symbol }) => symbol ?? []);

/** The array whose elements `member` tests, if it does nothing else. */
function testedArray(element: readonly Expr[], member: Expr): Expr | undefined {
  let array = member;
  for (const variable of element.toReversed()) {
    if (array.op !== 'select' || array.args[1] !== variable) return undefined;
    array = array.args[0]!;
  }
  return dependsOn(array, element) ? undefined : array;
}

/** Splits a set into disjoint parts, whose variables are the scalars of an element. */
function disjointParts(set: SetValue): readonly Part[] {
  const parts = set.parts(maxListSize);
  if (isEnumerated(parts))
    return parts.map((part, i) => {
      const repeats = parts
        .slice(0, i)
        .map((each) => and(equal(each.value, part.value), each.guard));
      return { ...part, guard: and(part.guard, not(anyOf(repeats))) };
    });
  const layouts = elementLayouts(set);
  if (layouts === undefined)
    throw new Untranslatable(
      `counting values that contain sets or sequences needs at most ${maxListSize} possible elements`,
      'fix the constants that the set depends on, or count keys or indexes instead',
    );
  return layouts.map((layout) => {
    const variables: Expr[] = [];
    const value = fromLayout(layout, '', (_, sort) => {
      variables.push(freshVariable(sort));
      return variables.at(-1)!;
    });
    return { variables, value, guard: set.has(value) };
  });
}

export class Counting implements CountingTerms {
  /** Facts about the sets that bound others, such as the size of `1..N`. Keyed by the set's name. */
  readonly universes = new Map<Expr, Expr>();
  readonly #families = new Map<SmtSymbol, Family>();
  readonly #symbols = new Map<string, SmtSymbol>();
  /** An arbitrary element of each sort of sets. */
  readonly #elements = new Map<Sort, readonly Expr[]>();
  /** The symbols in the sets that the spec passes to IsFiniteSet. */
  readonly #statedFinite = new Set<SmtSymbol>();
  readonly #counted: { readonly symbols: readonly SmtSymbol[]; readonly span: Span }[] = [];
  readonly #theory = (formulas: readonly Expr[], isBrief: boolean): readonly Expr[] =>
    countingLemmas(this, formulas, isBrief);

  /** Whether the spec counts or sums over a set whose possible elements cannot be listed. */
  hasCountedOpenSet = false;

  /** Arbitrary if the set is infinite. */
  cardinality(set: SetValue): Expr {
    this.#addUniverse(set.range ? set : set.within);
    if (set.range !== undefined) return sizeOfRange(set.range.low, set.range.high);
    return this.sum(set, () => one);
  }

  /** The sum of `weigh` over the elements. Arbitrary if the set is infinite. */
  sum(set: SetValue, weigh: (part: Part) => Expr): Expr {
    const sumOver = (part: Part): Expr => {
      const { variables, guard } = part;
      const weight = guard === FALSE ? zero : weigh(part);
      if (weight.literal === 0n) return weight;
      if (variables.length === 0) return ite(guard, weight, zero);
      this.hasCountedOpenSet = true;
      if (weight.literal === 1n) return this.#sizeOf(this.#name(variables, guard));
      return this.#apply(variables, guard, weight);
    };
    return total(disjointParts(set).map(sumOver));
  }

  /** `IsFiniteSet(set)` as the spec states it. */
  statedFinite(set: SetValue): Expr {
    const isFinite = this.#isFinite(set);
    if (isFinite !== TRUE) for (const each of this.#symbolsOf(set)) this.#statedFinite.add(each);
    return isFinite;
  }

  /** The condition under which the expression at `span` may count the set. */
  requiredFinite(set: SetValue, span: Span): Expr {
    const isFinite = this.#isFinite(set);
    if (isFinite !== TRUE && this.#isFinite(set.within ?? set) !== TRUE)
      this.#counted.push({ symbols: this.#symbolsOf(set), span });
    return isFinite;
  }

  /**
   * Throws if the spec counts a set, but calls no related set finite. The solver could neither
   * prove that obligation nor refute it with a finite counterexample.
   */
  checkFinitenessIsStated(): void {
    for (const { symbols, span } of this.#counted) {
      if (symbols.some((each) => this.#statedFinite.has(each))) continue;
      const constants = symbols.filter(({ isConstant, sort }) => isConstant && sort === 'Bool');
      const names = [...new Set(constants.map(({ name }) => name.split('.')[0]!))];
      const formula = names.map((name) => `IsFiniteSet(${name})`).join(' /\\ ');
      throw new Untranslatable(
        `the counted set is not known to be finite${formula && ` without ASSUME ${formula}`}`,
        formula
          ? `add ASSUME ${formula}, which needs EXTENDS FiniteSets`
          : 'add IsFiniteSet of the set to the invariant, before the lemma that counts it',
        span,
      );
    }
  }

  /** Describes a term that names a set, or that is a sum. */
  collectionOf(term: Expr): Collection {
    const family = term.symbol && this.#families.get(term.symbol);
    if (family === undefined) return this.arrayCollection(term);
    const actual = new Map(family.parameters.map((each, i) => [each, term.args[i]!]));
    const [member, weight, sum, isFinite] = [
      family.member,
      family.weight,
      family.sum,
      family.isFinite,
    ].map((each) => substitute(each, actual)) as [Expr, Expr, Expr, Expr];
    return { element: family.element, member, weight, sum, isFinite };
  }

  /** Describes a set by its array alone, without the formula that defines it. */
  arrayCollection(set: Expr): Collection {
    const element = this.#elements.get(set.sort)!;
    const [sum, isFinite] = [this.#sizeOf(set), this.#isFiniteArray(set)];
    return { element, member: selectAll(set, element), weight: one, sum, isFinite };
  }

  isNamed({ symbol }: Expr): boolean {
    return symbol !== undefined && this.#families.has(symbol);
  }

  kindOf({ symbol }: Expr): 'size' | 'finite' | 'sum' | undefined {
    return symbol?.theory === this.#theory ? (symbol.name as 'size' | 'finite' | 'sum') : undefined;
  }

  #symbolsOf(set: SetValue): readonly SmtSymbol[] {
    return disjointParts(set.within ?? set).flatMap(({ guard }) => symbolsIn(guard));
  }

  #addUniverse(set: SetValue | undefined): void {
    if (set === undefined || isEnumerated(set.parts(maxListSize))) return;
    for (const { variables, guard } of disjointParts(set)) {
      const name = this.#name(variables, guard);
      if (name.freeVariables.length > 0 || this.universes.has(name)) continue;
      const size = set.range && sizeOfRange(set.range.low, set.range.high);
      this.universes.set(name, size ? node('=', 'Bool', [this.#sizeOf(name), size]) : TRUE);
    }
  }

  #isFinite(set: SetValue): Expr {
    if (set.range !== undefined || isEnumerated(set.parts(maxListSize))) return TRUE;
    const { within } = set;
    return or(within ? and(this.#isFinite(within), isSubset(set, within)) : FALSE, () =>
      allOf(
        disjointParts(set).map(({ variables, guard }) => this.#hasFinitelyMany(variables, guard)),
      ),
    );
  }

  /** Whether finitely many values of `element` satisfy `member`. */
  #hasFinitelyMany(element: readonly Expr[], member: Expr): Expr {
    const isBounded = allOf(element.map((each) => this.#isBounded(each, element, member)));
    return or(isBounded, () => this.#isFiniteArray(this.#name(element, member)));
  }

  /** A sufficient condition for `scalar` to take finitely many values where `member` holds. */
  #isBounded(scalar: Expr, element: readonly Expr[], member: Expr): Expr {
    if (scalar.sort === 'Bool' || member === FALSE) return TRUE;
    const recur = (each: Expr): Expr => this.#isBounded(scalar, element, each);
    if (member.op === 'or') return allOf(member.args.map(recur));
    if (member.op === 'ite') return allOf(member.args.slice(1).map(recur));
    const conjuncts = conjunctsOf(member);
    const compares = (op: string, side: number): boolean =>
      conjuncts.some((conjunct) => {
        // `~(a <= b)` bounds its operands from the opposite sides.
        const isNegated = op === '<=' && conjunct.op === 'not';
        const [each, i] = isNegated ? [conjunct.args[0]!, 1 - side] : [conjunct, side];
        return each.op === op && each.args[i] === scalar && !dependsOn(each.args[1 - i]!, element);
      });
    if (compares('=', 0) || compares('=', 1) || (compares('<=', 0) && compares('<=', 1)))
      return TRUE;
    if (conjuncts.some((each) => this.#isFiniteImage(scalar, element, each))) return TRUE;
    const inConstantSets = allOf(
      conjuncts.filter(
        (each) =>
          each.freeVariables.length === 1 &&
          each.freeVariables[0] === scalar &&
          symbolsIn(each).every(({ isConstant }) => isConstant),
      ),
    );
    return or(
      ...conjuncts.filter(({ op }) => op === 'or' || op === 'ite').map(recur),
      symbolsIn(inConstantSets).length === 0
        ? FALSE
        : () => this.#isFiniteArray(this.#name([scalar], inConstantSets)),
    );
  }

  /**
   * Whether `member` has finitely many witnesses, each of which allows finitely many values of
   * `scalar`. The range of a sequence has this form: `\E i \in 1..Len(s) : x = s[i]`.
   */
  #isFiniteImage(scalar: Expr, element: readonly Expr[], member: Expr): boolean {
    if (member.op !== 'exists') return false;
    const [body, ...witnesses] = member.args as [Expr, ...Expr[]];
    return (
      witnesses.every(
        (each) =>
          each.sort === 'Int' && this.#isBounded(each, [...element, ...witnesses], body) === TRUE,
      ) && this.#isBounded(scalar, element, body) === TRUE
    );
  }

  #sizeOf(set: Expr): Expr {
    return call(this.#theorySymbol('size', set.sort, 'Int'), [set]);
  }

  #isFiniteArray(set: Expr): Expr {
    return call(this.#theorySymbol('finite', set.sort, 'Bool'), [set]);
  }

  #theorySymbol(name: string, key: string, sort: Sort): SmtSymbol {
    const id = `${name} ${key}`;
    if (!this.#symbols.has(id))
      this.#symbols.set(id, { id: nextId(), name, sort, theory: this.#theory });
    return this.#symbols.get(id)!;
  }

  #canonicalElement(variables: readonly Expr[]): readonly Expr[] {
    const sort = setSort(variables);
    if (!this.#elements.has(sort))
      this.#elements.set(
        sort,
        variables.map((each, i) => canonicalVariable(`element ${i}`, each.sort)),
      );
    return this.#elements.get(sort)!;
  }

  /** The array that holds the values of `variables` that satisfy `member`. */
  #name(variables: readonly Expr[], member: Expr): Expr {
    this.#canonicalElement(variables);
    return testedArray(variables, member) ?? this.#apply(variables, member, one);
  }

  /** Applies the function of a family, which yields the set if `weight` is 1, and else the sum. */
  #apply(variables: readonly Expr[], guard: Expr, summand: Expr): Expr {
    const element = this.#canonicalElement(variables);
    const { template, parameters: actual } = extractTemplate(
      // The element is an operand, so that the pair as a whole never becomes a parameter.
      node('summation', 'Int', [guard, summand, ...variables]),
      new Map(variables.map((each, i) => [each, element[i]!])),
    );
    const parameters = [...actual.keys()];
    const key = `${template.id} ${parameters.map(({ sort }) => sort).join()}`;
    const isSet = summand.literal === 1n;
    if (isSet && !this.#symbols.has(key))
      this.#symbols.set(key, { id: nextId(), name: 'set', sort: setSort(element) });
    const symbol = isSet ? this.#symbols.get(key)! : this.#theorySymbol('sum', key, 'Int');
    if (!this.#families.has(symbol)) {
      const [member, weight] = template.args as [Expr, Expr];
      const term = call(symbol, parameters);
      const sum = isSet ? this.#sizeOf(term) : term;
      const family = { element, parameters, member, weight, sum, isFinite: FALSE };
      // The family is registered first, because its finiteness may refer to its own name.
      this.#families.set(symbol, family);
      family.isFinite = or(
        this.#hasFinitelyMany(element, member),
        isSet ? this.#isFiniteArray(term) : FALSE,
      );
    }
    return call(symbol, [...actual.values()]);
  }
}
