/** A value of the wrong kind often fails far from its cause. This adds where a variable got it. */
import type { Diagnostic } from '../../../base/errors/diagnostic.ts';
import { isInAlgorithm, writtenSpan } from '../../modules/origin.ts';
import { assignmentsOf } from '../../spec/mistakes/modelContext.ts';
import type { Expression, FailedExpression } from './failedExpression.ts';

/** The operators that describe a range of possible values, and seldom a value of a variable. */
const rangePattern = /^(\.\.|BOOLEAN|SUBSET|\$SetOfFcns|\$SetOfRcds)$/;

/** `culprit` is the expression whose value has the wrong kind. */
export function withOrigin(
  diagnostic: Diagnostic,
  failed: FailedExpression,
  culprit: Expression | undefined,
): Diagnostic {
  if (culprit?.declaredAs !== 'variable') return diagnostic;
  const [initial = [], later = []] = (['init', 'next'] as const).map((part) =>
    assignmentsOf(failed.context, part)
      ?.equationsFor(culprit.operator)
      .map((each) => failed.describe(each)),
  );
  const equations = [...initial, ...later].filter(({ span }) => span.origin?.kind !== 'generated');
  const notes = equations
    .slice(0, 3)
    .map(({ span, text }) => `Line ${writtenSpan(span).line} has: ${text}`);
  const withNotes =
    notes.length > 0
      ? { ...diagnostic, notes: [...(diagnostic.notes ?? []), ...notes] }
      : diagnostic;
  for (const equation of culprit.kind === 'a set' ? equations : []) {
    const [left, right] = failed.operands(equation) as [Expression, Expression];
    const isChoice = right.operator === '$SetEnumerate' && failed.operands(right).length > 1;
    if (!isChoice && !rangePattern.test(right.operator)) continue;
    const choice = `${left.text} \\in ${right.text}`;
    // In PlusCal, only a declaration can choose with \in.
    const correction =
      isInAlgorithm(equation.span.origin) && !initial.includes(equation)
        ? `pick it in a \`with\` statement`
        : `write there: ${choice}`;
    const otherwise = diagnostic.fix === undefined ? '' : ` Otherwise: ${diagnostic.fix}`;
    const fix = `Line ${writtenSpan(equation.span).line} makes ${culprit.text} the whole set. If it should be any one element, ${correction}.${otherwise}`;
    return { ...withNotes, fix };
  }
  return withNotes;
}
