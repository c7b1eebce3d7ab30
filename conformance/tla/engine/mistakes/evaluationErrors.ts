/**
 * Converts an evaluation error to a diagnostic. The failed evaluation is repeated with a program
 * that tracks its position, which also yields the values of the failing expression's operands.
 */
import { isInAlgorithm } from '../../modules/origin.ts';
import type { Diagnostic } from '../../../base/errors/diagnostic.ts';
import { swallowedConjunctFix } from '../../spec/mistakes/assignments.ts';
import { assignmentsOf, type ModelContext } from '../../spec/mistakes/modelContext.ts';
import type { Span } from '../../spec/syntax.ts';
import {
  AssertFailed,
  EvaluationError,
  type EvaluationProblem,
  evaluationErrorMessage,
  isEvaluationFailure,
  isStackOverflow,
  LimitReached,
} from '../errors.ts';
import type { Evaluation, Program } from '../program.ts';
import { budgetOf, withinBudget } from '../value/budget.ts';
import { FailedExpression, kindOf, shownValue } from './failedExpression.ts';
import { explainOperands, mixedKindsAdvice } from './operandErrors.ts';
import { withOrigin } from './origins.ts';

const evaluationLimits = { timeoutMs: 2_000, memoryMb: 512 };

/** Undefined if the evaluation succeeds, takes too long, or fails outside the spec's text. */
export function diagnoseEvaluation(
  program: Program,
  evaluate: Evaluation,
  context: ModelContext,
): Diagnostic | undefined {
  const tracking = program.trackingVariant();
  let isInitial = false;
  const init: Program['init'] = (...args) => {
    isInitial = true;
    tracking.init(...args);
    isInitial = false;
  };
  try {
    withinBudget(budgetOf(evaluationLimits), () => evaluate({ ...tracking, init }));
    return undefined;
  } catch (error) {
    if (error instanceof LimitReached) return undefined;
    if (!isEvaluationFailure(error)) throw error;
    const span = tracking.failurePosition();
    if (!span?.line) return undefined;
    const failed = new FailedExpression(context, span, tracking.trackedValues());
    const problem = error instanceof EvaluationError ? error.problem : undefined;
    if (problem?.kind !== 'unassigned') return explainFailure(failed, error, problem);
    return explainUnassigned(failed, program.variables[problem.variable]!, isInitial);
  }
}

/** Lists the values of the names in a formula, such as an ASSUME that is false. */
export function describeFormula(
  program: Program,
  evaluate: (program: Program) => Span | undefined,
  context: ModelContext,
): FailedExpression | undefined {
  const tracking = program.trackingVariant();
  const span = withinBudget(budgetOf(evaluationLimits), () => evaluate(tracking));
  return span && new FailedExpression(context, span, tracking.trackedValues());
}

function explainFailure(
  failed: FailedExpression,
  error: Error,
  cause?: EvaluationProblem,
): Diagnostic {
  const message = evaluationErrorMessage(error);
  const operands = failed.operands();
  if (isStackOverflow(error)) {
    const fix = `Check that ${failed.owner?.name ?? 'the definition'} has a base case, and that every recursive call moves towards it.`;
    return failed.context.texts.error(failed.span, message, fix);
  }
  if (error instanceof AssertFailed && failed.span.origin?.kind === 'statement')
    return failed.error('the condition of this assert is false', undefined);
  if (error instanceof AssertFailed)
    return failed.error(`the condition of this Assert is false: ${error.output}`, undefined);
  if (failed.expression?.operator === '$SetEnumerate' && failed.path[1]?.operator === 'UNCHANGED')
    return failed.context.texts.error(
      failed.span,
      'UNCHANGED takes a tuple, not a set',
      unchangedAdvice,
    );
  if (cause?.kind === 'not-boolean') return explainNonBoolean(failed, message);
  if (cause?.kind === 'choose') {
    const [domain] = failed.domains();
    const isEmpty = shownValue(domain?.value) === '{}';
    const guard = isEmpty
      ? `${domain!.text} # {}`
      : failed.expression?.text.replace(/^CHOOSE/, '\\E');
    const problem = isEmpty ? `${domain!.text} is empty` : 'no element satisfies its condition';
    const fix =
      domain?.text === '{}'
        ? 'Give it a set that has an element.'
        : `Correct the set or the condition, or evaluate the CHOOSE only if ${guard ?? 'an element exists'}.`;
    return failed.error(`this CHOOSE has no value: ${problem}`, fix, failed.domains());
  }
  if (cause?.kind === 'case')
    return failed.error(message, 'Add an arm for these values, or a last arm: [] OTHER -> …');
  const infinite = cause?.kind === 'infinite' ? cause.set : undefined;
  const specific = explainOperands(failed);
  if (specific !== undefined) return specific;
  if (infinite !== undefined) {
    const bounded = infinite.startsWith('Seq')
      ? 'For sequences up to a length n, write UNION {[1..k -> S] : k \\in 0..n}.'
      : `Use a finite set, such as ${infinite === 'STRING' ? '{"a", "b"}' : '0..10'}, in place of ${infinite}.`;
    return failed.error(
      `${infinite} is infinite, so its elements cannot be tried one by one`,
      bounded,
    );
  }
  const isMixed = cause?.kind === 'mixed-scalars';
  const isOverflow = cause?.kind === 'overflow';
  const fix = isMixed ? mixedKindsAdvice : isOverflow ? overflowAdvice : undefined;
  return failed.error(`this expression has no value: ${message}`, fix, operands);
}

const unchangedAdvice = { tla: 'List whole variables in a tuple: UNCHANGED <<x, y>>.' };
const overflowAdvice = 'TLC limits integers to 32 bits. Bound the value, or use smaller constants.';

function explainNonBoolean(failed: FailedExpression, message: string): Diagnostic {
  const value = failed.valueAt(failed.span);
  if (value === undefined) return failed.error(message, undefined, failed.operands());
  const [text, kind] = [failed.context.texts.quote(failed.span), kindOf(value)];
  const [parent, grandparent] = failed.path.filter((each) => each !== failed.expression);
  const tests: Partial<Record<typeof kind, string>> = {
    'an integer': `${text} > 0`,
    'a set': `${text} # {}`,
    'a sequence': `${text} # <<>>`,
  };
  const [first] = failed.operands();
  const isUpdate =
    first?.declaredAs === 'variable' &&
    first.kind === kind &&
    (failed.owner?.level === 2 || failed.expression?.operator === '$Except');
  const assign = isInAlgorithm(failed.span.origin) ? ' :=' : "' =";
  const isSwallowed = parent?.operator === '\\land' && grandparent?.operator === '$IfThenElse';
  const fix = isSwallowed
    ? swallowedConjunctFix
    : parent?.operator === '=>' && kind === 'an integer'
      ? '=> means "implies". For "at least", write >=.'
      : isUpdate
        ? `This only computes a value. To change ${first.text}, write ${first.text}${assign} ${text}.`
        : failed.expression === undefined ||
            (failed.expression.declaredAs === 'constant' && parent?.operator === '\\lor')
          ? 'Each operand of /\\ and \\/ is a whole formula: write x = 1 \\/ x = 2, or x \\in {1, 2}.'
          : failed.expression?.operator === '$SubsetOf'
            ? 'To require the condition of every element, write \\A x \\in S : condition.'
            : `Compare it with something, as in ${tests[kind] ?? `${text} = …`}${failed.owner?.level === 2 ? `; or assign it, as in x${assign} …` : ''}.`;
  const problem = `${text} is ${kind}, but TRUE or FALSE is needed here`;
  const { expression } = failed;
  return withOrigin(failed.error(problem, fix, expression ? [expression] : []), failed, expression);
}

function explainUnassigned(
  failed: FailedExpression,
  variable: string,
  isInitial: boolean,
): Diagnostic | undefined {
  const { context, span, path } = failed;
  // Otherwise the whole formula held, and `span` is the last conjunct that was evaluated.
  const isRead = failed.expression?.declaredAs === 'variable';
  if (!isRead)
    return assignmentsOf(context, isInitial ? 'init' : 'next')?.explainUnassigned(variable, {
      span,
    });
  const name = isInitial ? variable : `${variable}'`;
  const message = `${name} is read here before it has a value`;
  const rule = `Only a conjunct ${name} = … or ${name} \\in … gives it one`;
  const error = (tla: string): Diagnostic => context.texts.error(span, message, { tla });
  if (path.some(({ operator }) => operator === 'UNCHANGED')) return error(unchangedAdvice.tla);
  const at = path.findIndex(({ operator }) =>
    /^(=|\\in|\\subseteq|[<>]|\\[lg]eq|\/=)$/.test(operator),
  );
  const [left, right] = path[at] ? failed.operands(path[at]) : [];
  const operator = path[at]?.operator;
  const isOnLeft = left !== undefined && path.some(({ element }) => element === left.element);
  const selector = left?.text.replaceAll("'", '').slice(variable.length) ?? '';
  if (operator === '=' && isOnLeft && left.text.startsWith(variable) && /^[[.]/.test(selector)) {
    const whole = isInitial
      ? `${variable} = ${selector.startsWith('.') ? '[field |-> …, …]' : '[x \\in S |-> …]'}`
      : `${name} = [${variable} EXCEPT !${selector} = ${right!.text}]`;
    return error(`One element cannot be assigned alone. Give the whole value: ${whole}`);
  }
  if (operator === '=' && !isOnLeft && right?.text === name)
    return error(`The variable must be on the left: ${name} = ${left!.text}`);
  if (operator === '\\subseteq' && left?.text === name)
    return error(`${rule}. Write ${name} \\in SUBSET ${right!.text}`);
  if (left?.text === name && isOnLeft)
    return error(
      `${rule}. Add one before this test${isInitial ? '' : ', or remove the prime to test the current value'}.`,
    );
  if (isInitial)
    return error(
      `${rule}, and conjuncts are evaluated in order. Put that conjunct before this one.`,
    );
  return error(
    `Remove the prime to use the current value, or move the conjunct ${name} = … before this one.`,
  );
}
