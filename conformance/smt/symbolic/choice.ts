// Translates CHOOSE. A proof may assume that the result is in the set and is the same for the same
// set, but not which element it is. The proof therefore holds for TLC's choice and for any other.

import { and, anyOf, eq, implies, not } from '../logic/operators.ts';
import {
  call,
  canonicalVariable,
  freshVariable,
  integer,
  nextId,
  TRUE,
  truth,
  type Expr,
  type SmtSymbol,
  type Sort,
} from '../logic/expr.ts';
import { rewrite, substitute } from '../logic/rewrite.ts';
import { Untranslatable } from '../translation.ts';
import { firstMatch } from './conditional.ts';
import { substituteValue } from './derivedSets.ts';
import { elementLayouts, fromLayout, layoutText, scalarsOf, type Layout } from './layout.ts';
import { emptySet, filter, some } from './sets.ts';
import {
  constantText,
  isListed,
  maxTableSize,
  undefinedValue,
  type Part,
  type SetValue,
  type Value,
} from './value.ts';

/** `value` is an element of the set exactly if `variables` satisfy `guard`. */
interface Candidate extends Part {
  /**
   * Identifies the encoding: candidates with the same key compute `value` from `variables` in the
   * same way.
   */
  readonly key: string;
  /**
   * True if the set is not empty. This must imply that `guard` has a solution even where the set is
   * undefined, because the axiom of a choice is asserted whether or not the choice is evaluated.
   */
  readonly isPossible: Expr;
}

function byIndex(parts: readonly Part[]): Candidate | undefined {
  const texts = parts.map(({ value }) => constantText(value));
  if (!isListed(parts) || texts.includes(undefined)) return undefined;
  const index = freshVariable('Int');
  const isAt = (_: Part, i: number): Expr => eq(index, integer(i));
  return {
    key: `one of ${texts.join()}`,
    isPossible: anyOf(parts.map(({ guard }) => guard)),
    variables: [index],
    guard: anyOf(parts.map((part, i) => and(isAt(part, i), part.guard))),
    value: firstMatch(parts, isAt, ({ value }) => value),
  };
}

function byLayout(set: SetValue): Candidate {
  const layouts = elementLayouts(set);
  if (layouts === undefined)
    throw new Untranslatable(
      'CHOOSE among varying values that contain sets or sequences is unsupported',
      'use \\E, or choose a key or an index',
    );
  const variables: Expr[] = [];
  const variable = (sort: Sort): Expr => variables[variables.push(freshVariable(sort)) - 1]!;
  const value = firstMatch(
    layouts,
    (_, i) => (i === layouts.length - 1 ? TRUE : variable('Bool')),
    (layout) => fromLayout(layout, '', (_, sort) => variable(sort)),
  );
  const guard = set.has(value);
  const isSolution = (element: Value, chosen: Layout): Expr => {
    const actual = layouts.flatMap((layout, i) => [
      ...(i === layouts.length - 1 ? [] : [truth(layout === chosen)]),
      ...scalarsOf(element, layout),
    ]);
    return substitute(guard, new Map(variables.map((each, i) => [each, actual[i]!])));
  };
  const isPossible = some(set, (element) =>
    anyOf(layouts.map((each) => isSolution(element, each))),
  );
  return { key: layouts.map(layoutText).join(), isPossible, variables, guard, value };
}

/** Replaces the largest subexpressions that do not depend on `variables` by numbered parameters. */
function abstract(
  formula: Expr,
  results: ReadonlyMap<Expr, Expr>,
): { readonly template: Expr; readonly parameters: ReadonlyMap<Expr, Expr> } {
  const outerVariables = new Set(formula.free.filter((each) => !results.has(each)));
  const parameters = new Map<Expr, Expr>();
  const template = rewrite(formula, (expr) => {
    if (expr.literal !== undefined) return expr;
    if (!expr.free.every((each) => outerVariables.has(each))) return results.get(expr);
    // Solvers handle quantifiers poorly within the arguments of a function.
    if (expr.height > 0) return undefined;
    const parameter = canonicalVariable(`parameter ${parameters.size}`, expr.sort);
    parameters.set(parameter, expr);
    return parameter;
  });
  return { template, parameters };
}

export class Choices {
  /** Choices with the same template share their Skolem functions. */
  readonly #functions = new Map<string, readonly SmtSymbol[]>();
  readonly #chosenFrom = new WeakMap<Value, SetValue>();

  choose(domain: SetValue, candidates: SetValue): Value {
    const parts = candidates.parts(maxTableSize);
    if (parts.length === 0) return undefinedValue;
    const isUnique = parts.length === 1 && isListed(parts);
    const value = isUnique
      ? parts[0]!.value
      : this.#skolemize(byIndex(parts) ?? byLayout(candidates));
    if (value === undefinedValue) return value;
    // Caches and merged sets treat equal values as interchangeable, so a value that is not a Skolem
    // term may also occur where it is not in the domain. Its origin is therefore not recorded.
    const isPlain = isUnique || constantText(value) !== undefined;
    if (isPlain && domain.parts(maxTableSize).length > 1) return value;
    // The value is copied, because the original may be used where the choice is not defined.
    const chosen = { ...value };
    this.#chosenFrom.set(chosen, domain);
    return chosen;
  }

  /** `a \ b`. Removing an element that was chosen from `a` is known to shrink it. */
  difference(a: SetValue, b: SetValue): SetValue {
    const rest = filter(a, (each) => not(b.has(each)));
    const removesChoice = b
      .parts(1)
      .some(({ guard, value }) => guard === TRUE && this.#chosenFrom.get(value) === a);
    if (!removesChoice || !isListed(a.parts(maxTableSize))) return rest;
    const maxSize = (a.maxSize ?? a.parts(maxTableSize).length) - 1;
    return maxSize <= 0 ? emptySet : { ...rest, maxSize };
  }

  #skolemize({ key, variables, guard, value, isPossible }: Candidate): Value {
    const results = variables.map(({ sort }, i) => canonicalVariable(`result ${i}`, sort));
    const { template, parameters } = abstract(
      implies(isPossible, guard),
      new Map(variables.map((each, i) => [each, results[i]!])),
    );
    const formal = [...parameters.keys()];
    const axiom = (args: readonly Expr[]): Expr => {
      const actual = [...args, ...functions.map((each) => call(each, args))];
      return substitute(template, new Map([...formal, ...results].map((x, i) => [x, actual[i]!])));
    };
    const id = `${template.id} ${formal.map(({ sort }) => sort).join()} ${key}`;
    const functions: readonly SmtSymbol[] =
      this.#functions.get(id) ??
      results.map(({ sort }) => ({ id: nextId(), name: 'choose', sort, axiom }));
    this.#functions.set(id, functions);
    const args = [...parameters.values()];
    return substituteValue(value, new Map(variables.map((x, i) => [x, call(functions[i]!, args)])));
  }
}
