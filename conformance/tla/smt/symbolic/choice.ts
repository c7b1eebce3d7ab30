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
  booleanLiteral,
  type Expr,
  type SmtSymbol,
  type Sort,
} from '../logic/expr.ts';
import { extractTemplate, substitute } from '../logic/rewrite.ts';
import { Untranslatable } from '../translation.ts';
import { firstMatch } from './conditional.ts';
import { substituteValue } from './derivedSets.ts';
import { elementLayouts, fromLayout, layoutText, scalarsOf, type Layout } from './layout.ts';
import { emptySet, filter, some } from './sets.ts';
import {
  constantText,
  isEnumerated,
  maxTableSize,
  undefinedValue,
  type Part,
  type SetValue,
  type Value,
} from './value.ts';

/**
 * An encoding of the element to choose by SMT variables: `value` is an element of the set exactly
 * if `variables` satisfy `guard`.
 */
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

/** Encodes a choice among constants by an index. Each of `parts` is a guarded element. */
function candidateByIndex(parts: readonly Part[]): Candidate | undefined {
  const texts = parts.map(({ value }) => constantText(value));
  if (!isEnumerated(parts) || texts.includes(undefined)) return undefined;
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

/** Encodes a choice by one variable for each scalar in an element, such as a record's fields. */
function candidateByLayout(set: SetValue): Candidate {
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
      ...(i === layouts.length - 1 ? [] : [booleanLiteral(layout === chosen)]),
      ...scalarsOf(element, layout),
    ]);
    return substitute(guard, new Map(variables.map((each, i) => [each, actual[i]!])));
  };
  const isPossible = some(set, (element) =>
    anyOf(layouts.map((each) => isSolution(element, each))),
  );
  return { key: layouts.map(layoutText).join(), isPossible, variables, guard, value };
}

export class Choices {
  /** Choices with the same template share their Skolem functions. */
  readonly #skolemFunctions = new Map<string, readonly SmtSymbol[]>();
  readonly #chosenFrom = new WeakMap<Value, SetValue>();

  choose(domain: SetValue, candidates: SetValue): Value {
    const parts = candidates.parts(maxTableSize);
    if (parts.length === 0) return undefinedValue;
    const isUnique = parts.length === 1 && isEnumerated(parts);
    const value = isUnique
      ? parts[0]!.value
      : this.#skolemize(candidateByIndex(parts) ?? candidateByLayout(candidates));
    if (value === undefinedValue) return value;
    // A constant or the only candidate is an ordinary value, not a Skolem term. Caches and merged
    // sets may reuse such a value in places where it is not an element of `domain`, so it must not
    // be recorded as chosen from `domain`.
    const isOrdinaryValue = isUnique || constantText(value) !== undefined;
    if (isOrdinaryValue && domain.parts(maxTableSize).length > 1) return value;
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
    if (!removesChoice || !isEnumerated(a.parts(maxTableSize))) return rest;
    const maxSize = (a.maxSize ?? a.parts(maxTableSize).length) - 1;
    return maxSize <= 0 ? emptySet : { ...rest, maxSize };
  }

  #skolemize({ key, variables, guard, value, isPossible }: Candidate): Value {
    const results = variables.map(({ sort }, i) => canonicalVariable(`result ${i}`, sort));
    const { template, parameters } = extractTemplate(
      implies(isPossible, guard),
      new Map(variables.map((each, i) => [each, results[i]!])),
    );
    const formalParameters = [...parameters.keys()];
    const axiom = (args: readonly Expr[]): Expr => {
      const actual = [...args, ...functions.map((each) => call(each, args))];
      return substitute(
        template,
        new Map([...formalParameters, ...results].map((x, i) => [x, actual[i]!])),
      );
    };
    const id = `${template.id} ${formalParameters.map(({ sort }) => sort).join()} ${key}`;
    const functions: readonly SmtSymbol[] =
      this.#skolemFunctions.get(id) ??
      results.map(({ sort }) => ({ id: nextId(), name: 'choose', sort, axiom }));
    this.#skolemFunctions.set(id, functions);
    const args = [...parameters.values()];
    return substituteValue(value, new Map(variables.map((x, i) => [x, call(functions[i]!, args)])));
  }
}
