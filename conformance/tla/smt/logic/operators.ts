// Boolean and integer operators that fold constants. Integers are unbounded, unlike TLC's.

import {
  countStep,
  FALSE,
  integer,
  integerOf,
  node,
  tooLargeError,
  TRUE,
  booleanLiteral,
  type Expr,
  type Interval,
} from './expr.ts';

/**
 * A function operand is lazy: it is called only if the earlier operands do not decide the result.
 */
export type Operand = Expr | (() => Expr);

export function not(a: Expr): Expr {
  if (a.literal !== undefined) return booleanLiteral(a === FALSE);
  return a.op === 'not' ? a.args[0]! : node('not', 'Bool', [a]);
}

function junction(op: 'and' | 'or', operands: readonly Operand[]): Expr {
  const [identity, absorbingElement] = op === 'and' ? [TRUE, FALSE] : [FALSE, TRUE];
  const distinct = new Set<Expr>();
  for (const operand of operands) {
    const value = typeof operand === 'function' ? operand() : operand;
    if (value === absorbingElement) return absorbingElement;
    for (const each of value.op === op ? value.args : [value]) {
      countStep();
      if (each !== identity) distinct.add(each);
    }
  }
  const args = [...distinct];
  if (args.some((each) => each.op === 'not' && distinct.has(each.args[0]!)))
    return absorbingElement;
  return args.length < 2 ? (args[0] ?? identity) : node(op, 'Bool', args);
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
    return b.literal === undefined ? eq(b, a) : booleanLiteral(a.literal === b.literal);
  if (b === TRUE) return a;
  if (b === FALSE) return not(a);
  return node('=', 'Bool', [a, b]);
}

const maxLiteral = 2n ** 4096n;

function foldConstants(
  op: string,
  a: Expr,
  b: Expr,
  compute: (a: bigint, b: bigint) => bigint,
): Expr {
  const [x, y] = [integerOf(a), integerOf(b)];
  if (x === undefined || y === undefined) return node(op, 'Int', [a, b]);
  const result = compute(x, y);
  if (result > maxLiteral || result < -maxLiteral) throw tooLargeError();
  return integer(result);
}

export function plus(a: Expr, b: Expr): Expr {
  if (a.literal === 0n) return b;
  return b.literal === 0n ? a : foldConstants('+', a, b, (x, y) => x + y);
}

export const minus = (a: Expr, b: Expr): Expr =>
  b.literal === 0n ? a : foldConstants('-', a, b, (x, y) => x - y);

export function times(a: Expr, b: Expr): Expr {
  if (a.literal === 0n || b.literal === 1n) return a;
  if (b.literal === 0n || a.literal === 1n) return b;
  if (a.literal !== undefined || b.literal !== undefined)
    return foldConstants('*', a, b, (x, y) => x * y);
  return (
    distribute(a, (each) => times(each, b)) ??
    distribute(b, (each) => times(a, each)) ??
    node('*', 'Int', [a, b])
  );
}

/** Solvers treat a nonlinear product mostly as opaque, so `(n - 1) * c` must expose `n * c`. */
function distribute(
  { op, args: [a, b, c] }: Expr,
  multiply: (term: Expr) => Expr,
): Expr | undefined {
  if (op === '+') return plus(multiply(a!), multiply(b!));
  if (op === '-') return minus(multiply(a!), multiply(b!));
  return op === 'ite' ? ite(a!, multiply(b!), multiply(c!)) : undefined;
}

function euclideanRemainder(x: bigint, y: bigint): bigint {
  const remainder = x % y;
  return remainder < 0n ? remainder + (y < 0n ? -y : y) : remainder;
}

/** SMT-LIB's `div` and `mod` agree with TLA+ for positive divisors. */
export const quotient = (a: Expr, b: Expr): Expr =>
  b.literal === 0n ? b : foldConstants('div', a, b, (x, y) => (x - euclideanRemainder(x, y)) / y);

export const remainder = (a: Expr, b: Expr): Expr =>
  b.literal === 0n ? b : foldConstants('mod', a, b, euclideanRemainder);

export function atMost(a: Expr, b: Expr): Expr {
  const [x, y] = [integerOf(a), integerOf(b)];
  if (x !== undefined && y !== undefined) return booleanLiteral(x <= y);
  return a === b ? TRUE : node('<=', 'Bool', [a, b]);
}

export const lessThan = (a: Expr, b: Expr): Expr => not(atMost(b, a));

const knownBounds = new WeakMap<Expr, Interval | undefined>();

/** The range of an integer expression, if its literals and symbols determine one. */
export function boundsOf(expr: Expr): Interval | undefined {
  if (!knownBounds.has(expr)) knownBounds.set(expr, computeBounds(expr));
  return knownBounds.get(expr);
}

function computeBounds({ op, args, literal, symbol }: Expr): Interval | undefined {
  if (typeof literal === 'bigint') return { min: literal, max: literal };
  if (!['+', '-', 'ite'].includes(op)) return symbol?.bounds;
  const [a, b] = args.slice(-2).map(boundsOf);
  if (a === undefined || b === undefined) return undefined;
  if (op === '+') return { min: a.min + b.min, max: a.max + b.max };
  if (op === '-') return { min: a.min - b.max, max: a.max - b.min };
  return { min: a.min < b.min ? a.min : b.min, max: a.max > b.max ? a.max : b.max };
}
