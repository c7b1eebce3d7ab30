/**
 * The tokenizer of TLA+ text. It knows strings and comments, and its caller names the other tokens:
 * those of SANY, say, or only the keywords. It accepts any text, since reporting errors is left to
 * SANY, and takes linear time. Pages use it too, so it must not import Node's modules.
 *
 *     createTokenizer(/\w+/)('x = "a" (* b (* c *) *)')   // x, "a", (* b (* c *) *)
 */

export interface TextToken {
  /** A `lexeme` matches the caller's pattern. A `stray` is a `"` that its line does not close. */
  readonly kind: 'comment' | 'string' | 'stray' | 'lexeme';
  readonly text: string;
  readonly offset: number;
}

export type Tokenizer = (text: string, from?: number) => Generator<TextToken, void>;

/**
 * Text that `lexemes` does not match is skipped. The pattern must not match the empty string, nor
 * fail after reading text that it will read again from every later position, as `-+>` would.
 */
export function createTokenizer(lexemes: RegExp): Tokenizer {
  const source = String.raw`"|\(\*|\\\*[^\r\n]*|${lexemes.source}`;
  const template = new RegExp(source, `${lexemes.flags}g`);
  return function* (text, from = 0) {
    const pattern = new RegExp(template);
    pattern.lastIndex = from;
    // The escaped quotes in an unclosed string are unclosed too. Scanning from each would be quadratic.
    let unclosedUntil = 0;
    for (let match = pattern.exec(text); match !== null; match = pattern.exec(text)) {
      const { 0: start, index: offset } = match;
      let kind: TextToken['kind'] = start.startsWith('\\*') ? 'comment' : 'lexeme';
      if (start === '(*') {
        kind = 'comment';
        pattern.lastIndex = commentEnd(text, offset + 2) ?? text.length;
      } else if (start === '"') {
        kind = 'stray';
        if (offset >= unclosedUntil) {
          const stop = stringStop(text, offset + 1);
          if (text[stop] === '"') [kind, pattern.lastIndex] = ['string', stop + 1];
          else unclosedUntil = stop;
        }
      }
      yield { kind, text: text.slice(offset, pattern.lastIndex), offset };
    }
  };
}

/** The offset of the closing quote, or else of the end of the line or text. */
function stringStop(text: string, from: number): number {
  let at = from;
  while (at < text.length && text[at] !== '"' && text[at] !== '\n')
    at += text[at] === '\\' && text[at + 1] !== '\n' ? 2 : 1;
  return at;
}

/** The end of the possibly nested comment whose body starts at `from`, if it is terminated. */
export function commentEnd(text: string, from: number): number | undefined {
  const delimiter = /\(\*|\*\)/g;
  delimiter.lastIndex = from;
  for (let depth = 1; depth > 0;) {
    const match = delimiter.exec(text);
    if (match === null) return undefined;
    depth += match[0] === '(*' ? 1 : -1;
  }
  return delimiter.lastIndex;
}
