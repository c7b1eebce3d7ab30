/**
 * Produces the syntax errors of PartiQL statements, in the wording of AWS's parser.
 *
 * Invariant: Only the first error is reported. Its message depends on whether the preceding tokens
 * form a complete expression.
 */
import type { IToken, TokenType } from 'chevrotain';
import { ValidationError } from '../validationError.ts';
import { testableTypes } from './conditions.ts';
import { isKeyword } from './keywords.ts';
import * as t from './tokens.ts';

const expressionEndTokens: readonly TokenType[] = [
  t.Identifier,
  t.QuotedName,
  t.StringLiteral,
  t.WholeNumber,
  t.NumberLiteral,
  t.Parameter,
  t.Star,
  t.True,
  t.False,
  t.Null,
  t.Missing,
  ...t.closingBrackets,
];
const infixTokens: readonly TokenType[] = [
  t.Comparator,
  t.Equals,
  t.And,
  t.Or,
  t.Plus,
  t.Minus,
  t.In,
];
const operators: readonly TokenType[] = [t.Comparator, t.Equals, t.Plus, t.Minus, t.Star];

/**
 * Chooses the message for a syntax error. `errorIndex` is the position of the first unexpected
 * token, or past the last token if the statement ends too early.
 */
function describeErrorAt(tokens: readonly IToken[], errorIndex: number): string {
  const [first, previous, unexpected] = [0, errorIndex - 1, errorIndex].map(
    (position) => tokens[position]?.tokenType,
  );
  const hasSeen = (...types: readonly TokenType[]): boolean =>
    tokens.slice(0, errorIndex).some(({ tokenType }) => types.includes(tokenType));
  const followsCompleteExpression =
    previous !== undefined && expressionEndTokens.includes(previous);
  if (first === t.Delete && errorIndex === 1) return 'Expected FROM after DELETE';
  if (first === t.Insert && errorIndex === 1) return 'Unexpected keyword';
  if (first === t.Insert && unexpected === undefined) return 'Unexpected term';
  if (
    (first === t.Update || first === t.From) &&
    followsCompleteExpression &&
    !hasSeen(t.Set, t.Remove)
  )
    return 'Expected data manipulation';
  if (first === t.Select && followsCompleteExpression && !hasSeen(t.From))
    return 'Expected FROM after SELECT list';
  if (unexpected === undefined && previous !== undefined && infixTokens.includes(previous))
    return 'Missing right-hand side expression of infix operator';
  if (followsCompleteExpression) return 'Unexpected token after expression';
  if (unexpected !== undefined && t.keywords.includes(unexpected)) return 'Unexpected keyword';
  return unexpected !== undefined && operators.includes(unexpected)
    ? 'Unexpected operator'
    : 'Unexpected term';
}

export const malformedStatement = (reason: string): ValidationError =>
  new ValidationError(`Statement wasn't well formed, can't be processed: ${reason}`);

/** Formats a token's position as LINE:COLUMN:LENGTH. */
export function positionOf(text: string, { image, startOffset }: IToken): string {
  const lines = text.slice(0, startOffset).split('\n');
  return [lines.length, lines.at(-1)!.length + 1, image.length].join(':');
}

const isName = (token: IToken | undefined): boolean =>
  token?.tokenType === t.QuotedName ||
  (token?.tokenType === t.Identifier && !isKeyword(token.image));

const typesUnsupportedByIs =
  /^(?:(?:small|big)?int|integer|dec|decimal|float|real|(?:var)?char|character|symbol|clob|date|time|timestamp|sexp|bag)$/;

function checkTypeName(token: IToken | undefined): void {
  const name = token?.image.toLowerCase() ?? '';
  if (name === 'missing' || testableTypes.has(name)) return;
  if (!typesUnsupportedByIs.test(name)) throw malformedStatement('Expected type name');
  throw new ValidationError(
    `Unsupported data type for IS operator: ${name.toUpperCase()}. Supported data types are ` +
      '[MISSING, NULL, BOOLEAN, BLOB, STRING, NUMERIC, STRUCT, TUPLE, LIST]',
  );
}

/**
 * Validates the attribute and type names that the grammar accepts unchecked. Only the tokens before
 * `end` were parsed, so only those are examined.
 */
export function checkNames(tokens: readonly IToken[], end: number): void {
  for (const [i, { tokenType, image }] of tokens.slice(0, end).entries()) {
    const next = tokens[i + 1];
    if (image === '""') throw new ValidationError('Path component cannot be an empty string');
    if (tokenType === t.Dot && !isName(next))
      throw malformedStatement('Invalid path dot component');
    if (tokenType === t.Is) checkTypeName(next?.tokenType === t.Not ? tokens[i + 2] : next);
  }
}

/**
 * Returns an error message if the unexpected token starts valid PartiQL that DynamoDB does not
 * support.
 */
function describeUnsupportedSyntax(
  text: string,
  tokens: readonly IToken[],
  errorIndex: number,
): string | undefined {
  const [previous, unexpected] = [tokens[errorIndex - 1], tokens[errorIndex]];
  if (previous === undefined || unexpected === undefined) return undefined;
  const word = unexpected.image.toUpperCase();
  const clause = tokens
    .slice(0, errorIndex)
    .findLast(({ tokenType }) => t.keywords.includes(tokenType))?.tokenType;
  const followsTable = (clause === t.From || clause === t.Update) && isName(previous);
  const endsClause = [undefined, t.Where, t.Order, t.Set, t.Remove].includes(
    tokens[errorIndex + 1]?.tokenType,
  );
  if (word === 'LIMIT') return `Unsupported clause: LIMIT at ${positionOf(text, unexpected)}`;
  if (word === 'AS' || (followsTable && isName(unexpected) && endsClause))
    return 'Aliasing is not supported';
  if (followsTable && word === '.' && tokens[errorIndex - 2]?.tokenType === t.Dot)
    return 'A path may contain at most 2 components in the FROM clause';
  if (clause === t.Select && word === '(' && previous.tokenType === t.Identifier)
    return `Unexpected path component at ${positionOf(text, previous)}`;
  return undefined;
}

export function syntaxError(
  text: string,
  tokens: readonly IToken[],
  errorIndex: number,
): ValidationError {
  const unsupportedMessage = describeUnsupportedSyntax(text, tokens, errorIndex);
  return unsupportedMessage === undefined
    ? malformedStatement(describeErrorAt(tokens, errorIndex))
    : new ValidationError(unsupportedMessage);
}
