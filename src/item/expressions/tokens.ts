/** The lexer for expressions. It never fails, because every character belongs to some token. */
import { createToken, Lexer } from 'chevrotain';
import type { IToken, TokenType } from 'chevrotain';

export const Identifier = createToken({ name: 'Identifier', pattern: /[A-Za-z][A-Za-z0-9_]*/ });
const keyword = (name: string): TokenType =>
  createToken({ name, pattern: new RegExp(name, 'i'), longer_alt: Identifier });
const sign = (name: string, text: string): TokenType => createToken({ name, pattern: text });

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
export const Equals = sign('Equals', '=');
export const Plus = sign('Plus', '+');
export const Minus = sign('Minus', '-');
export const Open = sign('Open', '(');
export const Close = sign('Close', ')');
export const OpenIndex = sign('OpenIndex', '[');
export const CloseIndex = sign('CloseIndex', ']');
export const Comma = sign('Comma', ',');
export const Dot = sign('Dot', '.');
const Space = createToken({ name: 'Space', pattern: /\s+/, group: Lexer.SKIPPED });
/** Matches any other character. No rule accepts it, so the parser reports a syntax error there. */
const Other = createToken({ name: 'Other', pattern: /[^\s]/ });

/** The operators that can appear between two operands of a condition. */
export const comparing: readonly TokenType[] = [Comparator, Equals, Between, In];

const keywords = [And, Or, Not, Between, In, Set, Remove, Add, Delete];
const signs = [Comparator, Equals, Plus, Minus, Open, Close, OpenIndex, CloseIndex, Comma, Dot];
export const tokens = [Space, ...keywords, Identifier, Name, Value, Index, ...signs, Other];

let lexer: Lexer | undefined;

export function tokensOf(text: string): IToken[] {
  lexer ??= new Lexer(tokens, { positionTracking: 'onlyOffset' });
  return lexer.tokenize(text).tokens;
}
