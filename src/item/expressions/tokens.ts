/** The lexer for expressions. It never fails, because every character belongs to some token. */
import { createToken, Lexer } from 'chevrotain';
import type { IToken, TokenType } from 'chevrotain';

export const Identifier = createToken({ name: 'Identifier', pattern: /[A-Za-z][A-Za-z0-9_]*/ });
const keyword = (name: string): TokenType =>
  createToken({ name, pattern: new RegExp(name, 'i'), longer_alt: Identifier });
const symbol = (name: string, text: string): TokenType => createToken({ name, pattern: text });

export const And = keyword('AND');
export const Or = keyword('OR');
export const Not = keyword('NOT');
export const Between = keyword('BETWEEN');
export const In = keyword('IN');
export const Set = keyword('SET');
export const Remove = keyword('REMOVE');
export const Add = keyword('ADD');
export const Delete = keyword('DELETE');
export const Name = createToken({ name: 'Name', pattern: /#[A-Za-z0-9_]+/ });
export const Value = createToken({ name: 'Value', pattern: /:[A-Za-z0-9_]+/ });
export const Index = createToken({ name: 'Index', pattern: /0|[1-9][0-9]*/ });
export const Comparator = createToken({ name: 'Comparator', pattern: /<>|<=|>=|<|>/ });
export const Equals = symbol('Equals', '=');
export const Plus = symbol('Plus', '+');
export const Minus = symbol('Minus', '-');
export const Open = symbol('Open', '(');
export const Close = symbol('Close', ')');
export const OpenIndex = symbol('OpenIndex', '[');
export const CloseIndex = symbol('CloseIndex', ']');
export const Comma = symbol('Comma', ',');
export const Dot = symbol('Dot', '.');
const Space = createToken({ name: 'Space', pattern: /\s+/, group: Lexer.SKIPPED });
/** Matches any other character. No rule accepts it, so the parser reports a syntax error there. */
const Other = createToken({ name: 'Other', pattern: /[^\s]/ });

/** The operators that can appear between two operands of a condition. */
export const comparisonTokens: readonly TokenType[] = [Comparator, Equals, Between, In];

const keywords = [And, Or, Not, Between, In, Set, Remove, Add, Delete];
const symbols = [Comparator, Equals, Plus, Minus, Open, Close, OpenIndex, CloseIndex, Comma, Dot];
export const tokens = [Space, ...keywords, Identifier, Name, Value, Index, ...symbols, Other];

let lexer: Lexer | undefined;

export function tokenize(text: string): IToken[] {
  lexer ??= new Lexer(tokens, { positionTracking: 'onlyOffset' });
  return lexer.tokenize(text).tokens;
}
