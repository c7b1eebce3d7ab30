import type { Formula } from './tableau.ts';

/** The operands of a conjunction, however it is nested. */
export const conjuncts = (formula: Formula): readonly Formula[] =>
  formula.kind === 'and' ? formula.parts.flatMap(conjuncts) : [formula];

export const negation = (part: Formula): Formula =>
  part.kind === 'not' ? part.part : { kind: 'not', part };

/**
 * Like `conjuncts`, but also moves conjunctions outwards: `[](A => (B /\ C))` has the parts
 * `[](A => B)` and `[](A => C)`. There are never more parts than the formula has atoms.
 */
export function independentParts(formula: Formula): readonly Formula[] {
  if (formula.kind === 'and') return formula.parts.flatMap(independentParts);
  if (formula.kind === 'always')
    return independentParts(formula.part).map((part) => ({ kind: 'always', part }));
  if (formula.kind === 'not' && formula.part.kind === 'or')
    return formula.part.parts.map(negation).flatMap(independentParts);
  if (formula.kind !== 'or') return [formula];
  const splits = formula.parts.map(independentParts);
  const index = splits.findIndex(({ length }) => length > 1);
  if (index < 0) return [formula];
  return splits[index]!.map((part) => ({ kind: 'or', parts: formula.parts.with(index, part) }));
}
