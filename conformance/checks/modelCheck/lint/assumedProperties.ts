/** Finds the properties that hold only because the specification itself demands them. */
import {
  isTemporal,
  operandsOf,
  type Subformula,
  type Term,
} from '../../../tla/engine/entry/terms.ts';
import type { Lint } from '../checkTypes.ts';
import { isBuiltin, isConjunction, keyOf, spanKey, type SpecTerms } from './modelTerms.ts';

const keyWithin = ({ term, instances }: Subformula): string =>
  [...instances.map(({ span }) => spanKey(span)), keyOf(term)].join(' ');

/** The formulas `P'` that are conjuncts of the next-state relation, or of one of its actions. */
function primedConjuncts(model: SpecTerms, term: Term, visited = new Set<string>()): Term[] {
  if (isBuiltin(term, "'")) return [term];
  const operator = model.callee(term);
  if (operator !== undefined) {
    if (visited.has(operator.id)) return [];
    return primedConjuncts(model, operator.body, visited.add(operator.id));
  }
  if (term.kind === 'let') return primedConjuncts(model, term.body, visited);
  return isConjunction(term) || isBuiltin(term, '\\lor', '$BoundedExists')
    ? operandsOf(term).flatMap((each) => primedConjuncts(model, each, visited))
    : [];
}

function assumed({ span }: Term, property: string, message: string): Lint {
  const fix = 'Remove it from the specification, so that the actions have to establish it.';
  return { span, property, gap: 'ineffective-formula', cause: 'assumed', message, fix };
}

function assumedInvariants(model: SpecTerms): Lint[] {
  const { next, invariants } = model.behaviour;
  if (next === undefined) return [];
  const keysOf = ({ term, instances }: Subformula): string[] =>
    model.namedConjuncts(term).map((each) => keyWithin({ term: each, instances }));
  return primedConjuncts(model, next.term).flatMap((term) => {
    const keys = new Set(keysOf({ ...next, term: operandsOf(term)[0]! }));
    const { name } = invariants.find((each) => keysOf(each).some((key) => keys.has(key))) ?? {};
    if (name === undefined) return [];
    return assumed(term, name, `this conjunct discards the steps that would violate ${name}`);
  });
}

function assumedBehaviours(model: SpecTerms): Lint[] {
  const { next, fairness, temporal, steps, initialProperties } = model.behaviour;
  // A refinement may share its fairness with the specification, but not its steps.
  const refinements = initialProperties.map(({ name }) => name);
  const parts = [
    ...temporal.filter(({ name }) => !refinements.includes(name)),
    ...steps.map((step) => ({ ...step, term: operandsOf(step.term)[0]! })),
  ];
  const premises = new Set([...fairness, ...(next ? [next] : [])].map(keyWithin));
  return parts
    .filter((part) => premises.has(keyWithin(part)))
    .map(({ term, name }) => {
      const role = isTemporal(term) ? 'a conjunct' : 'the next-state relation';
      return assumed(
        term,
        name,
        `this formula of ${name} is also ${role} of the specification, so it cannot fail`,
      );
    });
}

export const assumedProperties = (model: SpecTerms): Lint[] => [
  ...assumedInvariants(model),
  ...assumedBehaviours(model),
];
