// Compiles the right side of `x' = e` for a memoized program. `[pc EXCEPT ![p] = "b"]` and
// `msgs \cup {m}` become projections, so that the step does not depend on the rest of the variable.
// An operator or action that is given a variable, such as `WithMessage(m, msgs)`, is inlined for the
// same reason: evaluating its argument would read all of the variable.

import { isUpdate, operationIndex, type Selection, type Update } from '../memo/operations.ts';
import type { Operator, Term } from '../term.ts';
import { conditional, pairOf } from './builtins.ts';
import type { Compiler } from './compiler.ts';
import { withNames, withoutLocals, type Scope, type ScopeEntry } from './scope.ts';
import { isCompiledFromDefinition, runtimeFunctionOf } from './standard.ts';

type Builtin = Extract<Term, { kind: 'builtin' }>;
type Call = Extract<Term, { kind: 'call' }>;

/** The methods of `MemoSites` that convert between expressions for values and for operands. */
interface Reads {
  read(operand: string): string;
  unread(js: string): string;
  select(from: string, selection: Selection, operand: string): string | undefined;
}

interface UpdateTerm {
  readonly name: Update;
  readonly base: Term;
  readonly operand: Term | undefined;
}

const builtinUpdates: Readonly<Record<string, Update>> = {
  '\\cup': 'union',
  '\\union': 'union',
  '\\': 'subtract',
};
/** The same updates, for a variable that is the second argument. */
const mirroredUpdates: Partial<Record<Update, Update>> = {
  union: 'union',
  bagSum: 'bagSum',
  mergeFunctions: 'mergeOnto',
};
/** An inlined argument is compiled at each use, so the code grows exponentially with the depth. */
const inlineDepthMax = 4;

const isBuiltin = <Name extends string>(
  term: Term | undefined,
  name: Name,
): term is Builtin & { name: Name } => term?.kind === 'builtin' && term.name === name;

const nameOf = (term: Term | undefined): string | undefined =>
  term?.kind === 'variable' || (term?.kind === 'parameter' && term.args.length === 0)
    ? term.id
    : undefined;

/** Recognizes `[x \in DOMAIN f \ S |-> f[x]]`. */
function keyRemoval(term: Term): UpdateTerm | undefined {
  if (term.kind !== 'binding' || term.name !== '$FcnConstructor') return undefined;
  const [binder, ...others] = term.binders;
  const [body] = term.args;
  if (!binder || others.length > 0 || binder.isTuple || binder.params.length > 1) return undefined;
  if (!isBuiltin(binder.domain, '\\') || !isBuiltin(body, '$FcnApply')) return undefined;
  const [keys, removed] = binder.domain.args;
  const [base, key] = body.args;
  const isRemoval =
    isBuiltin(keys, 'DOMAIN') &&
    nameOf(base) !== undefined &&
    nameOf(base) === nameOf(keys.args[0]) &&
    nameOf(key) === binder.params[0]!.id;
  return isRemoval ? { name: 'withoutKeys', base: base!, operand: removed } : undefined;
}

function updateNameOf(term: Term): Update | undefined {
  if (term.kind === 'builtin') return builtinUpdates[term.name];
  if (term.kind !== 'call') return undefined;
  const { operator } = term;
  if (operator.module === 'Bags' && operator.name === '\\ominus') return 'bagDifference';
  const name = runtimeFunctionOf(operator) ?? '';
  return isUpdate(name) ? name : undefined;
}

export class MemoUpdates {
  readonly #c: Compiler;
  readonly #reads: Reads;
  /** The parameters of inlined operators that stand for their arguments. */
  readonly #byName = new WeakSet<ScopeEntry>();
  #inlineDepth = 0;

  constructor(c: Compiler, reads: Reads) {
    this.#c = c;
    this.#reads = reads;
  }

  /** Returns an expression for a value or a projection. */
  nextValue(term: Term, scope: Scope): string {
    const c = this.#c;
    if (!c.level(term, scope).readsState && !c.analysis.dependencies(term).free.has('@'))
      return c.value(term, scope);
    if (isBuiltin(term, '$Except')) return this.#compileExcept(term, scope);
    if (isBuiltin(term, '$IfThenElse')) {
      const [condition, yes, no] = term.args;
      const arm = (each: Term | undefined) => (): string => this.nextValue(each!, scope);
      return conditional(c, c.truth(condition!, scope), arm(yes), arm(no));
    }
    const update = this.#updateOf(term, scope);
    if (update !== undefined) {
      const base = this.nextValue(update.base, scope);
      const operand = update.operand ? c.value(update.operand, scope) : 'false';
      return `memo.update(${base}, [], ${operationIndex(update.name)}, ${operand})`;
    }
    if (term.kind === 'let' && this.#isUpdate(term))
      return this.nextValue(term.body, c.calls.bindDefinitions(term, scope));
    if (term.kind === 'call' && this.#canInline(term, scope) && this.#isUpdate(term))
      return this.#inline(term, scope, (inside) => this.nextValue(term.operator.body, inside));
    return this.#reads.unread(c.value(term, scope));
  }

  /** Compiles a call that is given a part of the state, or a use of such a parameter. */
  inlinedValue(term: Term, scope: Scope): string | undefined {
    const c = this.#c;
    const entry = term.kind === 'parameter' ? scope.names.get(term.id) : undefined;
    if (entry?.kind === 'operator' && this.#byName.has(entry)) {
      const argument = entry.operator.body;
      const operand = this.nextValue(argument, { ...entry.scope, isNext: scope.isNext });
      return this.#reads.read(argument.kind === 'variable' ? operand : `memo.defined(${operand})`);
    }
    if (term.kind !== 'call' || !this.#canInline(term, scope)) return undefined;
    const { operator, args } = term;
    if (!args.some((each) => this.#isPartOfState(each, scope))) return undefined;
    // Such an operator has a cache of its results, which is worth more.
    if (args.length === 1 && c.analysis.iterates(operator.body)) return undefined;
    return this.#inline(term, scope, (inside) => c.value(operator.body, inside));
  }

  #updateOf(term: Term, scope: Scope): UpdateTerm | undefined {
    const name = updateNameOf(term);
    if (name === undefined || !('args' in term)) return keyRemoval(term);
    const [first, second] = term.args;
    const mirrored = mirroredUpdates[name];
    return mirrored && !this.#isPartOfState(first!, scope) && this.#isPartOfState(second!, scope)
      ? { name: mirrored, base: second!, operand: first }
      : { name, base: first!, operand: second };
  }

  /** Whether the term is a variable or a part of one, possibly with updates. */
  #isPartOfState(term: Term, scope: Scope): boolean {
    if (term.kind === 'variable' || term.kind === 'at') return true;
    if (term.kind === 'parameter') {
      const entry = scope.names.get(term.id);
      return entry !== undefined && this.#byName.has(entry);
    }
    if (term.kind !== 'builtin' && term.kind !== 'call') return false;
    if (term.kind === 'builtin' && ['$FcnApply', '$RcdSelect', '$Except'].includes(term.name))
      return this.#isPartOfState(term.args[0]!, scope);
    const isSetOrBag = !['plus', 'minus'].includes(updateNameOf(term) ?? '');
    return (
      isSetOrBag && this.#isUpdate(term) && term.args.some((arg) => this.#isPartOfState(arg, scope))
    );
  }

  /** Whether the term may evaluate to an update. */
  #isUpdate(term: Term): boolean {
    if (updateNameOf(term) !== undefined || keyRemoval(term) !== undefined) return true;
    if (term.kind === 'let') return this.#isUpdate(term.body);
    if (term.kind === 'call')
      return this.#isDefinition(term.operator) && this.#isUpdate(term.operator.body);
    if (term.kind !== 'builtin') return false;
    if (term.name === '$IfThenElse') return term.args.slice(1).some((arm) => this.#isUpdate(arm));
    return term.name === '$Except';
  }

  #isDefinition(operator: Operator): boolean {
    return isCompiledFromDefinition(operator) && !this.#c.analysis.isRecursive(operator);
  }

  #canInline({ operator, args }: Call, scope: Scope): boolean {
    const { calls, analysis } = this.#c;
    return (
      this.#inlineDepth < inlineDepthMax &&
      this.#isDefinition(operator) &&
      !scope.names.has(operator.id) &&
      scope.substitution?.isLocal !== true &&
      analysis.operatorDependencies(operator).free.size === 0 &&
      operator.params.every(({ arity }) => arity === 0) &&
      !calls.primesStateArgument(operator, args, scope)
    );
  }

  #inline({ operator, args }: Call, scope: Scope, compileBody: (inside: Scope) => string): string {
    this.#inlineDepth++;
    try {
      return compileBody(this.#bindByName(operator, args, scope, withoutLocals(scope)));
    } finally {
      this.#inlineDepth--;
    }
  }

  /** Like `Calls.bindParameters`, but an argument that is a part of the state is not read yet. */
  bindParameters(call: Call, scope: Scope, bodyScope: Scope): Scope {
    const { operator, args } = call;
    return this.#canInline(call, scope) && !args.some((each) => this.#c.level(each, scope).mayPrime)
      ? this.#bindByName(operator, args, scope, bodyScope)
      : this.#c.calls.bindParameters(operator, args, scope, bodyScope);
  }

  #bindByName(operator: Operator, args: readonly Term[], scope: Scope, bodyScope: Scope): Scope {
    const c = this.#c;
    const names: [string, ScopeEntry][] = [];
    const evaluated = args.map((body, i): Term => {
      if (!this.#isPartOfState(body, scope) || !c.level(body, scope).readsState) return body;
      const argument = { ...operator, id: `argument ${c.idOf(body)}`, params: [], body };
      const entry: ScopeEntry = { kind: 'operator', operator: argument, scope };
      this.#byName.add(entry);
      names.push([operator.params[i]!.id, entry]);
      return { kind: 'number', value: 0, span: body.span };
    });
    return withNames(c.calls.bindParameters(operator, evaluated, scope, bodyScope), names);
  }

  #compileExcept({ args: [base, ...pairs] }: Builtin, scope: Scope): string {
    const c = this.#c;
    const reads = this.#reads;
    let updated = c.code.toVariable(this.nextValue(base!, scope));
    for (const [path, newValue] of pairs.map(pairOf)) {
      const keys = (path as Builtin).args.map((each) => c.code.toVariable(c.value(each, scope)));
      const at = keys.reduce((from, key) => reads.select(from, 'apply', key)!, reads.read(updated));
      const inside = { ...scope, at };
      const update = this.#updateOf(newValue, inside);
      const [name, operand] =
        update?.base.kind === 'at'
          ? [update.name, update.operand ? c.value(update.operand, inside) : 'false']
          : (['replace', this.nextValue(newValue, inside)] as const);
      updated = c.code.toVariable(
        `memo.update(${updated}, [${keys.join(', ')}], ${operationIndex(name)}, ${operand})`,
      );
    }
    return updated;
  }
}
