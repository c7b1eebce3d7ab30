// Instruments actions so that they report their arguments, choices and conjuncts to a `Trail`.

import { eachAmong } from '../../engine/compile/bindings.ts';
import type { Compiler } from '../../engine/compile/compiler.ts';
import {
  hasDefinition,
  type Instrumentation,
  type Operand,
  type Search,
} from '../../engine/compile/probes.ts';
import type { Scope } from '../../engine/compile/scope.ts';
import { parameter } from '../../engine/actionSteps.ts';
import type { Term } from '../../engine/term.ts';
import { string } from '../../engine/value/value.ts';
import type { Span } from '../../spec/syntax.ts';

const conjunctions = new Set(['$ConjList', '\\land']);
const branches = new Set(['$DisjList', '\\lor', '=>', '$IfThenElse', '$Case', '$BoundedForall']);

export const plainSpan = ({ parts: _, ...span }: Span): Span => span;

function argumentsOf(c: Compiler, action: Term, scope: Scope): string[] {
  if (action.kind !== 'call') return [];
  return action.args.flatMap((arg, i) => {
    if (arg.kind === 'operator' || c.level(arg, scope).mayPrime) return [];
    const name = c.literal(string(action.operator.params[i]!.name));
    // Lazy, because an argument may have no value behind a false guard.
    return [`[${name}, ${c.later(() => c.value(arg, scope))}]`];
  });
}

export class TrailWriter implements Instrumentation {
  readonly conjuncts: Span[] = [];
  readonly pickedFrom = new Set<string>();

  /** `actions` are the terms in Next that name a step. */
  constructor(private readonly actions: ReadonlySet<Term>) {}

  around(c: Compiler, search: Search, [term, scope]: Operand, then: () => void): void {
    if (!this.actions.has(term)) return this.#part(c, search, [term, scope], then);
    c.code.add(`listener.enter([${argumentsOf(c, term, scope).join(', ')}]);`);
    this.#part(c, search, [term, scope], then);
    c.code.add('listener.leave();');
  }

  #part(c: Compiler, search: Search, [term, scope]: Operand, then: () => void): void {
    const name = term.kind === 'builtin' || term.kind === 'binding' ? term.name : '';
    const isGuard = !c.level(term, scope).mayPrime;
    const isWrapper = conjunctions.has(name) || term.kind === 'let' || term.kind === 'instance';
    if (isWrapper || (!isGuard && (branches.has(name) || hasDefinition(c, term))))
      return search(term, scope, then);
    if (!isGuard && term.kind === 'binding' && name === '$BoundedExists')
      return this.#choice(c, term, scope, (inner) =>
        this.around(c, search, [term.args[0]!, inner], then),
      );
    const held = this.#attempt(c, term.span);
    const proceed = (): void => {
      c.code.add(held);
      then();
    };
    if (isGuard) c.code.block(`if (${c.truth(term, scope)})`, proceed);
    else search(term, scope, proceed);
  }

  /** The quantifier itself fails only if a set is empty, so its span ends with the last set. */
  #choice(
    c: Compiler,
    { binders, span }: Extract<Term, { kind: 'binding' }>,
    scope: Scope,
    body: (scope: Scope) => void,
  ): void {
    const { endLine, endColumn } = binders.at(-1)?.domain?.span ?? span;
    const held = this.#attempt(c, { ...span, endLine, endColumn });
    const params = binders.flatMap((binder) => binder.params);
    for (const { domain } of binders)
      if (domain?.kind === 'variable') this.pickedFrom.add(domain.name);
    const write = (inner: Scope): void => {
      c.code.add(held);
      for (const param of params) {
        const value = c.value(parameter(param, span), inner);
        c.code.add(`listener.pick(${c.literal(string(param.name))}, ${value});`);
      }
      body(inner);
      c.code.add(`listener.unpick(${params.length});`);
    };
    eachAmong(c, binders, scope, { narrowed: (_, items) => c.choices(items), write });
  }

  /** Reports that a conjunct is reached, and returns the statement that reports its success. */
  #attempt(c: Compiler, span: Span): string {
    const number = this.conjuncts.push(plainSpan(span)) - 1;
    c.code.add(`listener.reach(${number});`);
    return `listener.pass(${number});`;
  }
}
