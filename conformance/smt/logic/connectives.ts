// Boolean operators that fold constants.

import { countStep, FALSE, node, TRUE, truth, type Expr } from './expr.ts';

/** A function is called only if the operands before it leave the result open. */
export type Operand = Expr | (() => Expr);

export function not(a: Expr): Expr {
  if (a.literal !== undefined) return truth(a === FALSE);
  return a.op === 'not' ? a.args[0]! : node('not', 'Bool', [a]);
}

function junction(op: 'and' | 'or', operands: readonly Operand[]): Expr {
  const [unit, zero] = op === 'and' ? [TRUE, FALSE] : [FALSE, TRUE];
  const kept = new Set<Expr>();
  for (const operand of operands) {
    const value = typeof operand === 'function' ? operand() : operand;
    if (value === zero) return zero;
    for (const each of value.op === op ? value.args : [value]) {
      countStep();
      if (each !== unit) kept.add(each);
    }
  }
  const args = [...kept];
  if (args.some((each) => each.op === 'not' && kept.has(each.args[0]!))) return zero;
  return args.length < 2 ? (args[0] ?? unit) : node(op, 'Bool', args);
}

export const allOf = (operands: readonly Operand[]): Expr => junction('and', operands);
export const anyOf = (operands: readonly Operand[]): Expr => junction('or', operands);
export const and = (...operands: readonly Operand[]): Expr => allOf(operands);
export const or = (...operands: readonly Operand[]): Expr => anyOf(operands);

export const conjunctsOf = (a: Expr): readonly Expr[] => (a.op === 'and' ? a.args : [a]);

export function implies(premise: Expr, conclusion: Operand): Expr {
  return or(not(premise), () => {
    const known = new Set(conjunctsOf(premise));
    return allOf(conjunctsOf(and(conclusion)).filter((each) => !known.has(each)));
  });
}

export function ite(condition: Expr, a: Expr, b: Expr): Expr {
  if (condition === TRUE || a === b) return a;
  if (condition === FALSE) return b;
  if (a === TRUE) return or(condition, b);
  if (a === FALSE) return and(not(condition), b);
  if (b === TRUE) return or(not(condition), a);
  if (b === FALSE) return and(condition, a);
  return node('ite', a.sort, [condition, a, b]);
}

export function eq(a: Expr, b: Expr): Expr {
  if (a === b) return TRUE;
  if (a.sort !== b.sort) return FALSE;
  if (a.literal !== undefined)
    return b.literal === undefined ? eq(b, a) : truth(a.literal === b.literal);
  if (b === TRUE) return a;
  if (b === FALSE) return not(a);
  return node('=', 'Bool', [a, b]);
}
