// Evaluates an action on a state of which only parts are known, and records its footprint: the parts
// of the state that it may read and write. With n = 2, and nothing known of the state,
//
//   \E m \in net : /\ m.to = n /\ m.type = "ping"
//                  /\ net' = net \ {m}
//                  /\ seen' = [seen EXCEPT ![n] = @ + 1]
//
// reads, needs and removes the elements of `net` that agree with [to |-> 2, type |-> "ping"], and
// reads and writes `seen[2]`. This is abstract interpretation, and it never accepts a step.
//
// Invariants, for every state that agrees with the partial one:
// - Each step of the action agrees with one of the branches that are returned.
// - Which steps a branch has, and what they write, depends only on the parts that it reads or writes.
// A construct without a rule of its own reads everything that it mentions, and has an unknown value.

import { cached } from '../../../base/collections/cached.ts';
import type { ActionSteps } from '../actionSteps.ts';
import type { Analysis } from '../compile/analysis.ts';
import { pairOf } from '../compile/builtins.ts';
import { runtimeFunctionOf } from '../compile/standard.ts';
import { UnsupportedError } from '../errors.ts';
import { ifEvaluable } from '../filters.ts';
import { operandsOf, type Binder, type Term } from '../term.ts';
import { spend } from '../value/budget.ts';
import { elements } from '../value/sets.ts';
import { emptyTuple, SetLike, SetValue, string, type Value } from '../value/value.ts';
import { BoundedSet, FootprintBranch, isEditable, Place, Table, type Result } from './branch.ts';
import { bind, isClosedTerm, lookUp, unfold, type Closure, type Names } from './names.ts';
import { operations, setOfCandidates } from './operations.ts';
import {
  entryAt,
  front,
  functionOf,
  isKnown,
  join,
  mayEqual,
  meet,
  putAt,
  unknown,
  type PartialValue,
} from './partialValue.ts';

/** What the evaluator needs from the engine. */
export interface Exact {
  readonly analysis: Analysis;
  /** The index of each variable, by its id. */
  readonly variables: ReadonlyMap<string, number>;
  /** The value of a constant expression, if it has one. */
  constant(term: Term): Value | undefined;
  /** Applies the outermost operator of the term to other operands. */
  apply(term: Term, operands: readonly Value[]): Value | undefined;
}

type Binding = Extract<Term, { kind: 'binding' }>;
type Body = (names: Names, branch: FootprintBranch, chosen: number) => readonly FootprintBranch[];

const branchesMax = 256;
/** An action is evaluated for each element of a set up to this size, and otherwise for an unknown one. */
const choicesMax = 16;
const enumeratedMax = 256;
const workPerActionMax = 200_000;

/** The name of a built-in operator, or of the runtime function of a standard one. */
function operatorName(term: Term): string {
  if (term.kind === 'builtin' || term.kind === 'binding') return term.name;
  return (term.kind === 'call' && runtimeFunctionOf(term.operator)) || '';
}

/** Rewrites CASE as IF. Without a true condition it has no value, for which FALSE stands in. */
function conditionalOf([first, ...others]: readonly Term[], { span }: Term): Term {
  if (first === undefined) return { kind: 'builtin', name: 'FALSE', args: [], span };
  const [condition, value] = pairOf(first);
  // SANY writes OTHER as a string.
  if (condition.kind === 'string') return value;
  const args = [condition, value, conditionalOf(others, first)];
  return { kind: 'builtin', name: '$IfThenElse', args, span };
}

const splitBinders = (binders: readonly Binder[]): Binder[] =>
  binders.flatMap((each) =>
    each.isTuple ? each : each.params.map((p) => ({ ...each, params: [p] })),
  );

/** Listing a set such as `1..1000`, or failing to list `Nat`, costs too much to repeat. */
const lazySetElements = new WeakMap<SetLike, readonly Value[] | undefined>();

function listOf(set: Result, sizeMax: number): readonly Value[] | undefined {
  const value = set instanceof Place ? set.value : set;
  if (!(value instanceof SetLike)) return undefined;
  if (!(value instanceof SetValue) && !lazySetElements.has(value))
    lazySetElements.set(
      value,
      ifEvaluable(() => elements(value)),
    );
  const listed = value instanceof SetValue ? value.items : lazySetElements.get(value);
  return listed !== undefined && listed.length <= sizeMax ? listed : undefined;
}

export class PartialEvaluator {
  /** The number of terms that have been evaluated. */
  work = 0;
  #workMax = 0;
  #isPrimed = false;
  readonly #conditionalOf = cached((term: Term) => conditionalOf(operandsOf(term), term));
  readonly #exact: Exact;

  constructor(exact: Exact) {
    this.#exact = exact;
  }

  /** Throws `UnsupportedError` if the action cannot be analysed. Unknown arguments may be anything. */
  run(
    action: ActionSteps,
    args: readonly PartialValue[],
    state: readonly PartialValue[],
  ): readonly FootprintBranch[] {
    [this.#workMax, this.#isPrimed] = [this.work + workPerActionMax, false];
    const names = action.filters.reduce<Names>(
      (all, { id }, i) => bind(all, id, { result: args[i] ?? unknown }),
      undefined,
    );
    const branches = this.#assume(action.term, true, names, new FootprintBranch(state));
    if (branches.some(({ next }) => next.includes(undefined)))
      throw new UnsupportedError('the footprint of an action that leaves a variable unassigned');
    return branches;
  }

  #unfold(term: Term, names: Names): Closure {
    spend(1);
    if (++this.work > this.#workMax) throw new UnsupportedError('so large a footprint', term.span);
    const closure = unfold(this.#exact.analysis, term, names);
    if (operatorName(closure.term) !== '$Case') return closure;
    return this.#unfold(this.#conditionalOf(closure.term), closure.names);
  }

  /** Returns the ways in which the formula may have this truth value. It may change `branch`. */
  #assume(
    formula: Term,
    holds: boolean,
    outer: Names,
    branch: FootprintBranch,
  ): readonly FootprintBranch[] {
    const { term, names } = this.#unfold(formula, outer);
    const name = operatorName(term);
    const args = operandsOf(term);
    const [first, second, third] = args as [Term, Term, Term];
    const all = (
      parts: readonly (readonly [Term, boolean])[],
      from: FootprintBranch,
    ): readonly FootprintBranch[] =>
      this.#inTurn(parts, from, ([part, value], each) => this.#assume(part, value, names, each));
    const isAction = (): boolean => this.#exact.analysis.dependencies(term).primes;
    switch (name) {
      case '\\lnot':
      case '\\neg':
        return this.#assume(first, !holds, names, branch);
      case '\\land':
      case '\\lor':
      case '=>': {
        const parts = args.map((each, i) => [each, holds !== (name === '=>' && i === 0)] as const);
        if (holds === (name === '\\land') || parts.length === 1) return all(parts, branch);
        if (isAction()) return parts.flatMap((each) => all([each], branch.fork()));
        break;
      }
      case '$IfThenElse':
        return [
          ...all(
            [
              [first, true],
              [second, holds],
            ],
            branch.fork(),
          ),
          ...all(
            [
              [first, false],
              [third, holds],
            ],
            branch,
          ),
        ];
      case '$BoundedExists':
      case '$BoundedForall': {
        const found = this.#assumeQuantifier(term as Binding, holds, names, branch);
        if (found !== undefined) return found;
        break;
      }
      case 'UNCHANGED':
        if (holds) return this.#assumeUnchanged(first, names, branch);
        break;
      case '$Accepts':
        if (!holds) break;
        return this.#assumeEqual(
          this.#evaluate(second, names, branch),
          this.#value(first, names, branch),
          branch,
        );
      default: {
        const found = this.#assumeComparison(name, args, holds, names, branch);
        if (found !== undefined) return found;
      }
    }
    return this.#value(term, names, branch) === !holds ? [] : [branch];
  }

  #inTurn<T>(
    items: readonly T[],
    start: FootprintBranch,
    step: (item: T, branch: FootprintBranch) => readonly FootprintBranch[],
  ) {
    let branches: readonly FootprintBranch[] = [start];
    for (const item of items) {
      branches = branches.flatMap((each) => step(item, each));
      if (branches.length > branchesMax)
        throw new UnsupportedError('so many branches in a footprint');
    }
    return branches;
  }

  #assumeEqual(left: Result, right: Result, branch: FootprintBranch): readonly FootprintBranch[] {
    const [a, b] = [branch.read(left), branch.read(right)];
    if (!mayEqual(a, b)) return [];
    branch.refine(left, b);
    branch.refine(right, a);
    return [branch];
  }

  #assumeMember(element: Result, set: Result, branch: FootprintBranch): readonly FootprintBranch[] {
    const value = branch.read(element);
    if (operations['\\in']!([value, set], branch) === false) return [];
    if (set instanceof Place) branch.readMember(set, value, true);
    return [branch];
  }

  /** Handles assignments, and the guards that tell something. Undefined for any other formula. */
  #assumeComparison(
    name: string,
    args: readonly Term[],
    holds: boolean,
    names: Names,
    branch: FootprintBranch,
  ) {
    const [left, right] = args as [Term, Term];
    const evaluate = (term: Term): Result => this.#evaluate(term, names, branch);
    const target =
      holds && (name === '=' || name === '\\in') ? this.#target(left, names, branch) : -1;
    if (target >= 0) {
      // Whether the set is empty decides whether there is a step, so it is read like a guard.
      const candidates = name === '=' ? [] : branch.candidates(evaluate(right));
      const chosen = candidates.length > 0 ? candidates.reduce(join) : unknown;
      branch.assign(target, () => (name === '=' ? evaluate(right) : chosen));
      return [branch];
    }
    const queue = this.#nonEmptyQueue(name, args, holds, names, branch);
    if (queue !== undefined) {
      branch.readMember(queue, front, true);
      return isKnown(queue.value) && mayEqual(queue.value, emptyTuple) ? [] : [branch];
    }
    if (name === (holds ? '=' : '/='))
      return this.#assumeEqual(evaluate(left), evaluate(right), branch);
    if (name === (holds ? '\\in' : '\\notin'))
      return this.#assumeMember(evaluate(left), evaluate(right), branch);
    if (name !== '\\subseteq' || !holds) return undefined;
    const subset = evaluate(left);
    const members = listOf(subset, enumeratedMax);
    if (members === undefined) return undefined;
    branch.read(subset);
    const set = evaluate(right);
    return this.#inTurn(members, branch, (member, each) => this.#assumeMember(member, set, each));
  }

  /** Recognizes `q # <<>>`, `Len(q) > 0` and their like, which no append can make false. */
  #nonEmptyQueue(
    name: string,
    args: readonly Term[],
    holds: boolean,
    outer: Names,
    branch: FootprintBranch,
  ) {
    const bounds: Record<string, number> = holds ? { '/=': 0, above: 0, atLeast: 1 } : { '=': 0 };
    if (!Object.hasOwn(bounds, name)) return undefined;
    const { term, names } = this.#unfold(args[0]!, outer);
    const bound = this.#unfold(args[1]!, outer).term;
    const isLength = operatorName(term) === 'length';
    const isTest = isLength
      ? bound.kind === 'number' && bound.value === bounds[name]
      : operatorName(bound) === '$Tuple' && operandsOf(bound).length === 0;
    const queue = isTest && this.#evaluate(isLength ? operandsOf(term)[0]! : term, names, branch);
    return isEditable(queue) && queue.writes.length === 0 ? queue : undefined;
  }

  /** The variable that a term such as `x'` would assign, or -1. */
  #target(primed: Term, outer: Names, branch: FootprintBranch): number {
    const { term, names } = this.#unfold(primed, outer);
    if (operatorName(term) !== "'") return -1;
    return this.#unassigned(this.#unfold(operandsOf(term)[0]!, names).term, branch);
  }

  #unassigned(term: Term, { next, isHypothetical }: FootprintBranch): number {
    const index = term.kind === 'variable' ? this.#exact.variables.get(term.id) : undefined;
    return index !== undefined && next[index] === undefined && !isHypothetical ? index : -1;
  }

  #assumeUnchanged(
    operand: Term,
    outer: Names,
    branch: FootprintBranch,
  ): readonly FootprintBranch[] {
    const { term, names } = this.#unfold(operand, outer);
    if (operatorName(term) === '$Tuple')
      return this.#inTurn(operandsOf(term), branch, (part, each) =>
        this.#assumeUnchanged(part, names, each),
      );
    const variable = this.#unassigned(term, branch);
    if (variable < 0)
      return this.#assumeEqual(
        this.#primed(term, names, branch),
        this.#evaluate(term, names, branch),
        branch,
      );
    branch.next[variable] = branch.place(variable);
    return [branch];
  }

  /** Undefined if the quantifier is better evaluated as a value. */
  #assumeQuantifier(term: Binding, holds: boolean, names: Names, branch: FootprintBranch) {
    const body = (inner: Names, each: FootprintBranch): readonly FootprintBranch[] =>
      this.#assume(term.args[0]!, holds, inner, each);
    const isExistential = holds === (term.name === '$BoundedExists');
    const isAction = this.#exact.analysis.dependencies(term).primes;
    const scopes = isExistential && isAction ? undefined : this.#enumerate(term, names, branch);
    if (!isExistential) return scopes && this.#inTurn(scopes, branch, body);
    // A guard that chooses among known values would multiply the branches, and tell nothing.
    if (scopes !== undefined && scopes.length > 1) return undefined;
    return this.#choose(splitBinders(term.binders), names, branch, body);
  }

  /** Evaluates `body` for each way to give the bound names an element of their sets. */
  #choose(
    [binder, ...others]: readonly Binder[],
    names: Names,
    branch: FootprintBranch,
    body: Body,
  ): readonly FootprintBranch[] {
    const { domain, params, isTuple } = binder!;
    const [filter, setTerm] =
      operatorName(domain!) === '$Narrowed' ? operandsOf(domain!) : [undefined, domain];
    const given = filter ? this.#value(filter, names, branch) : unknown;
    const set = this.#evaluate(setTerm!, names, branch);
    const listed = set instanceof BoundedSet ? set.candidates : listOf(set, choicesMax);
    const isListed = listed !== undefined && !isKnown(given);
    if (isListed) branch.read(set);
    const candidates = isListed ? listed.filter((each) => mayEqual(each, given)) : [unknown];
    return candidates.flatMap((candidate) => {
      const own = candidates.length > 1 ? branch.fork() : branch;
      const element = meet(candidate, given);
      const root = own.roots.push(element) - 1;
      const inner = params.reduce(
        (all, { id }, i) =>
          bind(
            all,
            id,
            isTuple ? { result: new Place(root, [i + 1], entryAt(element, i + 1)) } : { root },
          ),
        names,
      );
      const found =
        others.length > 0 ? this.#choose(others, inner, own, body) : body(inner, own, root);
      // Only now have the guards shown which elements matter.
      return isListed
        ? found
        : found.flatMap((each) => this.#assumeMember(each.roots[root]!, set, each));
    });
  }

  /** The scopes for all values of the bound names, if their sets are known and small. */
  #enumerate({ binders }: Binding, names: Names, branch: FootprintBranch): Names[] | undefined {
    let scopes = [names];
    for (const { domain, params, isTuple } of splitBinders(binders)) {
      if (operatorName(domain!) === '$Narrowed') return undefined;
      const set = this.#evaluate(domain!, names, branch);
      const members = listOf(set, enumeratedMax / Math.max(1, scopes.length));
      if (members === undefined) return undefined;
      branch.read(set);
      const bindAll = (scope: Names, member: Value): Names =>
        params.reduce(
          (all, { id }, i) => bind(all, id, { result: isTuple ? entryAt(member, i + 1) : member }),
          scope,
        );
      scopes = scopes.flatMap((scope) => members.map((member) => bindAll(scope, member)));
    }
    return scopes;
  }

  #value(term: Term, names: Names, branch: FootprintBranch): PartialValue {
    return branch.read(this.#evaluate(term, names, branch));
  }

  #primed(term: Term, names: Names, branch: FootprintBranch): Result {
    this.#isPrimed = true;
    const result = this.#evaluate(term, names, branch);
    this.#isPrimed = false;
    return result;
  }

  #variable(id: string, branch: FootprintBranch): Result {
    const index = this.#exact.variables.get(id) ?? -1;
    const result = this.#isPrimed || index < 0 ? branch.next[index] : branch.place(index);
    if (result === undefined)
      throw new UnsupportedError('a footprint that reads an unassigned variable');
    return result;
  }

  #evaluate(expression: Term, outer: Names, branch: FootprintBranch): Result {
    const { term, names } = this.#unfold(expression, outer);
    if (term.kind === 'number') return term.value;
    if (term.kind === 'string') return string(term.value);
    if (term.kind === 'variable') return this.#variable(term.id, branch);
    if (isClosedTerm(this.#exact.analysis, term)) return this.#exact.constant(term) ?? unknown;
    if (term.kind === 'binding') return this.#evaluateBinding(term, names, branch);
    if (term.kind === 'at' || (term.kind === 'parameter' && term.args.length === 0)) {
      const meaning = lookUp(names, term.kind === 'at' ? '@' : term.id);
      if (meaning !== undefined && 'root' in meaning) return branch.place(meaning.root);
      return meaning !== undefined && 'result' in meaning ? meaning.result : unknown;
    }
    return this.#evaluateOperator(term, names, branch);
  }

  #evaluateOperator(term: Term, names: Names, branch: FootprintBranch): Result {
    const name = operatorName(term);
    const args = operandsOf(term);
    const evaluate = (each: Term): Result => this.#evaluate(each, names, branch);
    const value = (each: Term): PartialValue => this.#value(each, names, branch);
    switch (name) {
      case "'":
        return this.#primed(args[0]!, names, branch);
      case '\\land':
      case '\\lor':
        return decide(args, value, name === '\\lor');
      case '=>': {
        const premise = value(args[0]!);
        const conclusion = premise === false || value(args[1]!);
        return premise === true || conclusion === true ? conclusion : unknown;
      }
      case '$IfThenElse': {
        const condition = value(args[0]!);
        if (isKnown(condition)) return evaluate(args[condition === true ? 1 : 2]!);
        return branch.either(evaluate(args[1]!), evaluate(args[2]!));
      }
      case '$RcdConstructor':
        return functionOf(
          args.map(pairOf).map(([key, each]) => [value(key) as Value, value(each)]),
        );
      case '$Except':
        return args
          .slice(1)
          .reduce((base, pair) => this.#except(base, pair, names, branch), evaluate(args[0]!));
      case '$Accepts':
        return mayEqual(value(args[0]!), value(args[1]!)) && unknown;
      default:
    }
    const isOpaque = (each: Term): boolean =>
      each.kind === 'operator' || operatorName(each) === '$Pair';
    if (name === '' || args.some(isOpaque) || /^(UNCHANGED|ENABLED|\$\w+Act|\\cdot)$/.test(name))
      return this.#readAll(term, names, branch);
    const operands = args.map(evaluate);
    const special = Object.hasOwn(operations, name)
      ? operations[name]!(operands, branch)
      : undefined;
    if (special !== undefined) return special;
    const values = operands.map((each) => branch.read(each));
    return (values.every(isKnown) ? this.#exact.apply(term, values) : undefined) ?? unknown;
  }

  #except(base: Result, pair: Term, names: Names, branch: FootprintBranch): Result {
    const [selectors, replacement] = pairOf(pair);
    const keys = operandsOf(selectors).map((each) => this.#value(each, names, branch));
    const old = keys.reduce<Result>((each, key) => branch.entry(each, key), base);
    const result = this.#evaluate(replacement, bind(names, '@', { result: old }), branch);
    if (!isEditable(base)) return putAt(branch.read(base), keys, branch.read(result));
    const target =
      old instanceof Place ? old : new Place(base.root, [...base.path, ...keys], unknown);
    // After an earlier change of this part, an equal path no longer means an equal value.
    const { value, writes } = branch.replace(
      target,
      old instanceof Place ? result : branch.read(result),
    );
    return base.edited(putAt(base.value, keys, value), writes);
  }

  #evaluateBinding(term: Binding, names: Names, branch: FootprintBranch): Result {
    const { name, binders, args } = term;
    const isSingle =
      binders.length === 1 && binders[0]!.params.length === 1 && !binders[0]!.isTuple;
    const isQuantifier = name === '$BoundedExists' || name === '$BoundedForall';
    const takesOneName = ['$SubsetOf', '$BoundedChoose', '$FcnConstructor'].includes(name);
    if (!isQuantifier && name !== '$SetOfAll' && !(takesOneName && isSingle))
      return this.#readAll(term, names, branch);
    const scopes = this.#enumerate(term, names, branch);
    if (scopes === undefined) return this.#evaluateOverUnknownSet(term, names, branch);
    const value = (scope: Names): PartialValue => this.#value(args[0]!, scope, branch);
    if (isQuantifier) return decide(scopes, value, name === '$BoundedExists');
    if (name === '$SetOfAll') return setOfCandidates(scopes.map(value));
    const elementOf = (scope: Names): Value => (scope!.meaning as { result: Value }).result;
    if (name === '$FcnConstructor')
      return new Table(
        scopes.map((each) => [elementOf(each), this.#evaluate(args[0]!, each, branch)]),
      );
    const truths = scopes.map(value);
    const candidates = scopes.filter((_, i) => truths[i] !== false).map(elementOf);
    if (name === '$BoundedChoose') return candidates.length === 1 ? candidates[0]! : unknown;
    return truths.every(isKnown) ? setOfCandidates(candidates) : new BoundedSet(candidates);
  }

  /** Reads only the elements that may be a witness, or a counterexample to `\A`. */
  #evaluateOverUnknownSet(term: Binding, names: Names, branch: FootprintBranch): Result {
    const { name, binders, args } = term;
    if (name === '$FcnConstructor') return this.#readAll(term, names, branch);
    const candidates: PartialValue[] = [];
    const body: Body = (inner, each, chosen) => {
      if (name === '$SetOfAll') {
        candidates.push(this.#value(args[0]!, inner, each));
        return [each];
      }
      const found = this.#assume(args[0]!, name !== '$BoundedForall', inner, each);
      candidates.push(...found.map(({ roots }) => roots[chosen]!));
      return found;
    };
    const { length } = branch.suppose((copy) =>
      this.#choose(splitBinders(binders), names, copy, body),
    );
    if (name === '$SetOfAll' || name === '$SubsetOf') return new BoundedSet(candidates);
    if (name === '$BoundedChoose') return length > 0 ? candidates.reduce(join) : unknown;
    return length > 0 ? unknown : name === '$BoundedForall';
  }

  /** Reads everything that a term mentions. */
  #readAll(term: Term, names: Names, branch: FootprintBranch): PartialValue {
    const { analysis } = this.#exact;
    const { free, primes, primed } = analysis.dependencies(term);
    if (primes || primed.size > 0)
      throw new UnsupportedError('this action in a footprint', term.span);
    for (const id of analysis.reachableDeclarations(term))
      if (this.#exact.variables.has(id)) branch.read(this.#variable(id, branch));
    for (let each = names; each !== undefined; each = each.outer) {
      const { id, meaning } = each;
      if (!free.has(id) || 'root' in meaning) continue;
      if ('result' in meaning) branch.read(meaning.result);
      else this.#readAll(meaning.term, meaning.names, branch);
    }
    return unknown;
  }
}

/** A conjunction or a disjunction, which is `decisive` as soon as one of its parts is. */
function decide<T>(
  parts: readonly T[],
  truthOf: (part: T) => PartialValue,
  decisive: boolean,
): PartialValue {
  let isCertain = true;
  for (const part of parts) {
    const truth = truthOf(part);
    if (truth === decisive) return decisive;
    isCertain &&= truth === !decisive;
  }
  return isCertain ? !decisive : unknown;
}
