// Collects the conditions under which an expression has a value, such as `b > 0` for `a \div b`. As
// in TLC, an operand needs a value only if the operands to its left do not decide the result.

import type { Span } from '../../spec/syntax.ts';
import { allOf, implies } from '../logic/operators.ts';
import { TRUE, type Expr } from '../logic/expr.ts';
import { simplifyAssuming, forall } from '../logic/rewrite.ts';

export interface Condition {
  readonly formula: Expr;
  /** The error to report if the formula is false. */
  readonly reason: string;
  readonly span: Span;
}

export interface ResultWithConditions<T> {
  readonly result: T;
  readonly conditions: readonly Condition[];
}

/** The situation in which an expression is evaluated: for all `variables` that satisfy `guard`. */
export interface Context {
  readonly guard: Expr;
  readonly variables?: readonly Expr[];
}

/** Merges the conditions that have the same source location and reason. */
function combine(conditions: readonly Condition[]): readonly Condition[] {
  if (conditions.length < 2) return conditions;
  const groups = Map.groupBy(conditions, ({ span, reason }) => {
    const { module, line, column, endColumn } = span;
    return `${module} ${line} ${column} ${endColumn} ${reason}`;
  });
  return [...groups.values()].map((group) => ({
    ...group[0]!,
    formula: allOf(group.map(({ formula }) => formula)),
  }));
}

export class Definedness {
  #conditions: Condition[] | undefined;

  get isCollecting(): boolean {
    return this.#conditions !== undefined;
  }

  require(formula: () => Expr, reason: string, span: Span): void {
    if (this.isCollecting) this.add([{ formula: formula(), reason, span }]);
  }

  add(conditions: readonly Condition[]): void {
    this.#conditions?.push(...conditions.filter(({ formula }) => formula !== TRUE));
  }

  collect<T>(evaluate: () => T): ResultWithConditions<T> {
    const conditions: Condition[] = [];
    const result = this.#collectInto(conditions, evaluate);
    return { result, conditions: combine(conditions) };
  }

  /**
   * Runs `evaluate` without collecting conditions. This is for an expression that is checked
   * elsewhere, such as a function's body at each application.
   */
  withoutCollecting<T>(evaluate: () => T): T {
    return this.#collectInto(undefined, evaluate);
  }

  /**
   * Runs `evaluate`, whose conditions need to hold only for the `variables` that satisfy `guard`.
   */
  underGuard<T>({ guard, variables = [] }: Context, evaluate: () => T): T {
    if (!this.isCollecting) return evaluate();
    const { result, conditions } = this.collect(evaluate);
    const guarded = (formula: Expr): Expr =>
      forall(variables, implies(guard, simplifyAssuming(guard, formula)));
    this.add(conditions.map((each) => ({ ...each, formula: guarded(each.formula) })));
    return result;
  }

  #collectInto<T>(conditions: Condition[] | undefined, evaluate: () => T): T {
    const outer = this.#conditions;
    this.#conditions = conditions;
    try {
      return evaluate();
    } finally {
      this.#conditions = outer;
    }
  }
}
