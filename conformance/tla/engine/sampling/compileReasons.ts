// Compiles a property so that it reports why it holds. For
//
//   \A a, b \in Node : IsLeader(a) /\ IsLeader(b) => term[a] # term[b] \/ a = b
//
// one reason is "a is no leader", and a rarer one is "both lead, but their terms differ". A reason is
// a hash of the truth values that one binding of the quantifiers meets. A rare reason is often a near
// miss. In the generated code, `reason` is the hash so far, and `report` receives each complete one.

import { parameter } from '../actionSteps.ts';
import { forEachBinding } from '../compile/bindings.ts';
import type { Compiler } from '../compile/compiler.ts';
import { withoutLocals, type Scope } from '../compile/scope.ts';
import type { Term } from '../term.ts';

/** Limits the code that inlining generates for one formula. */
const subformulasMax = 300;

/** Defines `name(report)`, which returns the truth value of the formula. */
export function defineWithReasons(c: Compiler, name: string, formula: Term, outer: Scope): void {
  const { code, calls, analysis } = c;
  let count = 0;
  const record = (): void =>
    code.add(
      `reason = Math.imul(reason ^ (reason >>> 15), 0x85ebca6b) + ${2 * ++count} + holds | 0;`,
    );

  function writeQuantifier(term: Extract<Term, { kind: 'binding' }>, scope: Scope): void {
    const [before, label] = [code.fresh('t'), code.fresh('L')];
    const isForall = term.name === '$BoundedForall';
    code.add(`const ${before} = reason; holds = ${isForall};`);
    code.block(`${label}:`, () =>
      forEachBinding(c, term.binders, scope, (inside) => {
        for (const param of term.binders.flatMap(({ params }) => params)) {
          const js = c.value(parameter(param, term.span), inside);
          code.add(
            `if (typeof ${js} === 'number') reason = Math.imul(reason, 33) + (${js} & 31) | 0;`,
          );
        }
        write(term.args[0]!, inside);
        code.add(`report(reason); reason = ${before}; if (holds !== ${isForall}) break ${label};`);
      }),
    );
    record();
  }

  function writeAtom(term: Term, scope: Scope): void {
    code.add(`holds = ${c.truth(term, scope)};`);
    record();
  }

  function writeConnective(term: Extract<Term, { kind: 'builtin' }>, scope: Scope): void {
    const operand = (head: string, i: number): void =>
      code.block(head, () => write(term.args[i]!, scope));
    switch (term.name) {
      case '\\land':
      case '\\lor':
        return term.args.forEach((_, i) =>
          operand(i === 0 ? '' : `if (holds === ${term.name === '\\land'})`, i),
        );
      case '\\lnot':
        operand('', 0);
        return code.add('holds = !holds;');
      case '=>':
      case '$IfThenElse':
        operand('', 0);
        operand('if (holds)', 1);
        return term.name === '=>' ? code.add('else holds = true;') : operand('else', 2);
      default:
        return writeAtom(term, scope);
    }
  }

  function write(term: Term, scope: Scope): void {
    if (count > subformulasMax) return writeAtom(term, scope);
    if (term.kind === 'builtin') return writeConnective(term, scope);
    if (term.kind === 'let') return write(term.body, calls.bindDefinitions(term, scope));
    if (term.kind === 'instance') return write(term.body, c.enterInstance(term, scope));
    if (term.kind === 'binding' && ['$BoundedForall', '$BoundedExists'].includes(term.name))
      return writeQuantifier(term, scope);
    if (term.kind !== 'call' || scope.names.has(term.operator.id)) return writeAtom(term, scope);
    const { operator, args } = term;
    if (calls.isStandard(operator) || analysis.isRecursive(operator)) return writeAtom(term, scope);
    write(operator.body, calls.bindParameters(operator, args, scope, withoutLocals(scope)));
  }

  code.defineFunction(name, ['report'], () => {
    code.add('let reason = 0, holds;');
    write(formula, outer);
    code.add('report(reason); return holds;');
  });
}
