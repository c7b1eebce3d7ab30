// Splits the next-state relation into the actions that TLC's coverage table lists. TLC descends
// through disjunctions, LETs, quantifiers over constant sets and calls with constant arguments, and
// names each remaining part after the last operator that it met. Within such a part, the message
// handlers of spec/handlers.ts are counted separately too.

import type { NextAction } from '../program.ts';
import { writtenOperator, type Term, type TermReader } from '../term.ts';
import type { Compiler } from './compiler.ts';
import type { Scope } from './scope.ts';
import { type Cfg } from '../../spec/cfg.ts';
import { isHiddenHandler, splitAtHandlers } from '../../spec/handlers.ts';
import { spanOf, type Span } from '../../spec/syntax.ts';

const placeOf = ({ module, line, column }: Span): string => `${module} ${line} ${column}`;

/** TLC names an action after the definition that the cfg substitutes, if there is one. */
const calledOperator = (term: Term): NextAction | undefined =>
  term.kind === 'call' ? term.operator : writtenOperator(term);

export class NextActions {
  readonly all: NextAction[] = [];
  readonly #c: Compiler;
  /** The places of the calls that are actions although TLC does not reach them. */
  readonly #handlerCalls: ReadonlySet<string>;
  #enclosing: NextAction | undefined;
  #isSplitting = true;
  #current = 0;

  constructor(c: Compiler, reader: TermReader, cfg: Cfg) {
    this.#c = c;
    this.#enclosing = reader.named(cfg.next ?? '');
    const parts = splitAtHandlers(reader.syntax, cfg);
    const calls = (parts.some(isHiddenHandler) ? parts : []).flatMap(({ route, action }) => [
      ...route.path.flatMap((layer) => (layer.kind === 'call' ? layer.expression : [])),
      ...(action ? [route.expression] : []),
    ]);
    this.#handlerCalls = new Set(calls.map((each) => placeOf(spanOf(each))));
  }

  /** False within an action, where the operators that it calls are not actions of their own. */
  get isSplitting(): boolean {
    return this.#isSplitting;
  }

  /** Calls `write` to compile the term. If the term is an action, first sets `currentAction`. */
  enter(term: Term, scope: Scope, write: () => void): void {
    if (!this.#isSplitting) return this.#enterHandler(term, write);
    const outer = this.#enclosing;
    this.#enclosing = calledOperator(term) ?? outer;
    if (this.#splits(term, scope)) write();
    else this.asAction(term, write);
    this.#enclosing = outer;
  }

  #enterHandler(term: Term, write: () => void): void {
    const operator = calledOperator(term);
    if (operator === undefined || !this.#handlerCalls.has(placeOf(term.span))) return write();
    const { code } = this.#c;
    const outer = this.#current;
    const { name, group = name } = this.all[outer]!;
    // The caller is known only at run time, because several may share this operator's function.
    const caller = code.fresh('c');
    code.add(`const ${caller} = currentAction;`);
    this.#current = this.#numberOf(operator, group);
    this.resume();
    write();
    code.add(`currentAction = ${caller};`);
    this.#current = outer;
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

  #numberOf({ name, span }: NextAction, group?: string): number {
    const known = this.all.findIndex(
      (each) =>
        each.name === name &&
        each.span.module === span.module &&
        each.span.line === span.line &&
        each.span.column === span.column,
    );
    return known >= 0 ? known : this.all.push({ name, span, ...(group && { group }) }) - 1;
  }
}
