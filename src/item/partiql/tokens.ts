/**
 * The lexer for PartiQL statements. It never fails, because every character belongs to some token.
 */
import { createToken, Lexer } from 'chevrotain';
import type { IToken, TokenType } from 'chevrotain';

export const Identifier = createToken({ name: 'Identifier', pattern: /[A-Za-z_$][A-Za-z0-9_$]*/ });
/** An attribute with one of these names must be quoted. */
export const keywords: TokenType[] = [];
const keyword = (name: string): TokenType => {
  const token = createToken({ name, pattern: new RegExp(name, 'i'), longer_alt: Identifier });
  keywords.push(token);
  return token;
};
const symbol = (name: string, text: string): TokenType => createToken({ name, pattern: text });

export const Select = keyword('SELECT');
export const From = keyword('FROM');
export const Where = keyword('WHERE');
export const Order = keyword('ORDER');
export const By = keyword('BY');
export const Asc = keyword('ASC');
export const Desc = keyword('DESC');
export const Insert = keyword('INSERT');
export const Into = keyword('INTO');
export const Values = keyword('VALUES');
export const ValueKeyword = keyword('VALUE');
export const Update = keyword('UPDATE');
export const Set = keyword('SET');
export const Remove = keyword('REMOVE');
export const Delete = keyword('DELETE');
export const Returning = keyword('RETURNING');
export const All = keyword('ALL');
export const Modified = keyword('MODIFIED');
export const Old = keyword('OLD');
export const New = keyword('NEW');
export const And = keyword('AND');
export const Or = keyword('OR');
export const Not = keyword('NOT');
export const Between = keyword('BETWEEN');
export const In = keyword('IN');
export const Is = keyword('IS');
export const Missing = keyword('MISSING');
export const Null = keyword('NULL');
export const True = keyword('TRUE');
export const False = keyword('FALSE');

export const QuotedName = createToken({ name: 'Quoted', pattern: /"(?:[^"]|"")*"/ });
export const StringLiteral = createToken({ name: 'Text', pattern: /'(?:[^']|'')*'/ });
export const NumberLiteral = createToken({
  name: 'NumberText',
  pattern: /(?:[0-9]+(?:\.[0-9]*)?|\.[0-9]+)(?:[eE][+-]?[0-9]+)?/,
});
/** A non-negative integer, which can also serve as a list index. */
export const WholeNumber = createToken({
  name: 'Whole',
  pattern: /[0-9]+(?![0-9.eE])/,
  categories: [NumberLiteral],
});
export const Parameter = symbol('Parameter', '?');
export const OpenSet = symbol('OpenSet', '<<');
export const CloseSet = symbol('CloseSet', '>>');
export const Comparator = createToken({ name: 'Comparator', pattern: /<>|!=|<=|>=|<|>/ });
export const Equals = symbol('Equals', '=');
export const Plus = symbol('Plus', '+');
export const Minus = symbol('Minus', '-');
export const Star = symbol('Star', '*');
export const Open = symbol('Open', '(');
export const Close = symbol('Close', ')');
export const OpenList = symbol('OpenList', '[');
export const CloseList = symbol('CloseList', ']');
export const OpenMap = symbol('OpenMap', '{');
export const CloseMap = symbol('CloseMap', '}');
export const Colon = symbol('Colon', ':');
export const Comma = symbol('Comma', ',');
export const Dot = symbol('Dot', '.');
const Space = createToken({ name: 'Space', pattern: /\s+/, group: Lexer.SKIPPED });
const Comment = createToken({
  name: 'Comment',
  pattern: /--.*|\/\*[\s\S]*?\*\//,
  group: Lexer.SKIPPED,
});
/** Matches any other character. No rule accepts it, so the parser reports a syntax error there. */
const Other = createToken({ name: 'Other', pattern: /[^\s]/ });

export const openingBrackets = [Open, OpenList, OpenMap, OpenSet];
export const closingBrackets = [Close, CloseList, CloseMap, CloseSet];
const symbols = [Parameter, OpenSet, CloseSet, Comparator, Equals, Plus, Minus, Star, Colon, Comma];
export const tokens = [
  Space,
  Comment,
  ...keywords,
  Identifier,
  QuotedName,
  StringLiteral,
  WholeNumber,
  NumberLiteral,
  ...symbols,
  Dot,
  Open,
  Close,
  OpenList,
  CloseList,
  OpenMap,
  CloseMap,
  Other,
];

let lexer: Lexer | undefined;

export function tokenize(text: string): IToken[] {
  lexer ??= new Lexer(tokens, { positionTracking: 'onlyOffset' });
  return lexer.tokenize(text).tokens;
}
