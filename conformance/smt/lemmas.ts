// Splits invariants into lemmas, and builds an arbitrary state from the types among them.

import type { TermReader } from '../engine/term.ts';
import { Evaluator, type Environment } from './evaluate/evaluator.ts';
import { builtinOf, operandsOf, type Closure, type Names } from './evaluate/scope.ts';
import type { Value } from './symbolic/value.ts';
import { Untranslatable, type Lemma } from './translation.ts';
import { TypedValues, typeFacts } from './typeFacts.ts';

export interface LemmaFormula extends Lemma {
  readonly formula: Closure;
}

export interface Invariant {
  /** The lemmas that the state's representation relies on. */
  readonly types: readonly LemmaFormula[];
  readonly others: readonly LemmaFormula[];
  readonly state: ReadonlyMap<string, Value>;
  readonly notes: readonly string[];
}

const typeInvariantName = /Type(OK|Ok|Inv|Invariant|Correct)$/;

export function definitionNamed(reader: TermReader, names: Names, name: string): Closure {
  const operator = reader.named(name);
  if (operator === undefined) throw new Untranslatable(`the spec does not define ${name}`);
  const { params, span } = operator;
  if (params.length > 0) throw new Untranslatable(`${name} has parameters`, undefined, span);
  return { term: { kind: 'call', operator, args: [], span }, scope: names.root };
}

const isName = ({ term }: Closure): boolean => term.kind === 'call' && term.args.length === 0;

/** Splits a conjunction without looking into definitions. */
function directConjuncts(names: Names, formula: Closure): readonly Closure[] {
  const { kind } = formula.term;
  if (kind === 'let' || kind === 'instance') return directConjuncts(names, names.unfold(formula)!);
  if (builtinOf(formula) !== '\\land') return [formula];
  return operandsOf(formula).flatMap((each) => directConjuncts(names, each));
}

/** The invariant itself is always split, and a definition within it if it only lists other names. */
function split(names: Names, formula: Closure, invariant: string, isRoot = true): LemmaFormula[] {
  const { term } = formula;
  const { name, span } =
    term.kind === 'call' ? term.operator : { name: invariant, span: term.span };
  const body = names.unfold(formula);
  const conjuncts = body === undefined ? [] : directConjuncts(names, body);
  const isList = body !== undefined && conjuncts.every(isName);
  if (!isList && (!isRoot || conjuncts.length < 2 || typeInvariantName.test(name)))
    return [{ name, span, invariant, formula }];
  return conjuncts.flatMap((each, i) =>
    isName(each)
      ? split(names, each, invariant, false)
      : [{ name: `${name}!${i + 1}`, span: each.term.span, invariant, formula: each }],
  );
}

/** Drops repetitions. Different lemmas of the same name, from two instances, are numbered. */
function distinct(names: Names, lemmas: readonly LemmaFormula[]): readonly LemmaFormula[] {
  const seen = new Set<Closure>();
  const byName = new Map<string, LemmaFormula>();
  for (const lemma of lemmas) {
    const body = names.unfold(lemma.formula) ?? lemma.formula;
    if (seen.has(body)) continue;
    seen.add(body);
    let { name } = lemma;
    for (let n = 2; byName.has(name); n++) name = `${lemma.name} (${n})`;
    byName.set(name, { ...lemma, name });
  }
  return [...byName.values()];
}

export function readInvariant(
  reader: TermReader,
  environment: Environment,
  invariants: readonly string[],
): Invariant {
  const { names } = environment;
  const { syntax } = reader;
  const variables = [...names.declared.variables.keys()].map((id) => syntax.definition(id)!.name);
  const formulaOf = (name: string): Closure => definitionNamed(reader, names, name);
  const countUntyped = (...others: string[]): number => {
    const typed = typeFacts(names, [...invariants, ...others].map(formulaOf));
    return variables.filter((variable) => !typed.some(({ name }) => name === variable)).length;
  };
  const added = syntax.visible
    .filter(({ kind, arity }) => kind === 'operator' && arity === 0)
    .map(({ name }) => name)
    .filter((name) => typeInvariantName.test(name) && countUntyped(name) < countUntyped())
    .sort((a, b) => countUntyped(a) - countUntyped(b) || a.length - b.length)
    .slice(0, 1);
  const lemmas = distinct(
    names,
    [...added, ...invariants].flatMap((name) => split(names, formulaOf(name), name)),
  );
  const rank = ({ name }: Lemma): number => (typeInvariantName.test(name) ? 0 : 1);
  const preferred = lemmas.toSorted((a, b) => rank(a) - rank(b)).map(({ formula }) => formula);
  const untyped = (name: string, failure: Untranslatable | undefined): never => {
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
    typeFacts(names, preferred),
    () => e,
    untyped,
  );
  const e = new Evaluator(environment, values.get);
  const state = new Map(variables.map((name) => [name, values.get(name)]));
  const used = new Set([...values.usedFacts.values()].map(({ source }) => source));
  return {
    types: lemmas.filter(({ formula }) => used.has(formula)),
    others: lemmas.filter(({ formula }) => !used.has(formula)),
    state,
    notes: added.map((name) => `${name} was added to the invariant to give the variables types.`),
  };
}
