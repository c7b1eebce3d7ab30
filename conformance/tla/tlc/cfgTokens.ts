// A lexer for configuration files that mirrors TLC's. TLC treats anything that it cannot tokenize
// as the end of the file, and silently ignores the rest.
//
// Invariants:
// - The tokens are the same as TLC's, which a test verifies against TLC.
// - A file that TLC would read only in part is rejected, with the location at which TLC would stop.

import { excerptAt } from '../../base/errors/diagnostic.ts';
import { diagnosedError, type UsageError } from '../../base/errors/usageError.ts';
import { commentEnd } from '../modules/tokenizer.ts';

export interface CfgToken {
  readonly text: string;
  readonly line: number;
  readonly column: number;
}

/**
 * TLC recognizes only four whitespace characters. This also matches the others, which editors,
 * browsers and word processors insert.
 */
const whitespacePattern = /\s+/y;
const wordPattern = /\w+/y;
const stringPattern = /"(?:[^"`\n\r\\]|`[^']*'|\\[ntrf\\"])*"/y;
/**
 * The operators of TLA+, longest first because the lexer takes the longest match. Only a few have a
 * meaning in a cfg. Operators spelled with letters (\\in) and proof step labels (<1>) have none,
 * and are split into several tokens.
 */
const operatorPattern = new RegExp(
  [
    String.raw`={4,}|-{4,}|-\+->|::=|\.\.\.|<=>|\|->|-\|-|>>_|\([+\-./]\)|\(\\X\)`,
    String.raw`::|==|\]_|\{\||\|\}|<<|>>|->|<-|\^[+*#^]|-\.|\[\]|<>|\/\/|\/\\|\\\/|\/=|~>|=>|=<|=\||##|--|-\|`,
    String.raw`\*\*|\+\+|<:|<=|>=|\.\.|\|\||\|-|\|=|&&|\$\$|\?\?|%%|@@|!!|:>|:=`,
    String.raw`[,:.()[\]{}!'~/\\=#^\-*+<>|&$%@]`,
  ].join('|'),
  'y',
);

/**
 * Whether TLC's lexer, which expects single-byte characters, accepts this code unit in a string.
 * Measured on 2.18.
 */
const isAcceptedInString = (unit: number): boolean => unit < 0x80 || (unit & 0x80) !== 0;

interface Lexeme {
  readonly kind: 'blank' | 'comment' | 'token';
  readonly text: string;
  readonly from: number;
}

function matchAt(pattern: RegExp, text: string, from: number): string | undefined {
  pattern.lastIndex = from;
  return pattern.exec(text)?.[0];
}

/** The prefix of a word that TLC reads as one token. Both `1_` and `WF_x` are two tokens. */
function firstWordToken(word: string): string {
  if (/^[WS]F_/.test(word)) return word.slice(0, 3);
  if (/[A-Za-z]/.test(word)) return word;
  return /^\d+/.exec(word)?.[0] ?? '_';
}

class Lexer {
  readonly #text: string;
  readonly #file: string;

  constructor(text: string, file: string) {
    this.#text = text;
    this.#file = file;
  }

  *lexemes(): Generator<Lexeme> {
    const text = this.#text;
    for (let from = 0; from < text.length;) {
      const lexeme = this.#lexemeAt(from);
      yield lexeme;
      from += lexeme.text.length;
    }
  }

  #lexemeAt(from: number): Lexeme {
    const text = this.#text;
    const space = matchAt(whitespacePattern, text, from);
    if (space !== undefined) return { kind: 'blank', text: space, from };
    if (text.startsWith('\\*', from)) {
      const comment = matchAt(/[^\n\r]+/y, text, from) ?? '';
      return { kind: 'comment', text: comment, from };
    }
    if (text.startsWith('(*', from)) {
      const end = commentEnd(text, from + 2);
      if (end === undefined)
        throw this.#lexicalError(from, 'an unterminated comment', 'Close it with *).');
      return { kind: 'comment', text: text.slice(from, end), from };
    }
    return { kind: 'token', text: this.#tokenAt(from), from };
  }

  #tokenAt(from: number): string {
    const text = this.#text;
    const word = matchAt(wordPattern, text, from);
    if (word !== undefined) return firstWordToken(word);
    if (text[from] === '"') return this.#stringAt(from);
    const found = matchAt(operatorPattern, text, from);
    if (found !== undefined) return found;
    throw this.#lexicalError(from, describeCharacter(text, from));
  }

  #stringAt(from: number): string {
    const found = matchAt(stringPattern, this.#text, from);
    if (found === undefined) {
      throw this.#lexicalError(
        from,
        'a string that does not end on its line, or contains a stray ` or \\',
        'Close it with " on the same line, and remove any stray ` or \\.',
      );
    }
    for (let index = 0; index < found.length; index += 1) {
      if (!isAcceptedInString(found.charCodeAt(index))) {
        throw this.#lexicalError(from + index, describeCharacter(this.#text, from + index));
      }
    }
    return found;
  }

  #lexicalError(
    from: number,
    description: string,
    fix = 'Remove it; a cfg contains only names and values separated by whitespace, and TLA+ comments.',
  ): UsageError {
    return diagnosedError('cfg-unread', {
      severity: 'error',
      message: `found ${description}, which TLC treats as the end of the file: it would ignore everything after it`,
      ...excerptAt(this.#file, this.#text, lineAndColumn(this.#text, from)),
      fix,
    });
  }
}

/** Describes the character at `from`. An invisible or confusable character gets its code point. */
function describeCharacter(text: string, from: number): string {
  const code = text.codePointAt(from) ?? 0;
  const codePointText = `U+${code.toString(16).toUpperCase().padStart(4, '0')}`;
  if (code > 0x20 && code < 0x7f) return `"${String.fromCodePoint(code)}"`;
  return /[\p{L}\p{N}\p{P}\p{S}]/u.test(String.fromCodePoint(code))
    ? `"${String.fromCodePoint(code)}" (${codePointText})`
    : `the character ${codePointText}`;
}

/** The line and column of an offset, as an editor counts them. */
function lineAndColumn(text: string, from: number): { line: number; column: number } {
  const lines = text.slice(0, from).split(/\r\n|\r|\n/);
  return { line: lines.length, column: (lines.at(-1)?.length ?? 0) + 1 };
}

export function cfgTokens(text: string, file: string): CfgToken[] {
  const tokens: CfgToken[] = [];
  let line = 1;
  let lineStart = 0;
  for (const lexeme of new Lexer(text, file).lexemes()) {
    if (lexeme.kind === 'token') {
      tokens.push({ text: lexeme.text, line, column: lexeme.from - lineStart + 1 });
    }
    for (const { index, 0: end } of lexeme.text.matchAll(/\r\n|\r|\n/g)) {
      line += 1;
      lineStart = lexeme.from + index + end.length;
    }
  }
  return tokens;
}

/**
 * Replaces whitespace that TLC cannot read, such as a no-break space, with spaces. All locations
 * are preserved.
 */
export function normalizeCfgWhitespace(text: string, file: string): string {
  const pieces: string[] = [];
  for (const { kind, text: piece } of new Lexer(text, file).lexemes()) {
    pieces.push(kind === 'blank' ? piece.replace(/[^ \t\n\r]/g, ' ') : piece);
  }
  return pieces.join('');
}
