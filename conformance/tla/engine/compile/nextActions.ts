// Splits the next-state relation into the actions that TLC's coverage table lists. TLC descends
// through disjunctions, LETs, quantifiers over constant sets and calls with constant arguments, and
// names each remaining part after the last operator that it met.

import type { NextAction } from '../program.ts';
import { writtenOperator, type Term } from '../term.ts';
import type { Compiler } from './compiler.ts';
import type { Scope } from './scope.ts';

export class NextActions {
  readonly all: NextAction[] = [];
  readonly #c: Compiler;
  #enclosing: NextAction | undefined;
  #isSplitting = true;
  #current = 0;

  /** `root` is the operator that the cfg names as NEXT, if it names one. */
  constructor(c: Compiler, root: NextAction | undefined) {
    this.#c = c;
    this.#enclosing = root;
  }

  /** False within an action, where the operators that it calls are not actions of their own. */
  get isSplitting(): boolean {
    return this.#isSplitting;
  }

  /** Calls `write` to compile the term. If the term is an action, first sets `currentAction`. */
  enter(term: Term, scope: Scope, write: () => void): void {
    if (!this.#isSplitting) return write();
    const outer = this.#enclosing;
    // TLC names an action after the definition that the cfg substitutes, if there is one.
    this.#enclosing = (term.kind === 'call' ? term.operator : writtenOperator(term)) ?? outer;
    if (this.#splits(term, scope)) write();
    else this.asAction(term, write);
    this.#enclosing = outer;
  }

  /** Like `enter`, for a term that is not split further. */
  asAction({ span }: Term, write: () => void): void {
    if (!this.#isSplitting) return write();
    this.#current = this.#numberOf(this.#enclosing ?? { name: 'Action', span });
    this.#isSplitting = false;
    this.resume();
    write();
    this.#isSplitting = true;
  }

  /** Within an action, sets `currentAction` again, for a function that is called later on its own. */
  resume(): void {
    if (!this.#isSplitting) this.#c.code.add(`currentAction = ${this.#current};`);
  }

  #splits(term: Term, scope: Scope): boolean {
    const isConstant = (each: Term | undefined): boolean =>
      each !== undefined && !this.#c.level(each, scope).readsState;
    if (scope.isInstantiated || (scope.substitution?.terms.size ?? 0) > 0) return false;
    switch (term.kind) {
      case 'let':
        return true;
      case 'instance':
        return term.substitutions.size === 0 && !term.isResolved;
      case 'call':
        return term.args.every((arg) => arg.kind !== 'operator' && isConstant(arg));
      case 'binding':
        return (
          term.name === '$BoundedExists' && term.binders.every(({ domain }) => isConstant(domain))
        );
      default:
        return term.kind === 'builtin' && term.name === '\\lor';
    }
  }

  #numberOf({ name, span }: NextAction): number {
    const known = this.all.findIndex(
      (each) =>
        each.name === name &&
        each.span.module === span.module &&
        each.span.line === span.line &&
        each.span.column === span.column,
    );
    return known >= 0 ? known : this.all.push({ name, span }) - 1;
  }
}
