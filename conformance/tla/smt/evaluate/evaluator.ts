// Evaluates terms symbolically in one state or in a pair of states.

import type { Term } from '../../engine/entry/terms.ts';
import { toTla } from '../../engine/entry/values.ts';
import type { Span } from '../../spec/syntax.ts';
import { integer, TRUE, type Expr } from '../logic/expr.ts';
import { noteOrigin } from '../logic/origins.ts';
import { isStringSort, type Atoms } from '../symbolic/atoms.ts';
import type { Choices } from '../symbolic/choice.ts';
import { testCases } from '../symbolic/conditional.ts';
import type { Counting } from '../symbolic/counting.ts';
import { asSequence, isSequence } from '../symbolic/functions.ts';
import { asSet } from '../symbolic/sets.ts';
import {
  asSort,
  hasSort,
  isOfKind,
  scalar,
  type Sequence,
  type SetValue,
  type Value,
} from '../symbolic/value.ts';
import { Untranslatable } from '../translation.ts';
import type { Condition, Definedness } from './definedness.ts';
import { builtinOf, operandsOf, type Closure, type NameResolver } from './scope.ts';
import { Sums } from './sums.ts';

/** Returns the value of a variable of the root module. */
export type StateReader = (name: string) => Value;

/** Evaluates one built-in operator, given its unevaluated operands and the whole term. */
export type Rule = (e: Evaluator, operands: readonly Closure[], wholeTerm: Closure) => Value;

/** The context that all evaluators of one translation share. */
export interface Environment {
  readonly names: NameResolver;
  readonly atoms: Atoms;
  readonly choices: Choices;
  readonly counting: Counting;
  readonly definedness: Definedness;
  /** Keyed by the name of a built-in operator, or by `Module!Operator`. */
  readonly rules: ReadonlyMap<string, Rule>;
  /** Returns the symbolic value of a constant that the proof leaves unspecified. */
  readonly openConstant: (name: string) => Value;
}

const maxRecursionDepth = 64;
const recursionDepths = new Map<string, number>();

/**
 * Runs one level of the recursive operator `name`, and throws if the recursion is too deep.
 * Recursion is unrolled, so its termination must be evident without the solver.
 */
export function limitRecursion<T>(name: string, evaluate: () => T): T {
  const depth = recursionDepths.get(name) ?? 0;
  if (depth === maxRecursionDepth)
    throw new Untranslatable(
      `the recursion of ${name} does not end within ${maxRecursionDepth} levels`,
      'recursion is supported over fixed sets and numbers, and as a sum over a finite set',
    );
  recursionDepths.set(name, depth + 1);
  try {
    return evaluate();
  } finally {
    recursionDepths.set(name, depth);
  }
}

/**
 * Runs `evaluate`, and attaches the innermost expression's location to an `Untranslatable` error.
 */
export function withLocation<T>(span: Span, evaluate: () => T): T {
  try {
    return evaluate();
  } catch (error) {
    if (error instanceof Untranslatable) error.span ??= span;
    throw error;
  }
}

const unsupportedNames: Readonly<Record<string, string>> = {
  $UnboundedChoose: 'CHOOSE without a set',
  $UnboundedExists: '\\E without a set',
  $UnboundedForall: '\\A without a set',
};

export class Evaluator {
  readonly definedness: Definedness;
  readonly #cache = new WeakMap<Closure, { result: Value; conditions?: readonly Condition[] }>();
  readonly #sums = new Sums(this);
  #primed: Evaluator | undefined;

  constructor(
    readonly environment: Environment,
    readonly state: StateReader,
    readonly nextState?: StateReader,
  ) {
    this.definedness = environment.definedness;
  }

  get primed(): Evaluator {
    if (this.nextState === undefined)
      throw new Untranslatable('a state predicate must not contain primes');
    return (this.#primed ??= new Evaluator(this.environment, this.nextState));
  }

  value(closure: Closure): Value {
    const value = withLocation(closure.term.span, () => {
      const { term } = closure;
      const definition = this.environment.names.unfold(closure);
      const sum = this.#sums.evaluate(closure, definition);
      if (sum !== undefined) return sum;
      if (definition === undefined) return this.#evaluatePrimitive(closure);
      if (term.kind !== 'call') return this.#evaluateCached(definition);
      return limitRecursion(term.operator.name, () => this.#evaluateCached(definition));
    });
    if (value.kind === 'scalar') noteOrigin(value.expr, closure.term);
    return value;
  }

  /**
   * Returns a closure that has the value for this evaluator alone. It cannot be evaluated under a
   * prime, where the expression that it stands for may have another value.
   */
  local(result: Value, span: Span): Closure {
    const term: Term = { kind: 'parameter', id: 'local', name: 'the parameter', args: [], span };
    const closure = { term, scope: this.environment.names.root };
    this.#cache.set(closure, { result, conditions: [] });
    return closure;
  }

  /** Records that the term has a value only if `formula` holds. `reason` is the error otherwise. */
  require({ term }: Closure, reason: string, formula: () => Expr): void {
    this.definedness.require(formula, reason, term.span);
  }

  /** Records that the term has a value only if `set` is finite. */
  requireFinite(closure: Closure, set: SetValue): void {
    this.require(closure, 'the counted set is not known to be finite', () =>
      this.environment.counting.requiredFinite(set, closure.term.span),
    );
  }

  /** Runs `evaluate`, whose result needs to be defined only where `guard` holds. */
  underGuard<T>(guard: Expr, evaluate: () => T): T {
    return guard === TRUE ? evaluate() : this.definedness.underGuard({ guard }, evaluate);
  }

  boolean(closure: Closure): Expr {
    const value = this.value(closure);
    this.require(closure, 'the value is not a Boolean', () => hasSort(value, 'Bool'));
    return asSort(value, 'Bool');
  }

  integer(closure: Closure): Expr {
    const value = this.value(closure);
    this.require(closure, 'the value is not an integer', () => hasSort(value, 'Int'));
    return asSort(value, 'Int');
  }

  set(closure: Closure): SetValue {
    const value = this.value(closure);
    this.require(closure, 'the value is not a set', () =>
      isOfKind(value, ({ kind }) => kind === 'set'),
    );
    return asSet(value);
  }

  sequence(closure: Closure): Sequence {
    const value = this.value(closure);
    if (value.kind === 'scalar' && isStringSort(value.expr.sort))
      throw new Untranslatable('sequence operators on strings are unsupported');
    this.require(closure, 'the value is not a sequence', () =>
      testCases(value, (each) => (each.kind === 'sequence' ? TRUE : isSequence(each))),
    );
    return asSequence(value);
  }

  /**
   * Evaluates a definition once. The conditions under which it has a value are recorded again at
   * each use, because each use has different guards.
   */
  #evaluateCached(closure: Closure): Value {
    const { definedness } = this;
    let entry = this.#cache.get(closure);
    if (definedness.isCollecting && entry?.conditions === undefined)
      entry = definedness.collect(() => this.value(closure));
    entry ??= { result: this.value(closure) };
    this.#cache.set(closure, entry);
    definedness.add(entry.conditions ?? []);
    return entry.result;
  }

  #evaluatePrimitive(closure: Closure): Value {
    const { term, scope } = closure;
    const { atoms, names, openConstant } = this.environment;
    if (term.kind === 'number') return scalar(integer(term.value));
    if (term.kind === 'string') return atoms.string(term.value);
    if (term.kind === 'builtin' || term.kind === 'binding')
      return this.#applyRule(builtinOf(closure)!, closure);
    const { id, name } =
      term.kind === 'call' ? term.operator : 'id' in term ? term : { id: '@', name: '@' };
    const bound = scope.names.get(id);
    if (bound !== undefined && 'kind' in bound && term.kind !== 'operator') return bound;
    const configuredValue = names.declared.values.get(id);
    if (configuredValue !== undefined) return atoms.constant(toTla(configuredValue));
    if (term.kind === 'constant' && term.args.length === 0) return openConstant(name);
    if (names.declared.variables.has(id)) return this.state(name);
    if (term.kind !== 'call') throw new Untranslatable(`${name} has no value here`);
    return this.#applyRule(`${term.operator.module}!${name.split('!').at(-1)}`, closure);
  }

  #applyRule(name: string, closure: Closure): Value {
    const rule = this.environment.rules.get(name);
    if (rule === undefined)
      throw new Untranslatable(`${unsupportedNames[name] ?? name.replace('$', '')} is unsupported`);
    return rule(this, operandsOf(closure), closure);
  }
}
