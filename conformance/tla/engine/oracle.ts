// An oracle finds the action that leads from one given state to another or, if there is none, the
// action that comes closest. It allows exactly the steps that TLC would take, regardless of the
// model's constraints. A `Reason` says, for one action, which of its conjuncts hold on a rejected
// step.

import type { Span } from '../spec/syntax.ts';
import type { AllowedStep, Program, Reason } from './program.ts';
import { LimitReached } from './errors.ts';
import { textOf } from './tlaValues.ts';
import type { Value } from './value/value.ts';

export interface Refusal {
  /** The action that comes closest to allowing the step. */
  readonly action: string;
  readonly args: readonly Value[];
  /** The location of its first false conjunct. */
  readonly at: Span;
}

export interface ActionLabel {
  readonly action?: string | undefined;
  /** The arguments as TLA+ text, if they are known. */
  readonly args?: readonly string[] | undefined;
}

export const falseConjunctSpans = ({ conjuncts, conjunctResults }: Reason): readonly Span[] =>
  conjuncts.filter((_, i) => conjunctResults[i] !== true);

export const formatActionCall = ({ action, args }: AllowedStep): string =>
  args.length === 0 ? action : `${action}(${args.map(textOf).join(', ')})`;

export const matchesActionLabel = (reason: Reason, { action, args }: ActionLabel): boolean =>
  reason.action === action &&
  (args === undefined || reason.args.map(textOf).join() === args.join());

/**
 * Returns the action with the fewest false conjuncts, and among those the one that fails first:
 * guards precede effects, and an action whose effects all hold is more likely the intended one.
 */
export function closestRejection(reasons: readonly Reason[]): Reason | undefined {
  const firstFalseIndex = ({ conjuncts, conjunctResults }: Reason): number =>
    conjuncts.findIndex((_, i) => conjunctResults[i] !== true);
  return reasons.toSorted(
    (a, b) =>
      falseConjunctSpans(a).length - falseConjunctSpans(b).length ||
      firstFalseIndex(a) - firstFalseIndex(b),
  )[0];
}

export class Oracle {
  readonly #program: Program;

  constructor(program: Program) {
    this.#program = program;
  }

  /**
   * Returns the action that allows the step, or undefined. A state lists its values in the order of
   * the program's variables.
   */
  findAllowingAction(before: readonly Value[], after: readonly Value[]): AllowedStep | undefined {
    return this.#program.judge(before, after);
  }

  /** Explains why no action allows the step. */
  explainRefusal(before: readonly Value[], after: readonly Value[]): Refusal {
    const nearest = closestRejection(this.#explainRejection(before, after));
    // There is no candidate if every quantifier of Next had an empty set, or the evaluation ran out
    // of time.
    if (!nearest) return { action: 'Next', args: [], at: this.#program.behaviour.next! };
    const { action, args, conjuncts } = nearest;
    return { action, args, at: falseConjunctSpans(nearest)[0] ?? conjuncts[0]! };
  }

  /**
   * Computing reasons evaluates conjuncts after a false one, which may not terminate. The step is
   * rejected either way.
   */
  #explainRejection(before: readonly Value[], after: readonly Value[]): readonly Reason[] {
    try {
      return this.#program.reasons(before, after);
    } catch (error) {
      if (error instanceof LimitReached) return [];
      throw error;
    }
  }
}
