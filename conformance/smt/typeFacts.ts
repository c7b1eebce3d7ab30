// Gives variables and open constants their symbolic values, from conjuncts such as `x \in S`.

import { located, type Evaluator } from './evaluate/evaluator.ts';
import { builtinOf, operandsOf, type Closure, type Names } from './evaluate/scope.ts';
import { arbitrary, Slot } from './symbolic/arbitrary.ts';
import { listedSet } from './symbolic/equality.ts';
import { union } from './symbolic/sets.ts';
import { powerSet } from './symbolic/typeSets.ts';
import { FreeUnknowns } from './symbolic/unknowns.ts';
import type { SetValue, Value } from './symbolic/value.ts';
import { Untranslatable } from './translation.ts';

interface Constraint {
  /** A variable or constant. */
  readonly name: string;
  readonly relation: string;
  readonly operand: Closure;
}

export interface TypeFact {
  readonly name: string;
  /** At least one of them holds. */
  readonly alternatives: readonly Constraint[];
  /** The lemma or assumption that has this conjunct. */
  readonly source: Closure;
}

const relations = ['\\in', '\\subseteq', '='];

/** One entry for each disjunct; undefined where it does not constrain a name directly. */
function constraintsIn(names: Names, formula: Closure): readonly (Constraint | undefined)[] {
  const resolved = names.resolve(formula);
  const [relation, operands] = [builtinOf(resolved) ?? '', operandsOf(resolved)];
  if (relation === '\\lor') return operands.flatMap((each) => constraintsIn(names, each));
  if (!relations.includes(relation)) return [undefined];
  const { term } = names.resolve(operands[0]!);
  if (term.kind !== 'variable' && term.kind !== 'constant') return [undefined];
  return [{ name: term.name, relation, operand: operands[1]! }];
}

/** Equations come last, since they are more often lemmas than types. */
export function typeFacts(names: Names, formulas: readonly Closure[]): readonly TypeFact[] {
  const facts = formulas.flatMap((source) =>
    names.conjuncts(source).flatMap((conjunct): TypeFact[] => {
      const alternatives = constraintsIn(names, conjunct);
      if (!alternatives.every((each) => each !== undefined)) return [];
      const { name } = alternatives[0]!;
      return alternatives.every((each) => each.name === name)
        ? [{ name, alternatives, source }]
        : [];
    }),
  );
  const rank = ({ alternatives }: TypeFact): number =>
    Number(alternatives.every(({ relation }) => relation === '='));
  return facts.sort((a, b) => rank(a) - rank(b));
}

function allowedBy(e: Evaluator, { relation, operand }: Constraint): SetValue {
  if (relation === '=') return listedSet([e.value(operand)]);
  return relation === '\\in' ? e.set(operand) : powerSet(e.set(operand));
}

/** Creates values on demand, because one type may depend on another name. */
export class TypedValues {
  readonly usedFacts = new Map<string, TypeFact>();
  readonly #values = new Map<string, Value>();
  readonly #pending = new Set<string>();

  constructor(
    readonly kind: 'constant' | 'variable',
    readonly facts: readonly TypeFact[],
    readonly evaluator: () => Evaluator,
    /** Returns the type of a name without a usable fact, or throws. */
    readonly fallback: (name: string, failure: Untranslatable | undefined) => SetValue,
  ) {}

  readonly get = (name: string): Value => {
    const known = this.#values.get(name);
    if (known !== undefined) return known;
    if (this.#pending.has(name)) throw new Untranslatable(`the type of ${name} depends on itself`);
    this.#pending.add(name);
    try {
      const e = this.evaluator();
      const value = e.definedness.unchecked(() => this.#create(e, name));
      this.#values.set(name, value);
      return value;
    } finally {
      this.#pending.delete(name);
    }
  };

  #create(e: Evaluator, name: string): Value {
    const { maxSize } = e.environment.atoms;
    const elementOf = (set: SetValue): Value =>
      arbitrary(set, new Slot(new FreeUnknowns(maxSize, this.kind === 'constant'), name));
    let failure: Untranslatable | undefined;
    for (const fact of this.facts.filter((each) => each.name === name)) {
      const { alternatives } = fact;
      try {
        const value = located(alternatives[0]!.operand.term.span, () =>
          elementOf(union(alternatives.map((each) => allowedBy(e, each)))),
        );
        this.usedFacts.set(name, fact);
        return value;
      } catch (error) {
        if (!(error instanceof Untranslatable)) throw error;
        failure ??= error;
      }
    }
    return elementOf(this.fallback(name, failure));
  }
}
