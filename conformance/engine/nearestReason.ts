// What speaks against a step of which somebody else, TLC or the code, says which action it is.

import type { Span } from '../spec/syntax.ts';
import type { Allowed, Reason } from './program.ts';
import { textOf } from './tlaValues.ts';

export interface Called {
  readonly action?: string | undefined;
  /** As TLA+ text, where they are known. */
  readonly args?: readonly string[] | undefined;
}

export const falseIn = ({ conjuncts, held }: Reason): readonly Span[] =>
  conjuncts.filter((_, i) => held[i] !== true);

export const calledText = ({ action, args }: Allowed): string =>
  args.length === 0 ? action : `${action}(${args.map(textOf).join(', ')})`;

export const isOf = (reason: Reason, { action, args }: Called): boolean =>
  reason.action === action &&
  (args === undefined || reason.args.map(textOf).join() === args.join());

/**
 * That of which least is false. Of several the one that fails first: guards stand before effects, and an action whose
 * effects all hold is more likely the one that was meant.
 */
export function nearestReason(reasons: readonly Reason[]): Reason | undefined {
  const firstFalse = ({ conjuncts, held }: Reason): number =>
    conjuncts.findIndex((_, i) => held[i] !== true);
  return reasons.toSorted(
    (a, b) => falseIn(a).length - falseIn(b).length || firstFalse(a) - firstFalse(b),
  )[0];
}
