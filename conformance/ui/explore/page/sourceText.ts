/** Splits a module's text into lines of tokens for syntax highlighting. */
import { createTokenizer } from '../../../tla/modules/tokenizer.ts';

export interface Token {
  readonly text: string;
  readonly kind: 'comment' | 'keyword' | 'string' | undefined;
}

const findKeywords = createTokenizer(
  /\\[a-zA-Z]+\b|\/\\|\\\/|\b(?:ASSUME|CASE|CHOOSE|CONSTANTS?|DOMAIN|ELSE|ENABLED|EXCEPT|EXTENDS|IF|IN|INSTANCE|LAMBDA|LET|LOCAL|MODULE|OTHER|RECURSIVE|SUBSET|THEN|THEOREM|UNCHANGED|UNION|VARIABLES?|WITH)\b/,
);

export function highlightLines(lines: readonly string[]): Token[][] {
  const source = lines.join('\n');
  const rows = lines.map((): Token[] => []);
  let [row, end] = [0, 0];
  const addUpTo = (offset: number, kind?: Token['kind']): void => {
    for (const [i, text] of source.slice(end, offset).split('\n').entries()) {
      if (i > 0) row += 1;
      if (text !== '') rows[row]!.push({ text, kind });
    }
    end = offset;
  };
  for (const { kind, text, offset } of findKeywords(source)) {
    if (kind === 'stray') continue;
    addUpTo(offset);
    addUpTo(offset + text.length, kind === 'lexeme' ? 'keyword' : kind);
  }
  addUpTo(source.length);
  return rows;
}
