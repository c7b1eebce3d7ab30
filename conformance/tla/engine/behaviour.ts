// Translates a cfg into terms (nodes of the engine's syntax tree): the initial predicate, the
// next-state relation and the properties. Each property is split into conjuncts, which are either
// checked on single states and steps, or listed as temporal.
//
// A host (see host/) lets the engine stand in for TLC entirely: with one, it also checks
// postconditions.

import { isNextName } from '../spec/behaviourSpec.ts';
import type { Cfg } from '../spec/cfg.ts';
import { formOf } from './compile/setForm.ts';
import { CfgMismatch, UnsupportedError } from './errors.ts';
import { writtenOperator, type Term, type TermReader } from './term.ts';

/** A subformula, with the INSTANCEs that enclose it, innermost last. */
export interface Subformula {
  readonly term: Term;
  readonly instances: readonly Extract<Term, { kind: 'instance' }>[];
}

export interface Property extends Subformula {
  /** The name by which the cfg refers to the property. */
  readonly name: string;
}

export interface Behaviour {
  readonly initial: readonly Subformula[];
  readonly next: Subformula | undefined;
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
  readonly fairness: readonly Subformula[];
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

function usesOperator(
  names: ReadonlySet<string>,
  term: Term,
  visitedOperatorIds = new Set<string>(),
): boolean {
  const anyUses = (terms: readonly Term[]): boolean =>
    terms.some((each) => usesOperator(names, each, visitedOperatorIds));
  if (term.kind === 'let' || term.kind === 'instance')
    return usesOperator(names, term.body, visitedOperatorIds);
  if (term.kind === 'builtin' || term.kind === 'binding')
    return names.has(term.name) || anyUses(term.args);
  if (term.kind !== 'call') return false;
  if (anyUses(term.args)) return true;
  if (visitedOperatorIds.has(term.operator.id)) return false;
  visitedOperatorIds.add(term.operator.id);
  return usesOperator(names, term.operator.body, visitedOperatorIds);
}

export const isTemporal = (term: Term): boolean => usesOperator(temporalOperators, term);

/** Returns the body of the definition that a name stands for. */
function bodyOf(name: Term): Term {
  if (name.kind === 'call') return name.operator.body;
  const written = writtenOperator(name)!;
  throw new UnsupportedError(`a value substituted for ${written.name}`, written.span);
}

/** Splits a formula into its conjuncts, expanding the names of temporal formulas. */
function splitConjuncts({ term, instances }: Subformula): readonly Subformula[] {
  const recurse = (inner: Term): readonly Subformula[] =>
    splitConjuncts({ term: inner, instances });
  if (term.kind === 'builtin' && term.name === '\\land') return term.args.flatMap(recurse);
  if (term.kind === 'instance')
    return splitConjuncts({ term: term.body, instances: [...instances, term] });
  const written = writtenOperator(term);
  if (written?.params.length === 0 && (isTemporal(term) || isTemporal(written.body)))
    return recurse(bodyOf(term));
  return [{ term, instances }];
}

/** Returns the operand of `[]`, or undefined for any other formula. */
const alwaysOperand = ({ term, instances }: Subformula): Subformula | undefined =>
  term.kind === 'builtin' && term.name === '[]' ? { term: term.args[0]!, instances } : undefined;

const isBoxedAction = ({ term }: Subformula): boolean =>
  term.kind === 'builtin' && term.name === '$SquareAct';

/**
 * Extracts each `[]P` (or, with `forSteps`, each `[][A]_v`) nested in \A, LET and calls, without
 * its `[]`. These are checked as safety properties, because they must also hold on unfair
 * behaviours and on the step that violates a constraint, where liveness properties need not.
 */
export function extractNestedSafety(
  term: Term,
  forSteps: boolean,
  callers: readonly string[] = [],
): Term[] {
  if (!isTemporal(term)) return [];
  const recurse = (inner: Term): Term[] => extractNestedSafety(inner, forSteps, callers);
  if (term.kind === 'let' || term.kind === 'instance')
    return recurse(term.body).map((body) => ({ ...term, body }));
  if (term.kind === 'binding' && term.name === '$BoundedForall')
    return recurse(term.args[0]!).map((body) => ({ ...term, args: [body] }));
  if (term.kind === 'call' && !callers.includes(term.operator.id)) {
    const { operator } = term;
    const bodies = extractNestedSafety(operator.body, forSteps, [...callers, operator.id]);
    if (term.args.length === 0) return bodies;
    return bodies.map((body, i) => ({
      ...term,
      operator: { ...operator, id: `${operator.id} ${forSteps ? 'step' : 'invariant'} ${i}`, body },
    }));
  }
  if (term.kind === 'builtin' && term.name === '\\land') return term.args.flatMap(recurse);
  const inner = alwaysOperand({ term, instances: [] });
  return inner && !isTemporal(inner.term) && isBoxedAction(inner) === forSteps ? [inner.term] : [];
}

const nestedSafety = <T extends Subformula>(parts: readonly T[], forSteps: boolean): T[] =>
  parts.flatMap((part) =>
    extractNestedSafety(part.term, forSteps).map((term) => ({ ...part, term })),
  );

/** For a search that leaves out the temporal properties, but can check a part such as `\A x \in S : []P`. */
export const withNestedSafety = (behaviour: Behaviour): Behaviour => ({
  ...behaviour,
  invariants: [...behaviour.invariants, ...nestedSafety(behaviour.temporal, false)],
  steps: [...behaviour.steps, ...nestedSafety(behaviour.temporal, true)],
});

class PropertyClassifier {
  readonly invariants: Property[] = [];
  readonly initialProperties: Property[] = [];
  readonly steps: Property[] = [];
  readonly temporal: Property[] = [];

  property(name: string, term: Term): void {
    if (usesOperator(unsupportedByTlc, term))
      throw new UnsupportedError(`the temporal formula ${name}`, term.span);
    for (const part of splitConjuncts({ term, instances: [] })) {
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
 * Describes a SYMMETRY that TLC would reject. TLC accepts only an operator application whose value
 * is an explicitly enumerated set.
 */
function describeUnsupportedSymmetry(symmetry: Property | undefined): string | undefined {
  if (symmetry === undefined) return undefined;
  const { term, name } = symmetry;
  return 'args' in term && formOf(term) === 'listed'
    ? undefined
    : `the form of the SYMMETRY ${name}`;
}

/** With `withTemporal`, the safety formulas inside temporal properties become properties too. */
export function readBehaviour(
  reader: TermReader,
  cfg: Cfg,
  hasHost = false,
  withTemporal = hasHost,
): Behaviour {
  const resolveName = (name: string): Term => {
    const term = reader.namedInCfg(name);
    if (term === undefined) throw new CfgMismatch(`${name}, which the cfg names`);
    return bodyOf(term);
  };
  const toProperties = (names: readonly string[]): readonly Property[] =>
    names.map((name) => ({ name, term: resolveName(name), instances: [] }));
  const classifier = new PropertyClassifier();
  for (const name of cfg.properties) classifier.property(name, resolveName(name));
  const { initial, next, fairness, unsupportedFeatures } =
    hasHost && !reader.syntax.visible.some(({ kind }) => kind === 'variable')
      ? { initial: [], next: undefined, fairness: [], unsupportedFeatures: [] }
      : readSpecification(resolveName, cfg);
  const isLivenessChecked = withTemporal && classifier.temporal.length > 0;
  const nestedSafetyOf = <T extends Subformula>(parts: readonly T[], forSteps: boolean): T[] =>
    isLivenessChecked ? nestedSafety(parts, forSteps) : [];
  // Like TLC, reject safety formulas among the fairness conditions. As assumptions, they could rule
  // out every behaviour.
  const [safetyAssumption] = [
    ...nestedSafetyOf(fairness, false),
    ...nestedSafetyOf(fairness, true),
  ];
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
      ...nestedSafetyOf(classifier.temporal, false),
    ],
    initialProperties: classifier.initialProperties,
    view: toProperties(cfg.view ? [cfg.view] : [])[0],
    symmetry,
    unsupportedFeatures: [
      ...unsupportedFeatures,
      hasHost ? undefined : cfg.postcondition,
      describeUnsupportedSymmetry(symmetry),
    ].filter((each) => each !== undefined),
    postconditions: hasHost ? toProperties(cfg.postcondition?.split(' ') ?? []) : [],
    fairness,
    steps: [...classifier.steps, ...nestedSafetyOf(classifier.temporal, true)],
    constraints: toProperties(cfg.constraints),
    stepConstraints: toProperties(cfg.actionConstraints),
  };
}

const isNext = (term: Term): boolean => isNextName(writtenOperator(term)?.name ?? '');

function readSpecification(
  resolveName: (name: string) => Term,
  cfg: Cfg,
): Pick<Behaviour, 'initial' | 'next' | 'fairness' | 'unsupportedFeatures'> {
  if (cfg.specification === undefined) {
    const [initial, next] = [cfg.init, cfg.next].map((name) => {
      if (name === undefined)
        throw new UnsupportedError(
          'a cfg without SPECIFICATION, INIT and NEXT',
          undefined,
          'no-behaviour',
        );
      return { term: resolveName(name), instances: [] };
    });
    return { initial: [initial!], next, fairness: [], unsupportedFeatures: [] };
  }
  const initial: Subformula[] = [];
  const unsupportedFeatures: string[] = [];
  let next: Subformula | undefined;
  const parts = splitConjuncts({ term: resolveName(cfg.specification), instances: [] });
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
