// Instruments the guards of actions, so that a program reports which of them it found true and which false.

import type { Span } from '../../spec/syntax.ts';
import { isGivenId } from '../actionSteps.ts';
import type { Term } from '../term.ts';
import type { Compiler } from './compiler.ts';

export class Guards {
  /** Indexed by guard number. */
  readonly spans: Span[] = [];
  readonly #numbers = new Map<string, number>();

  /** Wraps `js`, the truth value of `term`. An operator that is inlined twice keeps one number per guard. */
  reporting(c: Compiler, term: Term, js: string, isBranch: boolean): string {
    const { free, readsState } = c.analysis.needs(term);
    const isConstant = free.size === 0 && !readsState;
    if (isConstant || [...free].some(isGivenId)) return js;
    const key = JSON.stringify(term.span);
    if (!this.#numbers.has(key)) this.#numbers.set(key, this.spans.push(term.span) - 1);
    return `onGuard(${this.#numbers.get(key)}, ${js}, ${isBranch})`;
  }
}
