/** Finds the text of a file that SANY or the PlusCal translator parses. The rest is prose. */
import { createTokenizer, type TextToken } from '../tokenizer.ts';

export interface CodeToken extends TextToken {
  readonly isInAlgorithm?: true;
}

const header = /----\s*MODULE\b/;
const dashes = /-{4,}(?:\s*MODULE\b)?/;
const algorithmStart = /--(?:fair\s+)?algorithm\b/;
const tokenize = createTokenizer(new RegExp(String.raw`${dashes.source}|={4,}|/\\|\\/|\w+|\S`));

export function expressionTokens(text: string): CodeToken[] {
  return [...tokenize(text)].filter(({ kind }) => kind !== 'comment');
}

/** The tokens of the algorithm in a piece of prose that starts at `offset` of its file. */
function* algorithmTokens(prose: string, offset: number): Generator<CodeToken> {
  const start = algorithmStart.exec(prose);
  if (start === null) return;
  const from = start.index + start[0].length;
  const tokens = expressionTokens(prose.slice(from));
  const hasBraces = tokens[1]?.text === '{';
  let depth = 0;
  for (const [index, token] of tokens.entries()) {
    if (token.text === '{') depth++;
    if (token.text === '}') depth--;
    const isEnd = hasBraces
      ? token.text === '}' && depth === 0
      : token.text === 'end' && tokens[index + 1]?.text === 'algorithm';
    if (isEnd) return;
    yield { ...token, offset: offset + from + token.offset, isInAlgorithm: true };
  }
}

/** Returns the offset at which the module ends. */
function* moduleTokens(text: string, from: number): Generator<CodeToken, number> {
  let depth = 0;
  for (const token of tokenize(text, from)) {
    if (token.kind === 'comment') {
      yield* algorithmTokens(token.text, token.offset);
      continue;
    }
    if (token.kind === 'lexeme' && header.test(token.text)) depth++;
    if (token.text.startsWith('====')) depth--;
    yield token;
    if (depth === 0) return token.offset + token.text.length;
  }
  return text.length;
}

/** The tokens of all modules and algorithms in a file, in order. */
export function* fileTokens(text: string): Generator<CodeToken> {
  for (let from = 0; from < text.length;) {
    const distance = text.slice(from).search(header);
    const start = distance < 0 ? text.length : from + distance;
    yield* algorithmTokens(text.slice(from, start), from);
    from = yield* moduleTokens(text, start);
  }
}
