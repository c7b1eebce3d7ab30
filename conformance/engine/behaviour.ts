// Translates a cfg into terms: the initial predicate, the next-state relation and the properties.
// Each part is either decided by a safety check, or listed among those that a safety check cannot
// decide.
//
// A host (see host/) lets the engine stand in for TLC entirely: with one, it also checks liveness
// and postconditions.

import { isNextName } from '../spec/behaviourSpec.ts';
import type { Cfg } from '../spec/cfg.ts';
import { cfgTokens } from '../tlc/cfgTokens.ts';
import type { Declared } from './compile/compiler.ts';
import { formOf } from './compile/setForm.ts';
import { UnsupportedError } from './errors.ts';
import type { Operator, Term, TermReader } from './term.ts';

/** A subformula, with the INSTANCEs that enclose it, innermost last. */
export interface Part {
  readonly term: Term;
  readonly instances: readonly Extract<Term, { kind: 'instance' }>[];
}

export interface Property extends Part {
  /** The name by which the cfg refers to the property. */
  readonly name: string;
}

export interface Behaviour {
  readonly initial: readonly Part[];
  readonly next: Part | undefined;
  readonly invariants: readonly Property[];
  /** State predicates among the PROPERTIES, which are checked only in initial states. */
  readonly initialProperties: readonly Property[];
  /** Action properties, which are checked on every step. */
  readonly steps: readonly Property[];
  readonly constraints: readonly Property[];
  readonly stepConstraints: readonly Property[];
  /** Evaluated after the search. Empty without a host. */
  readonly postconditions: readonly Property[];
  /** The temporal conjuncts of the specification, other than [][Next]_v. */
  readonly fairness: readonly Part[];
  /** States in which the VIEW has the same value are equivalent. */
  readonly view: Property | undefined;
  /** A set of permutations of model values. States that they map to one another are equivalent. */
  readonly symmetry: Property | undefined;
  /** Descriptions of the cfg's features that the engine's search does not support. */
  readonly unsupportedFeatures: readonly string[];
  /** Temporal properties, which can be decided only on whole behaviours. */
  readonly temporal: readonly Property[];
}

/** TLC parses these operators, but fails when it has to evaluate one. */
const unsupportedByTlc: ReadonlySet<string> = new Set([
  '$TemporalExists',
  '$TemporalForall',
  '-+->',
]);
const temporalOperators: ReadonlySet<string> = new Set([
  '[]',
  '<>',
  '~>',
  '$WF',
  '$SF',
  ...unsupportedByTlc,
]);

function usesOperator(names: ReadonlySet<string>, term: Term, seen = new Set<string>()): boolean {
  const anyUses = (terms: readonly Term[]): boolean =>
    terms.some((each) => usesOperator(names, each, seen));
  if (term.kind === 'let' || term.kind === 'instance') return usesOperator(names, term.body, seen);
  if (term.kind === 'builtin' || term.kind === 'binding')
    return names.has(term.name) || anyUses(term.args);
  if (term.kind !== 'call') return false;
  if (anyUses(term.args)) return true;
  if (seen.has(term.operator.id)) return false;
  seen.add(term.operator.id);
  return usesOperator(names, term.operator.body, seen);
}

export const isTemporal = (term: Term): boolean => usesOperator(temporalOperators, term);

/** Returns an operator's body, which the cfg may have replaced with another definition. */
type BodyOf = (operator: Operator) => Term;

/** TLC applies `Name <- [Module] Other` where the spec uses Name, but not where a section of the cfg does. */
export const keepsOwnBody = ({ id }: Operator, { moduleOverrides }: Declared): boolean =>
  moduleOverrides?.has(id) === true;

/** Splits a formula into its conjuncts, expanding the names of temporal formulas. */
function conjuncts({ term, instances }: Part, bodyOf: BodyOf): readonly Part[] {
  const recurse = (inner: Term): readonly Part[] => conjuncts({ term: inner, instances }, bodyOf);
  if (term.kind === 'builtin' && (term.name === '\\land' || term.name === '$ConjList'))
    return term.args.flatMap(recurse);
  if (term.kind === 'instance')
    return conjuncts({ term: term.body, instances: [...instances, term] }, bodyOf);
  const isName = term.kind === 'call' && term.args.length === 0;
  if (isName && isTemporal(term)) return recurse(bodyOf(term.operator));
  return [{ term, instances }];
}

/** Returns the operand of `[]`, or undefined for any other formula. */
const alwaysOperand = ({ term, instances }: Part): Part | undefined =>
  term.kind === 'builtin' && term.name === '[]' ? { term: term.args[0]!, instances } : undefined;

const isBoxedAction = ({ term }: Part): boolean =>
  term.kind === 'builtin' && term.name === '$SquareAct';

/**
 * Extracts each `[]P` (or, with `forSteps`, each `[][A]_v`) nested in \A, LET and calls, without
 * its `[]`. They are checked as safety properties because, unlike liveness properties, they must
 * also hold on unfair behaviours and on the step that violates a constraint.
 */
function nestedSafety(
  term: Term,
  forSteps: boolean,
  declared: Declared,
  callers: readonly string[] = [],
): Term[] {
  if (!isTemporal(term)) return [];
  const recurse = (inner: Term): Term[] => nestedSafety(inner, forSteps, declared, callers);
  if (term.kind === 'let' || term.kind === 'instance')
    return recurse(term.body).map((body) => ({ ...term, body }));
  if (term.kind === 'binding' && term.name === '$BoundedForall')
    return recurse(term.args[0]!).map((body) => ({ ...term, args: [body] }));
  if (term.kind === 'call' && !callers.includes(term.operator.id)) {
    if (declared.values.has(term.operator.id)) return [];
    const operator = declared.operators.get(term.operator.id) ?? term.operator;
    const bodies = nestedSafety(operator.body, forSteps, declared, [...callers, term.operator.id]);
    if (term.args.length === 0) return bodies;
    return bodies.map((body, i) => ({
      ...term,
      operator: { ...operator, id: `${operator.id} ${forSteps ? 'step' : 'invariant'} ${i}`, body },
    }));
  }
  if (term.kind === 'builtin' && (term.name === '\\land' || term.name === '$ConjList'))
    return term.args.flatMap(recurse);
  const inner = alwaysOperand({ term, instances: [] });
  return inner && !isTemporal(inner.term) && isBoxedAction(inner) === forSteps ? [inner.term] : [];
}

class PropertyClassifier {
  readonly invariants: Property[] = [];
  readonly initialProperties: Property[] = [];
  readonly steps: Property[] = [];
  readonly temporal: Property[] = [];

  property(name: string, term: Term, bodyOf: BodyOf): void {
    if (usesOperator(unsupportedByTlc, term))
      throw new UnsupportedError(`the temporal formula ${name}`, term.span);
    for (const part of conjuncts({ term, instances: [] }, bodyOf)) {
      const inner = alwaysOperand(part);
      if (inner === undefined) {
        if (isTemporal(part.term)) this.temporal.push({ name, ...part });
        else this.initialProperties.push({ name, ...part });
      } else if (isBoxedAction(inner)) this.steps.push({ name, ...inner });
      else if (isTemporal(inner.term)) this.temporal.push({ name, ...part });
      else this.invariants.push({ name, ...inner });
    }
  }
}

/**
 * Describes the first typed model value in the cfg, which the engine does not support. TLC gives
 * `c_1` the type `c`, and may fail when it compares that with a value of another type. Whether it
 * does depends on which of its sets happen to be sorted at that point.
 */
export function typedModelValue({ constants }: Cfg): string | undefined {
  const typed = constants
    .filter(({ kind }) => kind === '=')
    .flatMap(({ value }) => cfgTokens(value, 'the cfg'))
    .find(({ text }) => /^\w_\w/.test(text));
  return typed && `the typed model value ${typed.text}`;
}

/**
 * Describes a SYMMETRY that TLC would reject. TLC accepts only an operator application whose value
 * is an explicitly enumerated set.
 */
function unsupportedSymmetry(
  symmetry: Property | undefined,
  declared: Declared,
): string | undefined {
  if (symmetry === undefined) return undefined;
  const { term, name } = symmetry;
  return 'args' in term && formOf(term, declared) === 'listed'
    ? undefined
    : `the form of the SYMMETRY ${name}`;
}

export function readBehaviour(
  reader: TermReader,
  cfg: Cfg,
  declared: Declared,
  hasHost = false,
): Behaviour {
  const bodyOf: BodyOf = (operator) => {
    if (declared.values.has(operator.id))
      throw new UnsupportedError(`a value substituted for ${operator.name}`, operator.span);
    return (declared.operators.get(operator.id) ?? operator).body;
  };
  const resolveName = (name: string): Term => {
    const operator = reader.named(name);
    if (operator === undefined) throw new UnsupportedError(`${name}, which the cfg names`);
    return keepsOwnBody(operator, declared) ? operator.body : bodyOf(operator);
  };
  const toProperties = (names: readonly string[]): readonly Property[] =>
    names.map((name) => ({ name, term: resolveName(name), instances: [] }));
  const classifier = new PropertyClassifier();
  for (const name of cfg.properties) classifier.property(name, resolveName(name), bodyOf);
  const { initial, next, fairness, unsupportedFeatures } =
    hasHost && declared.variables.size === 0
      ? { initial: [], next: undefined, fairness: [], unsupportedFeatures: [] }
      : readSpecification(resolveName, bodyOf, cfg);
  const isLivenessChecked = hasHost && classifier.temporal.length > 0;
  const safetyIn = <T extends Part>(parts: readonly T[], forSteps: boolean): T[] =>
    (isLivenessChecked ? parts : []).flatMap((part) =>
      nestedSafety(part.term, forSteps, declared).map((term) => ({ ...part, term })),
    );
  // TLC rejects safety formulas among the fairness conditions too. As assumptions, they could rule
  // out every behaviour.
  const [safetyAssumption] = [...safetyIn(fairness, false), ...safetyIn(fairness, true)];
  if (safetyAssumption !== undefined)
    throw new UnsupportedError(
      'liveness under a specification with a further safety formula',
      safetyAssumption.term.span,
    );
  const [symmetry] = toProperties(cfg.symmetry ? [cfg.symmetry] : []);
  return {
    initial,
    next,
    temporal: classifier.temporal,
    invariants: [
      ...toProperties(cfg.invariants),
      ...classifier.invariants,
      ...safetyIn(classifier.temporal, false),
    ],
    initialProperties: classifier.initialProperties,
    view: toProperties(cfg.view ? [cfg.view] : [])[0],
    symmetry,
    unsupportedFeatures: [
      ...unsupportedFeatures,
      hasHost ? undefined : cfg.postcondition,
      typedModelValue(cfg),
      unsupportedSymmetry(symmetry, declared),
    ].filter((each) => each !== undefined),
    postconditions: hasHost ? toProperties(cfg.postcondition?.split(' ') ?? []) : [],
    fairness,
    steps: [...classifier.steps, ...safetyIn(classifier.temporal, true)],
    constraints: toProperties(cfg.constraints),
    stepConstraints: toProperties(cfg.actionConstraints),
  };
}

const isNext = (term: Term): boolean => term.kind === 'call' && isNextName(term.operator.name);

function readSpecification(
  resolveName: (name: string) => Term,
  bodyOf: BodyOf,
  cfg: Cfg,
): Pick<Behaviour, 'initial' | 'next' | 'fairness' | 'unsupportedFeatures'> {
  if (cfg.specification === undefined) {
    const [initial, next] = [cfg.init, cfg.next].map((name) => {
      if (name === undefined)
        throw new UnsupportedError('a cfg without SPECIFICATION, INIT and NEXT');
      return { term: resolveName(name), instances: [] };
    });
    return { initial: [initial!], next, fairness: [], unsupportedFeatures: [] };
  }
  const initial: Part[] = [];
  const unsupportedFeatures: string[] = [];
  let next: Part | undefined;
  const parts = conjuncts({ term: resolveName(cfg.specification), instances: [] }, bodyOf);
  for (const part of parts) {
    const inner = alwaysOperand(part);
    if (inner === undefined) {
      if (!isTemporal(part.term)) initial.push(part);
      continue;
    }
    // As in TLC, further temporal conjuncts do not restrict the search: see spec/requirements.ts.
    if (!isBoxedAction(inner)) continue;
    const action = (inner.term as Extract<Term, { kind: 'builtin' }>).args[0]!;
    if (next !== undefined) unsupportedFeatures.push('a specification with a second [][A]_v');
    if (next === undefined || (isNext(action) && !isNext(next.term)))
      next = { ...inner, term: action };
  }
  // Without a [][Next]_v, the next-state relation must be inside a temporal conjunct of a form that
  // is not recognized here.
  const unrecognized = next === undefined ? parts.find(({ term }) => isTemporal(term)) : undefined;
  if (unrecognized !== undefined)
    throw new UnsupportedError('this form of specification', unrecognized.term.span);
  const fairness = parts.filter(
    (part) => isTemporal(part.term) && !isBoxedAction(alwaysOperand(part) ?? part),
  );
  return { initial, next, fairness, unsupportedFeatures };
}
