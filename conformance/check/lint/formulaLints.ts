/** The lints that need no states, and so apply to model checks, proofs and the rules of clusters. */
import { operandsOf, type Term } from '../../engine/term.ts';
import { variableBit } from '../../engine/variableBit.ts';
import { gap, type Gap } from '../../verdict/findings.ts';
import type { Lint } from '../warnings.ts';
import {
  descendants,
  isBuiltin,
  spanKey,
  type PropertyTerms,
  type SpecTerms,
} from './modelTerms.ts';
import { tautologies } from './tautologies.ts';

export const formulaLints = (model: SpecTerms, properties: readonly PropertyTerms[]): Lint[] => [
  ...tautologies(model, properties),
  ...unrelatedSubscripts(model, properties),
];

/** `[][A]_v` allows every step that leaves v unchanged. */
function unrelatedSubscripts(model: SpecTerms, properties: readonly PropertyTerms[]): Lint[] {
  // A history variable of a cluster's rules follows the others.
  const history = model.variables.reduce(
    (bits, name, i) => (model.reader.named(`${name}Next`) ? bits | variableBit(i) : bits),
    0,
  );
  const isUnrelated = (term: Term): boolean => {
    const [action, subscript] = operandsOf(term).map((each) => model.analysis.dependencies(each));
    if (subscript!.free.size > 0) return false;
    if (!subscript!.readsState) return true;
    // The variables of an instantiated module have no bits.
    if (subscript!.variables === 0 || (action!.variables & ~history) === 0) return false;
    if (!action!.primes) return false;
    return (subscript!.variables & action!.variables) === 0;
  };
  return properties.flatMap(({ name, terms }) =>
    terms
      .filter((term) => isBuiltin(term, '$SquareAct') && isUnrelated(term))
      .map((term) => ({
        span: operandsOf(term)[1]!.span,
        property: name,
        gap: 'unrelated-subscript',
        message: `${name} allows every step that leaves this subscript unchanged, and it has none of the action's variables`,
        fix: 'Use the tuple of all variables as the subscript.',
      })),
  );
}

/** Finds the cfg's overrides of the definitions that read the state and that `isAffected` selects. */
export function replacedDefinitions(
  { cfg, reader: { syntax } }: SpecTerms,
  isAffected: (id: string) => boolean,
): Lint[] {
  return cfg.constants.flatMap(({ name, value, module }): Lint[] => {
    const definition = module === undefined ? syntax.named(name) : undefined;
    if (definition?.kind !== 'operator' || definition.level === 0) return [];
    if (!isAffected(definition.id)) return [];
    const message = `the cfg replaces ${name} with ${value}, so this definition was not checked`;
    const fix = `Remove the override of ${name} from the cfg.`;
    return [{ span: definition.span, property: name, gap: 'replaced-definition', message, fix }];
  });
}

/** Other overrides are the usual way to make a model finite, and the bounds of its claims show them. */
export function replacedProperties(model: SpecTerms): Lint[] {
  const idsFrom = (roots: readonly Term[]): Set<string> =>
    new Set(
      model
        .bodiesFrom(roots)
        .flatMap((body) => descendants(body))
        .flatMap((term) => (term.kind === 'call' ? term.operator.id : [])),
    );
  const { invariants, properties } = model.cfg;
  return replacedDefinitions(
    model,
    (id) =>
      idsFrom(model.callsOf([...invariants, ...properties])).has(id) &&
      !idsFrom(model.systemRoots()).has(id),
  );
}

/** For commands that show no excerpts of the spec. */
export function gapsOfLints(lints: readonly Lint[]): Gap[] {
  const distinct = new Map(lints.map((each) => [`${spanKey(each.span)} ${each.gap}`, each]));
  return [...distinct.values()].map(({ span, gap: id, message, fix, property }) =>
    gap(id ?? 'suspect-formula', `${span.module}.tla:${span.line}:${span.column}: ${message}`, {
      ...(property && { name: property }),
      next: fix,
    }),
  );
}
