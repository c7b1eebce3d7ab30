/** Finds the invariants and properties that say little or nothing about what the system does. */
import { isTemporal, operandsOf, type Term } from '../../../tla/engine/entry/terms.ts';
import { resolveOverride } from '../../../tla/spec/behaviourSpec.ts';
import type { Lint } from '../checkTypes.ts';
import {
  descendants,
  isBuiltin,
  isConjunction,
  withinInstances,
  type SpecTerms,
} from './modelTerms.ts';

export function constantProperties(model: SpecTerms): Lint[] {
  const { invariants, initialProperties, steps, temporal } = model.behaviour;
  const parts = [...invariants, ...initialProperties, ...steps, ...temporal];
  const variable = new Set(
    parts.filter((part) => !model.isConstant(withinInstances(part))).map(({ name }) => name),
  );
  const constant = parts.filter(({ name }) => !variable.has(name));
  return [...new Map(constant.map((part) => [part.name, part])).values()].map(({ name, term }) => ({
    span: term.span,
    property: name,
    gap: 'ineffective-formula',
    message: `${name} reads no variable, so no behaviour can violate it`,
    fix: 'Check that it refers to the variables, and that the cfg does not replace it.',
  }));
}

const stateLevel = 1;

/** A PROPERTY applies to whole behaviours, so a state predicate is about their first state. */
export function statePredicateProperties({ reader: { syntax }, cfg }: SpecTerms): Lint[] {
  return cfg.properties.flatMap((name): Lint[] => {
    const named = cfg.invariants.includes(name) ? undefined : syntax.named(name);
    const definition = named && resolveOverride(syntax, named, cfg);
    if (definition?.level !== stateLevel) return [];
    const message = `${name} is a state predicate: as a PROPERTY it was checked only in the initial states`;
    const fix = 'List it as an INVARIANT, which is checked in all states.';
    return [{ span: definition.span, property: name, gap: 'initial-states-only', message, fix }];
  });
}

/** Finds `P => <>Q`, which was probably meant as `P ~> Q`. */
export function initialPremises(model: SpecTerms): Lint[] {
  const find = (term: Term, property: string): Lint[] => {
    const [premise, conclusion] = operandsOf(term) as [Term, Term];
    if (isBuiltin(term, '$BoundedForall') || isConjunction(term))
      return operandsOf(term).flatMap((each) => find(each, property));
    if (!isBuiltin(term, '=>') || !isBuiltin(conclusion, '<>') || isTemporal(premise)) return [];
    if (!model.analysis.dependencies(premise).readsState) return [];
    const message = `this premise in ${property} was evaluated only in the initial states`;
    const fix = 'If it may become true later, write P ~> Q instead of P => <>Q.';
    return [{ span: premise.span, property, gap: 'initial-states-only', message, fix }];
  };
  return model.behaviour.temporal.flatMap(({ term, name }) => find(term, name));
}

/** `\E x \in S : P => Q` is true as soon as P is false for one element. */
export function existentialImplications(model: SpecTerms): Lint[] {
  const { invariants, steps, temporal } = model.behaviour;
  // The actions of a refined spec are checked through its own model.
  const own = [...invariants, ...temporal, ...steps.filter(({ instances }) => !instances.length)];
  return model
    .bodiesFrom(own.map(withinInstances))
    .flatMap((body) => descendants(body))
    .flatMap((term): Lint[] => {
      if (term.kind !== 'binding' || term.name !== '$BoundedExists') return [];
      const [body] = term.args;
      if (!isBuiltin(body, '=>')) return [];
      // With a premise that is the same for all elements, the formula means what it seems to.
      const { free } = model.analysis.dependencies(operandsOf(body!)[0]!);
      if (!term.binders.some(({ params }) => params.some(({ id }) => free.has(id)))) return [];
      return [
        {
          span: term.span,
          gap: 'suspect-formula',
          message: 'this \\E is true as soon as the premise of its => is false for one element',
          fix: 'Write \\A with =>, or \\E with /\\.',
        },
      ];
    });
}
