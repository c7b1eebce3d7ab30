// Says of a step, given the states before and after it, which action of the spec it was; or what the nearest one
// lacks. What must hold: it allows what TLC would reach in one step, and nothing else; the bounds of a model, which
// constraints set, are none of its business.

import type { Span } from '../spec/syntax.ts';
import type { Allowed, Program, Reason } from './program.ts';
import { LimitReached } from './refused.ts';
import type { Value } from './value/value.ts';

export interface Refusal {
  /** The nearest action. */
  readonly action: string;
  readonly args: readonly Value[];
  /** Its first conjunct that is false. */
  readonly at: Span;
}

export class Oracle {
  readonly #program: Program;

  constructor(program: Program) {
    this.#program = program;
  }

  /** Undefined: no action allows the step. States are values in the order of the program's variables. */
  allows(before: readonly Value[], after: readonly Value[]): Allowed | undefined {
    return this.#program.judge(before, after);
  }

  /** Of a step that none allows: the action of which least is false. */
  against(before: readonly Value[], after: readonly Value[]): Refusal {
    const all = this.#reasons(before, after);
    const missing = ({ conjuncts, held }: Reason): number =>
      conjuncts.length - held.filter(Boolean).length;
    const [first, ...others] = all;
    // All quantifiers of Next went over nothing, or no action was looked at to its end.
    if (first === undefined) return { action: 'Next', args: [], at: this.#program.behaviour.next! };
    const nearest = others.reduce(
      (best, each) => (missing(each) < missing(best) ? each : best),
      first,
    );
    const { action, args, conjuncts, held } = nearest;
    const at = conjuncts.findIndex((_, i) => held[i] !== true);
    return { action, args, at: conjuncts[Math.max(0, at)]! };
  }

  /** They are of conjuncts behind a false one, too, which may take for ever: the step is refused all the same. */
  #reasons(before: readonly Value[], after: readonly Value[]): readonly Reason[] {
    try {
      return this.#program.reasons(before, after);
    } catch (error) {
      if (error instanceof LimitReached) return [];
      throw error;
    }
  }
}
