/**
 * Recognizes a machine-closed specification, in which every finite behaviour has a fair
 * continuation. That holds if each fairness condition is WF or SF of an action that implies Next:
 *
 *   Next == \E p \in Proc : Send(p) \/ Stop(p)
 *   Spec == Init /\ [][Next]_vars /\ \A q \in Proc : WF_vars(IsUp(q) /\ Send(q))
 *
 * Invariant: the test is by form, and its answer is false for every form that it does not know.
 */
import { operandsOf, type Behaviour, type Term } from '../../tla/engine/entry/terms.ts';
import { isBuiltin } from './lint/modelTerms.ts';

/** A term, with the meaning of its free names. A key is equal only for equal values. */
interface ScopedTerm {
  readonly term: Term;
  /** The keys of the sets that the enclosing quantifiers range over, outermost first. */
  readonly domains: readonly string[];
  /** The key of each parameter and bound variable, by its ID. */
  readonly names: ReadonlyMap<string, string | undefined>;
  readonly callers: readonly string[];
}

export function isMachineClosed({ next, fairness }: Behaviour): boolean {
  if (next === undefined || [next, ...fairness].some(({ instances }) => instances.length > 0))
    return false;
  const steps = new Set(alternativesOf(unscoped(next.term)).flatMap((each) => stepKey(each) ?? []));
  return fairness.every(({ term }) => isFairToSteps(unscoped(term), steps));
}

const unscoped = (term: Term): ScopedTerm => ({ term, domains: [], names: new Map(), callers: [] });

const operandsIn = (scoped: ScopedTerm): ScopedTerm[] =>
  operandsOf(scoped.term).map((term) => ({ ...scoped, term }));

/** The action, and all alternatives within it. */
const alternativesOf = (action: ScopedTerm): ScopedTerm[] => [
  action,
  ...partsOf(action, '\\lor', '$BoundedExists').flatMap(alternativesOf),
];

function isFairToSteps(formula: ScopedTerm, steps: ReadonlySet<string>): boolean {
  if (isBuiltin(formula.term, '$WF', '$SF')) return impliesStep(operandsIn(formula)[1]!, steps);
  const conjuncts = partsOf(formula, '\\land', '$BoundedForall');
  return conjuncts.length > 0 && conjuncts.every((each) => isFairToSteps(each, steps));
}

function impliesStep(action: ScopedTerm, steps: ReadonlySet<string>): boolean {
  const key = stepKey(action);
  if (key !== undefined && steps.has(key)) return true;
  if (isBuiltin(action.term, '\\land'))
    return operandsIn(action).some((each) => impliesStep(each, steps));
  const alternatives = partsOf(action, '\\lor', '$BoundedExists');
  return alternatives.length > 0 && alternatives.every((each) => impliesStep(each, steps));
}

/** The operands of this connective, or the body of this quantifier or of a call. Otherwise none. */
function partsOf(scoped: ScopedTerm, connective: string, quantifier: string): ScopedTerm[] {
  const { term, callers } = scoped;
  if (isBuiltin(term, connective)) return operandsIn(scoped);
  if (term.kind === 'binding' && term.name === quantifier) return quantifiedBody(term, scoped);
  if (term.kind !== 'call' || callers.includes(term.operator.id)) return [];
  const { id, params, body } = term.operator;
  const keys = operandsIn(scoped).map(valueKey);
  const names = new Map(params.map((each, i) => [each.id, keys[i]]));
  return [{ ...scoped, term: body, names, callers: [...callers, id] }];
}

/** A bound variable is known by its position among the domains, whatever its name. */
function quantifiedBody(
  { binders, args }: Extract<Term, { kind: 'binding' }>,
  scoped: ScopedTerm,
): ScopedTerm[] {
  const domains = [...scoped.domains];
  const names = new Map(scoped.names);
  for (const { params, domain, isTuple } of binders) {
    const key = domain && valueKey({ ...scoped, term: domain });
    if (key === undefined || isTuple) return [];
    for (const { id } of params) {
      names.set(id, `#${domains.length}`);
      domains.push(key);
    }
  }
  return [{ ...scoped, term: args[0]!, domains, names }];
}

function stepKey(action: ScopedTerm): string | undefined {
  const key = valueKey(action);
  return key && JSON.stringify([action.domains, key]);
}

function valueKey(scoped: ScopedTerm): string | undefined {
  const { term, names } = scoped;
  if (term.kind === 'number' || term.kind === 'string') return JSON.stringify(term.value);
  if (term.kind === 'parameter') return term.args.length === 0 ? names.get(term.id) : undefined;
  if (!('args' in term) || term.kind === 'binding') return undefined;
  const keys = operandsIn(scoped).map(valueKey);
  const head = term.kind === 'call' ? term.operator.id : 'id' in term ? term.id : term.name;
  return keys.includes(undefined) ? undefined : `${term.kind} ${head}(${keys.join()})`;
}
