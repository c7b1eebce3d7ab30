// The tokens that SANY reads in a module.

import { createTokenizer } from '../../modules/tokenizer.ts';
import { predefinedStable } from './predefined.ts';

const punctuation = ['==', '|->', '->', '<-', '<<', '>>', '>>_', ']_', '::'];
const symbols = [...predefinedStable, ...punctuation]
  .filter((text) => !/^\\?\w+$/.test(text))
  .sort((a, b) => b.length - a.length)
  .map((text) => text.replace(/[^\w]/g, '\\$&'));

const lexemes = [
  String.raw`-{4,} *MODULE|-{4,}|={4,}`,
  // The label of a proof step.
  String.raw`<(?:\d+|[+*])>\w*\.*`,
  String.raw`[WS]F_|\w+`,
  // `S\T` is a set difference, so only known backslash operators are read as one token.
  ...[...predefinedStable, '\\A', '\\E', '\\AA', '\\EE', '\\forall', '\\exists']
    .filter((text) => /^\\\w/.test(text) && text !== '\\o')
    .sort((a, b) => b.length - a.length)
    .map((text) => `\\${text}`),
  String.raw`\\[bB][01]+|\\[oO][0-7]+|\\[hH][\da-fA-F]+|\\o`,
  ...symbols,
  String.raw`\S`,
];
const tokenize = createTokenizer(new RegExp(lexemes.join('|')));

export const isModuleStart = (token: string): boolean => /^-+ *MODULE$/.test(token);

/** Omits comments, and the text before and after the module. */
export function moduleTokens(text: string): readonly string[] {
  const start = text.search(/---- *MODULE/);
  if (start < 0) return [];
  const tokens: string[] = [];
  let depth = 0;
  for (const { kind, text: token } of tokenize(text, start)) {
    if (kind !== 'comment') tokens.push(token);
    if (isModuleStart(token)) depth += 1;
    else if (token.startsWith('====') && --depth === 0) break;
  }
  return tokens;
}
