// Splits the invariants of an inductive proof into lemmas, which are their conjuncts. Type facts
// among them, such as `x \in S`, give variables and open (arbitrary) constants their symbolic
// values for the SMT solver.

import { writtenOperator } from '../engine/entry/terms.ts';
import { Evaluator, withLocation, type Environment } from './evaluate/evaluator.ts';
import { builtinOf, operandsOf, type Closure, type NameResolver } from './evaluate/scope.ts';
import { arbitrary, FreeUnknowns, Slot } from './symbolic/arbitrary.ts';
import { enumeratedSet } from './symbolic/equality.ts';
import { union } from './symbolic/sets.ts';
import { powerSet } from './symbolic/typeSets.ts';
import type { SetValue, Value } from './symbolic/value.ts';
import { Untranslatable, type Lemma } from './translation.ts';

interface Constraint {
  /** The name of a variable or constant. */
  readonly name: string;
  readonly relation: string;
  readonly operand: Closure;
}

export interface TypeFact {
  readonly name: string;
  /** At least one of these constraints holds. */
  readonly alternatives: readonly Constraint[];
  /** The lemma or assumption that contains this conjunct. */
  readonly source: Closure;
}

const relations = ['\\in', '\\subseteq', '='];

/** One entry for each disjunct; undefined where it does not constrain a name directly. */
function constraintsIn(names: NameResolver, formula: Closure): readonly (Constraint | undefined)[] {
  const resolved = names.resolve(formula);
  const [relation, operands] = [builtinOf(resolved) ?? '', operandsOf(resolved)];
  if (relation === '\\lor') return operands.flatMap((each) => constraintsIn(names, each));
  if (!relations.includes(relation)) return [undefined];
  const { term } = names.resolve(operands[0]!);
  if (term.kind !== 'variable' && term.kind !== 'constant') return [undefined];
  return [{ name: term.name, relation, operand: operands[1]! }];
}

/** Extracts the type facts. Equations come last, since they are more often lemmas than types. */
export function typeFacts(names: NameResolver, formulas: readonly Closure[]): readonly TypeFact[] {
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

function allowedBy(evaluator: Evaluator, { relation, operand }: Constraint): SetValue {
  if (relation === '=') return enumeratedSet([evaluator.value(operand)]);
  return relation === '\\in' ? evaluator.set(operand) : powerSet(evaluator.set(operand));
}

/**
 * The symbolic value of each variable or constant: an arbitrary element of its type. Values are
 * created on demand, because one type may depend on another name.
 */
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
      const evaluator = this.evaluator();
      const value = evaluator.definedness.withoutCollecting(() => this.#create(evaluator, name));
      this.#values.set(name, value);
      return value;
    } finally {
      this.#pending.delete(name);
    }
  };

  #create(evaluator: Evaluator, name: string): Value {
    const { maxSize } = evaluator.environment.atoms;
    const elementOf = (set: SetValue): Value =>
      arbitrary(set, new Slot(new FreeUnknowns(maxSize, this.kind === 'constant'), name));
    let failure: Untranslatable | undefined;
    for (const fact of this.facts.filter((each) => each.name === name)) {
      const { alternatives } = fact;
      try {
        const value = withLocation(alternatives[0]!.operand.term.span, () =>
          elementOf(union(alternatives.map((each) => allowedBy(evaluator, each)))),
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

export interface LemmaFormula extends Lemma {
  readonly formula: Closure;
}

export interface Invariant {
  /** The lemmas that give the variables their types, on which the symbolic state relies. */
  readonly types: readonly LemmaFormula[];
  readonly others: readonly LemmaFormula[];
  readonly state: ReadonlyMap<string, Value>;
  readonly notes: readonly string[];
}

export const typeInvariantName = /Type(OK|Ok|Inv|Invariant|Correct)$/;

export function definitionNamed({ reader, root }: NameResolver, name: string): Closure {
  const term = reader.namedInCfg(name);
  if (term === undefined) throw new Untranslatable(`the spec does not define ${name}`);
  const closure = { term, scope: root };
  if (isReferenceToDefinition(closure)) return closure;
  throw new Untranslatable(`${name} has parameters`, undefined, term.span);
}

const isReferenceToDefinition = ({ term }: Closure): boolean =>
  writtenOperator(term)?.params.length === 0;

/** Splits a conjunction without looking into definitions. */
function directConjuncts(names: NameResolver, formula: Closure): readonly Closure[] {
  const { kind } = formula.term;
  if (kind === 'let' || kind === 'instance') return directConjuncts(names, names.unfold(formula)!);
  if (builtinOf(formula) !== '\\land') return [formula];
  return operandsOf(formula).flatMap((each) => directConjuncts(names, each));
}

/**
 * Splits an invariant into lemmas. The invariant is split into its conjuncts, unless it is a type
 * invariant such as TypeOK. Any definition that is only a conjunction of other names is split too.
 */
function splitIntoLemmas(
  names: NameResolver,
  formula: Closure,
  invariant: string,
  isRoot = true,
): LemmaFormula[] {
  const { term } = formula;
  const { name, span } = writtenOperator(term) ?? { name: invariant, span: term.span };
  const body = names.unfold(formula);
  const conjuncts = body === undefined ? [] : directConjuncts(names, body);
  const isListOfDefinitions = body !== undefined && conjuncts.every(isReferenceToDefinition);
  if (!isListOfDefinitions && (!isRoot || conjuncts.length < 2 || typeInvariantName.test(name)))
    return [{ name, span, invariant, formula }];
  return conjuncts.flatMap((each, i) =>
    isReferenceToDefinition(each)
      ? splitIntoLemmas(names, each, invariant, false)
      : [{ name: `${name}!${i + 1}`, span: each.term.span, invariant, formula: each }],
  );
}

const bodyOf = (names: NameResolver, formula: Closure): Closure => names.unfold(formula) ?? formula;

/**
 * Drops repetitions. Different lemmas of the same name, from two instances, are numbered, and so is
 * a lemma that has the name of one of the `properties` but another formula.
 */
function distinctLemmas(
  names: NameResolver,
  lemmas: readonly LemmaFormula[],
  properties: readonly string[] = [],
): readonly LemmaFormula[] {
  const seen = new Set<Closure>();
  const byName = new Map<string, LemmaFormula>();
  for (const lemma of lemmas) {
    const body = bodyOf(names, lemma.formula);
    if (seen.has(body)) continue;
    seen.add(body);
    const isTaken = (name: string): boolean =>
      byName.has(name) ||
      (lemma.isIntermediate === true &&
        properties.includes(name) &&
        bodyOf(names, definitionNamed(names, name)) !== body);
    let { name } = lemma;
    for (let n = 2; isTaken(name); n++) name = `${lemma.name} (${n})`;
    byName.set(name, { ...lemma, name });
  }
  return [...byName.values()];
}

/**
 * Splits `predicates` into intermediate lemmas, without those that the invariant already has. They
 * give no variable its type, because a type holds of every symbolic state without a proof. A lemma
 * has the name of a property only if it is that property.
 */
export function readIntermediateLemmas(
  names: NameResolver,
  { types, others }: Invariant,
  predicates: readonly string[],
  properties: readonly string[],
): readonly LemmaFormula[] {
  const conjuncts = predicates
    .flatMap((name) => splitIntoLemmas(names, definitionNamed(names, name), name))
    .map((lemma) => ({ ...lemma, isIntermediate: true }));
  return distinctLemmas(names, [...types, ...others, ...conjuncts], properties).filter(
    ({ isIntermediate }) => isIntermediate,
  );
}

export function readInvariant(environment: Environment, invariants: readonly string[]): Invariant {
  const { names } = environment;
  const { syntax } = names.reader;
  const variables = [...names.declared.variables.keys()].map((id) => syntax.definition(id)!.name);
  const formulaOf = (name: string): Closure => definitionNamed(names, name);
  const countUntyped = (...others: string[]): number => {
    const typed = typeFacts(names, [...invariants, ...others].map(formulaOf));
    return variables.filter((variable) => !typed.some(({ name }) => name === variable)).length;
  };
  const addedTypeInvariants = syntax.visible
    .filter(({ kind, arity }) => kind === 'operator' && arity === 0)
    .map(({ name }) => name)
    .filter((name) => typeInvariantName.test(name) && countUntyped(name) < countUntyped())
    .sort((a, b) => countUntyped(a) - countUntyped(b) || a.length - b.length)
    .slice(0, 1);
  const lemmas = distinctLemmas(
    names,
    [...addedTypeInvariants, ...invariants].flatMap((name) =>
      splitIntoLemmas(names, formulaOf(name), name),
    ),
  );
  const rank = ({ name }: Lemma): number => (typeInvariantName.test(name) ? 0 : 1);
  const typeInvariantsFirst = lemmas
    .toSorted((a, b) => rank(a) - rank(b))
    .map(({ formula }) => formula);
  const throwUntyped = (name: string, failure: Untranslatable | undefined): never => {
    throw (
      failure ??
      new Untranslatable(
        `the invariant gives the variable ${name} no type`,
        `add a conjunct ${name} \\in S or ${name} \\subseteq S to TypeOK, and TypeOK to the invariant`,
        syntax.named(name)?.span,
      )
    );
  };
  const values: TypedValues = new TypedValues(
    'variable',
    typeFacts(names, typeInvariantsFirst),
    () => evaluator,
    throwUntyped,
  );
  const evaluator = new Evaluator(environment, values.get);
  const state = new Map(variables.map((name) => [name, values.get(name)]));
  const typeLemmaFormulas = new Set([...values.usedFacts.values()].map(({ source }) => source));
  return {
    types: lemmas.filter(({ formula }) => typeLemmaFormulas.has(formula)),
    others: lemmas.filter(({ formula }) => !typeLemmaFormulas.has(formula)),
    state,
    notes: addedTypeInvariants.map(
      (name) => `${name} was added to the invariant to give the variables types.`,
    ),
  };
}
