/**
 * A module as a list of tokens, for explaining errors. SANY gives no syntax tree for a module that
 * it rejects, so the tokens include what users write by mistake, such as `!=` and `\mapsto`.
 */
import { expandTabs, type Diagnostic, type SourceRange } from '../../../base/errors/diagnostic.ts';
import { createTokenizer } from '../../modules/tokenizer.ts';
import { shorten } from '../../../base/text/shorten.ts';
import { moduleMapOf, type ModuleMap } from '../../modules/moduleMap.ts';
import { type Advice, diagnosticAt } from '../../modules/moduleDiagnostic.ts';
import { isInAlgorithm, isQuotable, type Origin } from '../../modules/origin.ts';

export interface Token extends SourceRange {
  readonly text: string;
  readonly endColumn: number;
  readonly index: number;
}

/** A definition: its name, its parameters and its `==`. */
export interface Head {
  readonly name: Token;
  readonly params: readonly string[];
  readonly sign: Token;
}

export const headerPattern = /(?<!-)-{4,}\s*MODULE\s/;

const lexemes = [
  String.raw`\\[A-Za-z]+|\w+|-{4,}|==>|={2,}|<=>|\|->|\/\\|\\\/|<<|>>|->|<-|\[\]|<>|~>|=>|=<`,
  String.raw`[<>/!+\-*:~]=|:>|@@|\.{2,3}|&&|\|\||\+\+|--|\/\/|\/\*|\S`,
];
const tokenize = createTokenizer(new RegExp(lexemes.join('|'), 'u'));

export const declarationKeywords = ['CONSTANT', 'CONSTANTS', 'VARIABLE', 'VARIABLES'];
const unitKeywords = [
  ...declarationKeywords,
  ...'EXTENDS ASSUME AXIOM THEOREM LEMMA RECURSIVE INSTANCE LOCAL'.split(' '),
];
export const keywords: readonly string[] = [
  ...unitKeywords,
  ...'IF THEN ELSE LET IN CASE OTHER CHOOSE EXCEPT UNCHANGED ENABLED'.split(' '),
  ...'SUBSET UNION DOMAIN LAMBDA WITH MODULE'.split(' '),
];

export const closerOf: ReadonlyMap<string, string> = new Map([
  ['(', ')'],
  ['[', ']'],
  ['{', '}'],
  ['<<', '>>'],
]);
const closers = new Set(closerOf.values());
export const isCloser = (token: Token | undefined): boolean => closers.has(token?.text ?? '');

export const isName = (token: Token | undefined): boolean =>
  token !== undefined && /^\d*[A-Za-z_]\w*$/.test(token.text) && !keywords.includes(token.text);
const isAtom = (token: Token | undefined): boolean =>
  isName(token) || /^(\d|".|@$)/.test(token?.text ?? '');
export const endsOperand = (token: Token | undefined): boolean =>
  isAtom(token) || isCloser(token) || token?.text === "'";
export const startsOperand = (token: Token | undefined): boolean =>
  isAtom(token) || /^(\{|<<|~|\\[AE]|IF|LET|CASE|CHOOSE|UNCHANGED)$/.test(token?.text ?? '');

const quoteLengthMax = 120;
const translationNote = 'This line is generated from the PlusCal algorithm. Correct the algorithm.';

export class ModuleText {
  readonly lines: readonly string[];
  readonly tokens: readonly Token[];
  readonly heads: readonly Head[];
  /** The column in which the top-level definitions start. */
  readonly margin: number;
  readonly #map: ModuleMap | undefined;
  readonly #writtenLines: readonly string[];
  readonly #closers: ReadonlyMap<Token, Token>;

  /** `path` is the file as diagnostics name it. */
  constructor(
    readonly path: string,
    readonly text: string,
  ) {
    this.lines = text.split(/\r\n|\r|\n/).map(expandTabs);
    this.tokens = locatedTokens(this.lines.join('\n'));
    this.#map = moduleMapOf(text);
    this.#writtenLines = this.#map?.writtenLines() ?? this.lines;
    this.#closers = matchBrackets(this.tokens);
    this.heads = this.tokens.flatMap((token) => {
      const head = isName(token) ? this.headAt(token) : undefined;
      return head?.sign.text === '==' ? [head] : [];
    });
    this.margin = this.heads.reduce((least, { name }) => Math.min(least, name.column), Infinity);
  }

  /** The token `offset` places after `token`. */
  after(token: Token, offset = 1): Token | undefined {
    return this.tokens[token.index + offset];
  }

  /** The token at a position or, if there is none, the next one. */
  tokenAt({ line, column }: SourceRange): Token | undefined {
    return this.tokens.find(
      (each) => each.line > line || (each.line === line && each.endColumn >= column),
    );
  }

  startsLine(token: Token): boolean {
    return this.after(token, -1)?.line !== token.line;
  }

  /** Reads `Name`, `Name(a, b)` or `name[x \in S]`. The `sign` is whatever token follows. */
  headAt(name: Token): Head | undefined {
    const open = this.after(name);
    const hasParams = open?.text === '(' || open?.text === '[';
    const last = hasParams ? this.closer(open) : name;
    const sign = last && this.after(last);
    if (sign === undefined) return undefined;
    const { tokens } = this;
    return {
      name,
      sign,
      // Computed on demand, since every call in a deeply nested expression may be a head.
      get params() {
        const inside = open?.text === '(' ? tokens.slice(open.index, sign.index) : [];
        return inside.filter(isName).map(({ text }) => text);
      },
    };
  }

  /** The bracket that closes `open`, whatever its kind. */
  closer(open: Token): Token | undefined {
    return this.#closers.get(open);
  }

  /** The innermost bracket that is open at `token`. */
  opener(token: Token): Token | undefined {
    let depth = 0;
    for (const each of this.unitAt(token).toReversed()) {
      if (each.index >= token.index) continue;
      if (isCloser(each)) depth++;
      else if (closerOf.has(each.text) && depth-- === 0) return each;
    }
    return undefined;
  }

  /** The tokens of the top-level definition or declaration that contains `token`. */
  unitAt(token: Token): readonly Token[] {
    const names = this.heads.map(({ name }) => name).filter((name) => this.startsLine(name));
    const starts = new Set(names.filter(({ column }) => column === this.margin));
    const isStart = (each: Token): boolean =>
      starts.has(each) ||
      (this.startsLine(each) && (unitKeywords.includes(each.text) || /^[-=]{4}/.test(each.text)));
    const first = this.tokens.findLast((each) => each.index <= token.index && isStart(each));
    const next = this.tokens.find((each) => each.index > token.index && isStart(each));
    return this.tokens.slice(first?.index ?? 0, next?.index);
  }

  /** The names in the lists that follow these keywords, such as VARIABLES. */
  listed(...listKeywords: readonly string[]): Token[] {
    const names: Token[] = [];
    for (const keyword of this.tokens.filter(({ text }) => listKeywords.includes(text))) {
      for (let name = this.after(keyword); name && isName(name);) {
        names.push(name);
        const separator = this.headAt(name)?.sign;
        name = separator?.text === ',' ? this.after(separator) : undefined;
      }
    }
    return names;
  }

  /** The parameters and bound names of the definition that contains `token`. */
  localNames(token: Token): string[] {
    const unit = this.unitAt(token);
    const heads = this.heads.filter(({ name }) => unit.includes(name));
    const binders = unit.filter(({ text }) => /^(\\[AE]|CHOOSE|LAMBDA|\[|\{|:|,)$/.test(text));
    const bound = binders.flatMap((binder) => {
      const rest = unit.slice(unit.indexOf(binder) + 1);
      const end = rest.findIndex((each, i) =>
        isName(each) ? isName(rest[i - 1]) : !/^(,|<<|>>)$/.test(each.text),
      );
      const isBound = rest[end]?.text === '\\in' || /^[\\A-Z]/.test(binder.text);
      return isBound ? rest.slice(0, end).filter(isName) : [];
    });
    return [...heads.flatMap(({ params }) => params), ...bound.map(({ text }) => text)];
  }

  /** Where the user wrote the range, if that is elsewhere. */
  originOf(range: SourceRange): Origin | undefined {
    return this.#map?.originOf(range);
  }

  /** The text of a range as the user wrote it, on one line and without comments. */
  quote(range: SourceRange): string {
    const origin = this.originOf(range);
    const isWritten = origin?.kind === 'moved' || isQuotable(origin);
    const { line, column, endLine = line, endColumn = column } = isWritten ? origin : range;
    const rows = (isWritten ? this.#writtenLines : this.lines)
      .slice(line - 1, endLine)
      .map((text, row) => {
        const part = text.slice(
          row === 0 ? column - 1 : 0,
          line + row === endLine ? endColumn : 1e9,
        );
        return part.replace(/("(?:[^"\\]|\\.)*")|\\\*.*/g, '$1').trim();
      });
    return shorten(rows.join(' '), quoteLengthMax);
  }

  /** The line of `range`, with the range replaced. */
  rewrite(range: SourceRange, replacement: string): string {
    const origin = this.originOf(range);
    const { line, column, endColumn = column } = origin ?? range;
    const text = (origin ? this.#writtenLines : this.lines)[line - 1] ?? '';
    const rewritten = `${text.slice(0, column - 1)}${replacement}${text.slice(endColumn)}`;
    return shorten(rewritten.trim(), quoteLengthMax);
  }

  /** The number that a line of this text has in the user's file, which is the one to cite. */
  writtenLine(line: number): number {
    return this.#map?.writtenLine(line) ?? line;
  }

  writtenColumn(range: SourceRange): number {
    return (this.originOf(range) ?? range).column;
  }

  error(range: SourceRange, message: string, fix?: Advice): Diagnostic {
    const marker = this.lines
      .slice(0, range.line)
      .findLast((text) => /^\s*\\\*+ (BEGIN|END) TRANSLATION/.test(text));
    const isGenerated = marker?.includes('BEGIN') === true && !isInAlgorithm(this.originOf(range));
    return diagnosticAt(this.path, this.text, range, {
      severity: 'error',
      message,
      ...(isGenerated && { notes: [translationNote] }),
      ...(fix !== undefined && { fix }),
    });
  }

  /** An error that replacing the range corrects. */
  replace(range: SourceRange, message: string, replacement: string): Diagnostic {
    return this.error(range, message, `Write: ${this.rewrite(range, replacement)}`);
  }
}

/** The range from one token to another. */
export const between = (first: SourceRange, last: SourceRange): SourceRange => ({
  line: first.line,
  column: first.column,
  endLine: last.endLine ?? last.line,
  endColumn: last.endColumn,
});

/** A bracket that is still open at a `==` in a later line has no closer. */
function matchBrackets(tokens: readonly Token[]): Map<Token, Token> {
  const matches = new Map<Token, Token>();
  const open: Token[] = [];
  let definitionLine = 0;
  for (const token of tokens) {
    if (token.text === '==') definitionLine = token.line;
    if (closerOf.has(token.text)) open.push(token);
    const opener = isCloser(token) ? open.pop() : undefined;
    if (opener !== undefined && opener.line >= definitionLine) matches.set(opener, token);
  }
  return matches;
}

function locatedTokens(text: string): Token[] {
  const tokens: Token[] = [];
  let [line, lineStart] = [1, 0];
  let lineEnd = text.indexOf('\n');
  const start = Math.max(0, text.search(headerPattern));
  for (const { kind, text: word, offset } of tokenize(text, start)) {
    if (kind === 'comment') continue;
    for (; lineEnd >= 0 && lineEnd < offset; lineEnd = text.indexOf('\n', lineStart))
      [line, lineStart] = [line + 1, lineEnd + 1];
    const column = offset - lineStart + 1;
    const endColumn = column + word.length - 1;
    tokens.push({ text: word, line, column, endColumn, index: tokens.length });
  }
  return tokens;
}
