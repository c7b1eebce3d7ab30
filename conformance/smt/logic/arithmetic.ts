// Integer operators that fold constants. Integers are unbounded, unlike TLC's.

import { ite, not } from './connectives.ts';
import {
  integer,
  integerOf,
  node,
  tooLarge,
  TRUE,
  truth,
  type Expr,
  type Interval,
} from './expr.ts';

const maxLiteral = 2n ** 4096n;

function fold(op: string, a: Expr, b: Expr, compute: (a: bigint, b: bigint) => bigint): Expr {
  const [x, y] = [integerOf(a), integerOf(b)];
  if (x === undefined || y === undefined) return node(op, 'Int', [a, b]);
  const result = compute(x, y);
  if (result > maxLiteral || result < -maxLiteral) throw tooLarge();
  return integer(result);
}

export function plus(a: Expr, b: Expr): Expr {
  if (a.literal === 0n) return b;
  return b.literal === 0n ? a : fold('+', a, b, (x, y) => x + y);
}

export const minus = (a: Expr, b: Expr): Expr =>
  b.literal === 0n ? a : fold('-', a, b, (x, y) => x - y);

export function times(a: Expr, b: Expr): Expr {
  if (a.literal === 0n || b.literal === 1n) return a;
  if (b.literal === 0n || a.literal === 1n) return b;
  if (a.literal !== undefined || b.literal !== undefined) return fold('*', a, b, (x, y) => x * y);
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
  b.literal === 0n ? b : fold('div', a, b, (x, y) => (x - euclideanRemainder(x, y)) / y);

export const remainder = (a: Expr, b: Expr): Expr =>
  b.literal === 0n ? b : fold('mod', a, b, euclideanRemainder);

export function atMost(a: Expr, b: Expr): Expr {
  const [x, y] = [integerOf(a), integerOf(b)];
  if (x !== undefined && y !== undefined) return truth(x <= y);
  return a === b ? TRUE : node('<=', 'Bool', [a, b]);
}

export const below = (a: Expr, b: Expr): Expr => not(atMost(b, a));

const knownBounds = new WeakMap<Expr, Interval | undefined>();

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
