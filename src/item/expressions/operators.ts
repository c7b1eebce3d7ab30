/** Enforces the limit on the number of operators and functions in an expression. */
import type { IToken } from 'chevrotain';
import { ValidationError } from '../validationError.ts';
import * as t from './tokens.ts';

const operatorsMax = 300;
/**
 * Bounds the parser's recursion. Every level of parentheses but the innermost must contain an
 * operator, or it is rejected as redundant, so no valid expression is nested deeper.
 */
export const bracketDepthMax = operatorsMax + 1;
const operatorTokens = [
  t.Comparator,
  t.Equals,
  t.And,
  t.Or,
  t.Not,
  t.Between,
  t.In,
  t.Plus,
  t.Minus,
];

/** In an update expression, `=` is an assignment and does not count as an operator. */
export function checkOperators(tokens: readonly IToken[], isUpdate: boolean): void {
  let count = 0;
  for (const [i, { tokenType }] of tokens.entries()) {
    const isCall = tokenType === t.Identifier && tokens[i + 1]?.tokenType === t.Open;
    if (isCall || (operatorTokens.includes(tokenType) && !(isUpdate && tokenType === t.Equals)))
      count += 1;
    // The AND of a BETWEEN does not count separately.
    if (tokenType === t.Between) count -= 1;
    checkOperatorCount(count);
  }
}

export function checkOperatorCount(count: number): void {
  if (count > operatorsMax)
    throw new ValidationError(
      `The expression contains too many operators; operator count: ${count}`,
    );
}
