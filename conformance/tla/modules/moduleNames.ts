/**
 * Reads from a module's text the names that it introduces and the modules that it imports. This is
 * for decisions that precede parsing, such as making a spec parse at all.
 */
import { cachedByText } from './specText.ts';
import { createTokenizer, type TextToken } from './tokenizer.ts';

export interface Import {
  readonly module: string;
  /** A named INSTANCE adds no names of the module, and a LOCAL one does not pass them on. */
  readonly visibility: 'exported' | 'local' | 'named';
}

export interface ModuleNames {
  readonly imports: readonly Import[];
  /** Its definitions that a module which extends it can use. */
  readonly exported: ReadonlySet<string>;
  /** Also its LOCAL definitions. */
  readonly defined: ReadonlySet<string>;
  /** Also constants, variables, LET definitions, parameters and bound variables. */
  readonly introduced: ReadonlySet<string>;
}

const header = /-{4,}\s*MODULE\b/;
const tokenize = createTokenizer(/-{4,}|={4,}|==|\|->|<<|>>|:>|\.\.|\\[A-Za-z]+|\w+|[^\s\w]/);

/** The tokens of the outermost module, without comments. */
export function moduleTokens(text: string): TextToken[] {
  const tokens: TextToken[] = [];
  let depth = 0;
  for (const token of tokenize(text, Math.max(0, text.search(header)))) {
    if (token.kind === 'comment') continue;
    if (token.text === 'MODULE') depth += 1;
    if (token.text.startsWith('====')) depth -= 1;
    tokens.push(token);
    if (depth === 0 && token.text.startsWith('====')) break;
  }
  return tokens;
}

const isName = (word = ''): boolean => /^\w*[A-Za-z]\w*$/.test(word);

/** The index of the bracket that matches the one at `from`, which `step` says where to look for. */
function matchingBracket(words: readonly string[], from: number, step: 1 | -1): number {
  let depth = 0;
  for (let at = from; at >= 0 && at < words.length; at += step) {
    if (words[at] === '(' || words[at] === '[') depth += 1;
    if (words[at] === ')' || words[at] === ']') depth -= 1;
    if (depth === 0) return at;
  }
  return step === 1 ? words.length : -1;
}

/** The names in the list that follows the word at `start`, such as `a, Op(_, _)`. */
function listAfter(words: readonly string[], start: number): string[] {
  const names: string[] = [];
  let at = start;
  do {
    const name = words[at + 1] ?? '';
    if (!isName(name)) break;
    names.push(name);
    at = (words[at + 2] === '(' ? matchingBracket(words, at + 2, 1) : at + 1) + 1;
  } while (words[at] === ',');
  return names;
}

interface Head {
  readonly name: string;
  readonly parameters: readonly string[];
  /** The word before the name, such as LOCAL. */
  readonly prefix: string | undefined;
}

/** The left side of the definition whose `==` is at `sign`. */
function headBefore(words: readonly string[], sign: number): Head {
  const hasBrackets = words[sign - 1] === ')' || words[sign - 1] === ']';
  const at = hasBrackets ? matchingBracket(words, sign - 1, -1) - 1 : sign - 1;
  const parameters = words[at + 1] === '(' ? listAfter(words, at + 1) : [];
  return { name: words[at] ?? '', parameters, prefix: words[at - 1] };
}

const declarations = new Set(['CONSTANT', 'CONSTANTS', 'VARIABLE', 'VARIABLES']);
const binders = new Set(['\\A', '\\E', '\\AA', '\\EE', 'CHOOSE', 'LAMBDA']);
const openingBrackets = new Set(['(', '[', '{', '<<']);
const closingBrackets = new Set([')', ']', '}', '>>']);

/** The index of the first of `targets` after `start` that is in no further bracket, or else of the closing bracket. */
function nextOutsideBrackets(
  words: readonly string[],
  start: number,
  targets: readonly string[],
): number {
  let depth = 0;
  for (let at = start + 1; at < words.length; at += 1) {
    const word = words[at]!;
    if (depth === 0 && (targets.includes(word) || closingBrackets.has(word))) return at;
    if (openingBrackets.has(word)) depth += 1;
    if (closingBrackets.has(word)) depth -= 1;
  }
  return words.length;
}

/** The names in the bounds that follow the word at `start`, such as `a, b \in S, <<c, d>> \in T`. */
function boundsAfter(words: readonly string[], start: number): string[] {
  const names: string[] = [];
  let at = start;
  do {
    names.push(...listAfter(words, words[at + 1] === '<<' ? at + 1 : at));
    at = nextOutsideBrackets(words, at, ['\\in', ':']);
    if (words[at] !== '\\in') break;
    at = nextOutsideBrackets(words, at, [',', ':', '|->']);
  } while (words[at] === ',');
  return names;
}

/** The variables that the word at `start` binds. `f[Actor \in S]` and `{Actor \in S}` only use a name. */
function namesBoundAt(words: readonly string[], start: number): string[] {
  const word = words[start]!;
  if (binders.has(word)) return boundsAfter(words, start);
  if (word === '[') {
    const membership = nextOutsideBrackets(words, start, ['\\in', '|->']);
    if (words[membership] !== '\\in') return [];
    const end = nextOutsideBrackets(words, membership, ['|->']);
    const isFunction = words[end] === '|->' || words[end + 1] === '==';
    return isFunction ? boundsAfter(words, start) : [];
  }
  if (word !== '{') return [];
  const colon = nextOutsideBrackets(words, start, [':', ...binders]);
  if (words[colon] !== ':') return [];
  const firstEnd =
    words[start + 1] === '<<' ? nextOutsideBrackets(words, start + 1, []) : start + 1;
  const isFilter = words[firstEnd + 1] === '\\in';
  return boundsAfter(words, isFilter ? start : colon);
}

function readNames(text: string): ModuleNames {
  const words = moduleTokens(text).map((token) => token.text);
  const imports: Import[] = [];
  const exported = new Set<string>();
  const defined = new Set<string>();
  const introduced = new Set<string>();
  // The module's own header makes this 0. A nested module or a LET raises it.
  let nesting = -1;
  for (const [at, word] of words.entries()) {
    const before = words[at - 1];
    if (word === 'MODULE' || word === 'LET') {
      nesting += 1;
    } else if (word === 'IN' || word.startsWith('====')) {
      nesting -= 1;
    } else if (word === '==') {
      const { name, parameters, prefix } = headBefore(words, at);
      if (!isName(name)) continue;
      for (const each of [name, ...parameters]) introduced.add(each);
      if (nesting > 0 || prefix === 'DEFINE') continue;
      defined.add(name);
      if (prefix !== 'LOCAL') exported.add(name);
    } else if (declarations.has(word)) {
      for (const name of listAfter(words, at)) introduced.add(name);
    } else if (word === 'EXTENDS') {
      const visibility = nesting === 0 ? 'exported' : 'named';
      for (const module of listAfter(words, at)) imports.push({ module, visibility });
    } else if (word === 'INSTANCE') {
      const isNamed = before === '==' || nesting > 0;
      const unnamed = before === 'LOCAL' ? 'local' : 'exported';
      imports.push({ module: words[at + 1] ?? '', visibility: isNamed ? 'named' : unnamed });
    } else {
      for (const name of namesBoundAt(words, at)) introduced.add(name);
    }
  }
  return { imports, exported, defined, introduced };
}

export const moduleNames: (text: string) => ModuleNames = cachedByText(readNames);
