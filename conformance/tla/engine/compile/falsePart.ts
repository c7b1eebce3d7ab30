// Writes code that descends from a false formula to the innermost part that makes it false: the
// first false conjunct, the body of a definition, the first instance of `\A`, the conclusion of an
// implication, or the chosen arm of IF or CASE. Under a negation it descends to a true part instead.
//
// Invariant: a part is entered only if it decides the formula alone. A false disjunction or `\E`
// is therefore not entered, because all its parts are false.

import type { Operator, Parameter, Term } from '../term.ts';
import { forEachBinding, forEachInTlcOrder } from './bindings.ts';
import type { Compiler } from './compiler.ts';
import { withoutLocals, type Scope } from './scope.ts';

/** An expression, and the scope in which it is evaluated. */
export type Operand = readonly [Term, Scope];

/** How the descent has reached a part. */
export interface Descent {
  /** The part's truth value: true under an odd number of negations. */
  readonly truth: boolean;
  readonly definitions: readonly string[];
  /** The quantified variables, each with a scope in which it is bound. */
  readonly witnesses: readonly (readonly [Parameter, Scope])[];
}

const negations = new Set(['\\lnot', '\\neg']);
/** Definitions are inlined, so the code could otherwise grow exponentially with their depth. */
const expansionsMax = 500;

export const nameOf = (term: Term): string =>
  term.kind === 'builtin' || term.kind === 'binding' ? term.name : '';

/** The expression that a parameter or a LET definition stands for. */
export function definitionOf(term: Term, { names }: Scope): Operand | undefined {
  const id = term.kind === 'call' ? term.operator.id : term.kind === 'parameter' ? term.id : '';
  const entry = names.get(id);
  if (entry === undefined || entry.kind === 'operator') return undefined;
  return entry.source && [entry.source.term, entry.source.scope];
}

/** The operator that a term applies, after substitutions, and the scope of its body. */
function calleeOf(c: Compiler, term: Term, scope: Scope): readonly [Operator, Scope] | undefined {
  if (term.kind !== 'call' && term.kind !== 'parameter' && term.kind !== 'constant')
    return undefined;
  const id = term.kind === 'call' ? term.operator.id : term.id;
  const { isNext, substitution, names } = scope;
  const entry = names.get(id);
  if (entry?.kind === 'operator') return [entry.operator, { ...entry.scope, isNext }];
  if (entry !== undefined) return undefined;
  const replacement = substitution?.terms.get(id);
  if (replacement !== undefined)
    return replacement.kind === 'operator'
      ? [replacement.operator, { ...substitution!.scope, isNext }]
      : undefined;
  const operator = 'operator' in term ? term.operator : undefined;
  if (operator === undefined || c.calls.isStandard(operator)) return undefined;
  return [operator, withoutLocals(scope)];
}

export class FalsePartWriter {
  #expansions = 0;
  readonly #c: Compiler;
  readonly #writeReport: (part: Operand, descent: Descent) => void;

  /** `writeReport` writes the code that runs at the innermost part. */
  constructor(c: Compiler, writeReport: (part: Operand, descent: Descent) => void) {
    this.#c = c;
    this.#writeReport = writeReport;
  }

  /** The term must have the value `descent.truth`. The code returns from the enclosing function. */
  write([term, scope]: Operand, descent: Descent): void {
    const c = this.#c;
    if (term.kind === 'let')
      return this.write([term.body, c.calls.bindDefinitions(term, scope)], descent);
    if (term.kind === 'instance')
      return this.write([term.body, c.enterInstance(term, scope)], descent);
    const isEntered =
      term.kind === 'builtin'
        ? this.#enterBuiltin(term, scope, descent)
        : term.kind === 'binding'
          ? this.#enterQuantifier(term, scope, descent)
          : this.#enterDefinition(term, scope, descent);
    if (!isEntered) this.#writeReport([term, scope], descent);
    c.code.add('return;');
  }

  /** Like `write`, but does nothing unless the term has the value `descent.truth`. */
  writeIfDeciding([term, scope]: Operand, descent: Descent): void {
    const c = this.#c;
    c.code.block(`if (${descent.truth ? '' : '!'}(${c.truth(term, scope)}))`, () =>
      this.write([term, scope], descent),
    );
  }

  #enterBuiltin(
    { name, args }: Extract<Term, { kind: 'builtin' }>,
    scope: Scope,
    descent: Descent,
  ): boolean {
    const c = this.#c;
    const { truth } = descent;
    const enter = (part: Term): void => this.write([part, scope], descent);
    const enterIf = (condition: Term, part: Term): void =>
      c.code.block(`if (${c.truth(condition, scope)})`, () => enter(part));
    const isJunction = name === '\\land' || name === '\\lor';
    if (isJunction && args.length === 1) enter(args[0]!);
    else if (name === (truth ? '\\lor' : '\\land'))
      for (const each of args) this.writeIfDeciding([each, scope], descent);
    else if (name === '=>' && !truth) enter(args[1]!);
    else if (name === '$SquareAct' && !truth) enter(args[0]!);
    else if (name === '$IfThenElse') {
      enterIf(args[0]!, args[1]!);
      enter(args[2]!);
    } else if (name === '$Case')
      for (const arm of args) {
        const [condition, value] = (arm as Extract<Term, { kind: 'builtin' }>).args;
        // SANY gives OTHER a string as its condition.
        if (condition!.kind === 'string') enter(value!);
        else enterIf(condition!, value!);
      }
    else if (
      negations.has(name) &&
      args[0]!.kind !== 'builtin' &&
      this.#isCompound(args[0]!, scope)
    )
      this.write([args[0]!, scope], { ...descent, truth: !truth });
    else return false;
    return true;
  }

  #isCompound(term: Term, scope: Scope): boolean {
    return term.kind === 'binding' || calleeOf(this.#c, term, scope) !== undefined;
  }

  #enterQuantifier(
    { name, binders, args }: Extract<Term, { kind: 'binding' }>,
    scope: Scope,
    descent: Descent,
  ): boolean {
    if (name !== (descent.truth ? '$BoundedExists' : '$BoundedForall')) return false;
    const c = this.#c;
    (c.isInTlcOrder ? forEachInTlcOrder : forEachBinding)(c, binders, scope, (inner) => {
      const bound = binders.flatMap(({ params }) => params.map((each) => [each, inner] as const));
      const witnesses = [...descent.witnesses, ...bound];
      this.writeIfDeciding([args[0]!, inner], { ...descent, witnesses });
    });
    return true;
  }

  #enterDefinition(term: Term, scope: Scope, descent: Descent): boolean {
    const c = this.#c;
    if (!('args' in term) || ++this.#expansions > expansionsMax) return false;
    const definition = term.args.length === 0 ? definitionOf(term, scope) : undefined;
    if (definition !== undefined) {
      this.write([definition[0], { ...definition[1], isNext: scope.isNext }], descent);
      return true;
    }
    const [operator, bodyScope] = calleeOf(c, term, scope) ?? [];
    if (operator === undefined || c.analysis.isRecursive(operator)) return false;
    const definitions = [...descent.definitions, operator.name].filter((each) => each !== 'LAMBDA');
    const inner = c.calls.bindParameters(operator, term.args, scope, bodyScope!);
    this.write([operator.body, inner], { ...descent, definitions });
    return true;
  }
}

/** `x' = e` and `UNCHANGED x` state an effect, even if an INSTANCE has made `x` an expression. */
export const isEffect = (term: Term): boolean =>
  term.kind === 'builtin' &&
  (term.name === 'UNCHANGED' || (term.name === '=' && nameOf(term.args[0]!) === "'"));
