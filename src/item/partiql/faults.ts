/**
 * What is wrong with a statement that is not well-formed, in the words of AWS's parser. What must hold: the
 * first fault is told, and by what stands before it: an expression that is complete, or one that is not.
 */
import type { IToken, TokenType } from 'chevrotain';
import * as t from './tokens.ts';

export const ending: readonly TokenType[] = [
  t.Identifier,
  t.Quoted,
  t.Text,
  t.Whole,
  t.NumberText,
  t.Parameter,
  t.Star,
  t.True,
  t.False,
  t.Null,
  t.Missing,
  ...t.closing,
];
const joining: readonly TokenType[] = [t.Comparator, t.Equals, t.And, t.Or, t.Plus, t.Minus, t.In];
const operators: readonly TokenType[] = [t.Comparator, t.Equals, t.Plus, t.Minus, t.Star];

/** `at`: of the first token that nothing allows; beyond the last one where the statement ends too early. */
export function faultAt(tokens: readonly IToken[], at: number): string {
  const [first, before, wrong] = [0, at - 1, at].map((place) => tokens[place]?.tokenType);
  const isThere = (...types: readonly TokenType[]): boolean =>
    tokens.slice(0, at).some(({ tokenType }) => types.includes(tokenType));
  const isComplete = before !== undefined && ending.includes(before);
  if (first === t.Delete && at === 1) return 'Expected FROM after DELETE';
  if (first === t.Insert && at === 1) return 'Unexpected keyword';
  if (first === t.Insert && wrong === undefined) return 'Unexpected term';
  if (first === t.Update && isComplete && !isThere(t.Set, t.Remove))
    return 'Expected data manipulation';
  if (first === t.Select && isComplete && !isThere(t.From))
    return 'Expected FROM after SELECT list';
  if (wrong === undefined && before !== undefined && joining.includes(before))
    return 'Missing right-hand side expression of infix operator';
  if (isComplete) return 'Unexpected token after expression';
  if (wrong !== undefined && t.keywords.includes(wrong)) return 'Unexpected keyword';
  return wrong !== undefined && operators.includes(wrong)
    ? 'Unexpected operator'
    : 'Unexpected term';
}
