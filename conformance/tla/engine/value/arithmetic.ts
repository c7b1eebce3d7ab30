// Integer arithmetic for compiled specs. As in TLC, integers have 32 bits, and overflow is an
// error.

import { NotComputable, EvaluationError } from '../errors.ts';
import { show, type Value } from './value.ts';

function checkInt32(result: number): number {
  // Adding 0 turns -0 into 0.
  return result === (result | 0) ? result + 0 : throwOverflow(result);
}

function throwOverflow(result: number): never {
  throw new NotComputable(`${result}, which has more than 32 bits`, {
    problem: { kind: 'overflow' },
  });
}

function throwNotIntegers(...values: readonly Value[]): never {
  throw new EvaluationError(`${values.map(show).join(' and ')} where integers should be`);
}

export const plus = (a: Value, b: Value): number =>
  typeof a === 'number' && typeof b === 'number' ? checkInt32(a + b) : throwNotIntegers(a, b);
export const minus = (a: Value, b: Value): number =>
  typeof a === 'number' && typeof b === 'number' ? checkInt32(a - b) : throwNotIntegers(a, b);
export const times = (a: Value, b: Value): number =>
  typeof a === 'number' && typeof b === 'number' ? checkInt32(a * b) : throwNotIntegers(a, b);
export const negative = (a: Value): number =>
  typeof a === 'number' ? checkInt32(-a) : throwNotIntegers(a);

export function power(a: Value, b: Value): number {
  if (typeof a !== 'number' || typeof b !== 'number') return throwNotIntegers(a, b);
  if (b < 0 || (a === 0 && b === 0)) throw new EvaluationError(`${a}^${b}`);
  return checkInt32(a ** b);
}

export function divided(a: Value, b: Value): number {
  if (typeof a !== 'number' || typeof b !== 'number') return throwNotIntegers(a, b);
  if (b === 0) throw new EvaluationError(`${a} \\div 0`);
  return checkInt32(Math.floor(a / b));
}

export function remainder(a: Value, b: Value): number {
  if (typeof a !== 'number' || typeof b !== 'number') return throwNotIntegers(a, b);
  if (b <= 0) throw new EvaluationError(`${a} % ${b}`);
  return checkInt32(((a % b) + b) % b);
}

export const below = (a: Value, b: Value): boolean =>
  typeof a === 'number' && typeof b === 'number' ? a < b : throwNotIntegers(a, b);
export const above = (a: Value, b: Value): boolean =>
  typeof a === 'number' && typeof b === 'number' ? a > b : throwNotIntegers(a, b);
export const atMost = (a: Value, b: Value): boolean =>
  typeof a === 'number' && typeof b === 'number' ? a <= b : throwNotIntegers(a, b);
export const atLeast = (a: Value, b: Value): boolean =>
  typeof a === 'number' && typeof b === 'number' ? a >= b : throwNotIntegers(a, b);
