/**
 * Finds an action that assigns a variable and also lists it as UNCHANGED. The action is then enabled
 * only where the assignment changes nothing, and no checker reports that.
 *
 * Both must be written in one definition, because `Action /\ UNCHANGED x` is a common way to
 * restrict another action on purpose.
 */
import { writtenSpan } from '../../../tla/modules/origin.ts';
import { operandsOf, type Term } from '../../../tla/engine/entry/terms.ts';
import type { Lint } from '../checkTypes.ts';
import {
  conjunctsOf,
  descendants,
  isBuiltin,
  isConjunction,
  withinInstances,
  type SpecTerms,
} from './modelTerms.ts';

type Variable = Term & { readonly id: string; readonly name: string };

interface Mention {
  readonly variable: Variable;
  readonly term: Term;
  /** Whether it applies to every step of the enclosing formula, and not to one branch. */
  readonly isCertain: boolean;
}

export function changedAndUnchanged(model: SpecTerms): Lint[] {
  const { next } = model.behaviour;
  return model
    .bodiesFrom(next ? [withinInstances(next)] : [])
    .flatMap((body) => descendants(body))
    .filter(isConjunction)
    .flatMap((conjunction) => findConflicts(model, conjunctsOf(conjunction)));
}

function findConflicts(model: SpecTerms, conjuncts: readonly Term[]): Lint[] {
  const mentions = conjuncts.map((each) => mentionsIn(model, each, true));
  return mentions.flatMap((own, i) => {
    const assignments = mentions
      .flatMap((others, j) => (i === j ? [] : others))
      .filter(({ term }) => isBuiltin(term, '='));
    return own.flatMap(({ variable, term, isCertain }) => {
      const assignment = assignments.find(
        (each) => each.variable.id === variable.id && (isCertain || each.isCertain),
      );
      if (!isBuiltin(term, 'UNCHANGED') || assignment === undefined) return [];
      const { name } = variable;
      return {
        span: term.span,
        message: `${name} is UNCHANGED here but assigned on line ${writtenSpan(assignment.term.span).line}, so the step is possible only if that changes nothing`,
        fix: { tla: `Remove ${name} from UNCHANGED, or remove the assignment.` },
      };
    });
  });
}

/** The assignments `x' = e` and the UNCHANGED variables of an action. */
function mentionsIn(model: SpecTerms, term: Term, isCertain: boolean): Mention[] {
  const operands = operandsOf(term);
  const within = (terms: readonly Term[], areCertain: boolean): Mention[] =>
    terms.flatMap((each) => mentionsIn(model, each, areCertain));
  if (term.kind === 'let') return within([term.body], isCertain);
  if (isConjunction(term) || isBuiltin(term, '$BoundedExists')) return within(operands, isCertain);
  if (isBuiltin(term, '\\lor', '$Case')) return within(operands, false);
  if (isBuiltin(term, '$IfThenElse', '$Pair')) return within(operands.slice(1), false);
  if (isBuiltin(term, 'UNCHANGED'))
    return variablesIn(model, operands[0]!).map((variable) => ({ variable, term, isCertain }));
  const [left, right] = operands;
  if (!isBuiltin(term, '=') || !isBuiltin(left, "'")) return [];
  const [variable] = operandsOf(left!);
  if (variable?.kind !== 'variable') return [];
  const isKept = right?.kind === 'variable' && right.id === variable.id;
  return isKept ? [] : [{ variable, term, isCertain }];
}

function variablesIn(model: SpecTerms, term: Term): Variable[] {
  if (term.kind === 'variable') return [term];
  if (isBuiltin(term, '$Tuple'))
    return operandsOf(term).flatMap((each) => variablesIn(model, each));
  const operator = model.callee(term);
  const isName = operator?.params.length === 0 && !model.analysis.isRecursive(operator);
  return isName ? variablesIn(model, operator.body) : [];
}
