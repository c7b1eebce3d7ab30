// Splits a TLA+ module into the tokens that SANY reads. Text that SANY would reject yields some
// tokens too: reporting syntax errors is left to SANY.

import { commentEnd } from '../../modules/specText.ts';
import { predefinedStable } from './predefined.ts';

const punctuation = ['==', '|->', '->', '<-', '<<', '>>', '>>_', ']_', '::'];
const symbols = [...predefinedStable, ...punctuation]
  .filter((text) => !/^\\?\w+$/.test(text))
  .sort((a, b) => b.length - a.length)
  .map((text) => text.replace(/[^\w]/g, '\\$&'));

const tokenPattern = [
  String.raw`"(?:[^"\\\n]|\\.)*"`,
  String.raw`\\\*[^\r\n]*|\(\*`,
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
].join('|');

export const isModuleStart = (token: string): boolean => /^-+ *MODULE$/.test(token);

/** Omits comments, and the text before and after the module. */
export function moduleTokens(text: string): readonly string[] {
  const start = text.search(/---- *MODULE/);
  if (start < 0) return [];
  const pattern = new RegExp(tokenPattern, 'g');
  pattern.lastIndex = start;
  const tokens: string[] = [];
  let depth = 0;
  for (let found = pattern.exec(text); found !== null; found = pattern.exec(text)) {
    const [token] = found;
    if (token === '(*') pattern.lastIndex = commentEnd(text, pattern.lastIndex);
    else if (!token.startsWith('\\*')) tokens.push(token);
    if (isModuleStart(token)) depth += 1;
    else if (token.startsWith('====') && --depth === 0) break;
  }
  return tokens;
}
