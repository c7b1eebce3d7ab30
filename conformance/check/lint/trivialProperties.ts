/** Finds the invariants and properties that are true whatever the system does. */
import { operandsOf } from '../../engine/term.ts';
import type { Lint } from '../warnings.ts';
import { descendants, isBuiltin, withinInstances, type ModelTerms } from './modelTerms.ts';

export function constantProperties(model: ModelTerms): Lint[] {
  const { invariants, initialProperties, steps, temporal } = model.behaviour;
  const parts = [...invariants, ...initialProperties, ...steps, ...temporal];
  const variable = new Set(
    parts.filter((part) => !model.isConstant(withinInstances(part))).map(({ name }) => name),
  );
  const constant = parts.filter(({ name }) => !variable.has(name));
  return [...new Map(constant.map((part) => [part.name, part])).values()].map(({ name, term }) => ({
    span: term.span,
    property: name,
    gap: 'constant-property',
    message: `${name} reads no variable, so no behaviour can violate it`,
    fix: 'Check that it refers to the variables, and that the cfg does not replace it.',
  }));
}

/** `\E x \in S : P => Q` is true as soon as P is false for one element. */
export function existentialImplications(model: ModelTerms): Lint[] {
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
