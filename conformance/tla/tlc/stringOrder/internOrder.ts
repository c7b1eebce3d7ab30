// Reproduces the order in which TLC interns strings and model values. TLC sorts them in that order,
// and CHOOSE returns the first match. The order is: the cfg's values, SANY's predefined names,
// every token in parse order, and then string literals in the order of semantic analysis.

import { cachedByText } from '../../modules/specText.ts';
import { cfgTokens } from '../cfgTokens.ts';
import { isModuleStart, moduleTokens } from './moduleTokens.ts';
import { predefinedRolling, predefinedStable } from './predefined.ts';

export interface InternInput {
  readonly root: string;
  readonly cfg: string;
  /** True for a pre-release (rolling) build of TLC 1.8. */
  readonly rolling: boolean;
  readonly textOf: (module: string) => string | undefined;
}

interface Module {
  readonly tokens: readonly string[];
  readonly extended: readonly string[];
  readonly instanced: readonly string[];
}

type Modules = ReadonlyMap<string, Module>;

const escapes: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', f: '\f' };
const isLiteral = (token: string): boolean => token.startsWith('"');
const unquote = (literal: string): string =>
  literal.slice(1, -1).replace(/\\(.)/g, (_, char: string) => escapes[char] ?? char);

const readModule = cachedByText((text): Module => {
  const tokens = moduleTokens(text);
  const nestedModules = new Set(tokens.filter((_, i) => isModuleStart(tokens[i - 1] ?? '')));
  const extended: string[] = [];
  for (const [i, token] of tokens.entries()) {
    if (token !== 'EXTENDS') continue;
    for (let index = i; index === i || tokens[index] === ','; index += 2)
      extended.push(tokens[index + 1] ?? '');
  }
  const instanced = tokens.filter((_, i) => tokens[i - 1] === 'INSTANCE');
  const isFile = (name: string): boolean => /^\w+$/.test(name) && !nestedModules.has(name);
  return { tokens, extended: extended.filter(isFile), instanced: instanced.filter(isFile) };
});

function depthFirst(modules: Modules, root: string, order: 'pre' | 'post'): readonly Module[] {
  const seen = new Set<string>();
  const visit = (name: string): readonly Module[] => {
    const module = modules.get(name);
    if (module === undefined || seen.has(name)) return [];
    seen.add(name);
    const imported = [...module.extended, ...module.instanced].flatMap(visit);
    return order === 'pre' ? [module, ...imported] : [...imported, module];
  };
  return visit(root);
}

/**
 * Reads the modules in the order in which SANY, the TLA+ parser, does. It resolves one import at a
 * time, and an INSTANCE only when no EXTENDS is left.
 */
function inParseOrder({ root, textOf }: InternInput): Modules {
  const modules = new Map<string, Module>();
  for (let next: string | undefined = root; next !== undefined;) {
    modules.set(next, readModule(textOf(next) ?? ''));
    const parsed = depthFirst(modules, root, 'pre');
    const extended = parsed.flatMap((each) => each.extended);
    const instanced = parsed.flatMap((each) => each.instanced);
    next = [...extended, ...instanced].find((name) => !modules.has(name));
  }
  return modules;
}

const openingBrackets = new Set(['(', '[', '{', '<<', '⟨']);
const closingBrackets = new Set([')', ']', ']_', '}', '>>', '>>_', '⟩']);
const binderKeywords = new Set([
  '\\A',
  '\\E',
  '\\forall',
  '\\exists',
  '∀',
  '∃',
  'CHOOSE',
  'LAMBDA',
]);

/** Whether `x \in` or `<<x, y>> \in` starts here, as in a set filter. */
function startsWithBinder(tokens: readonly string[], index: number): boolean {
  const last = tokens[index] === '<<' ? tokens.indexOf('>>', index) : index;
  return tokens[last + 1] === '\\in' || tokens[last + 1] === '∈';
}

interface Bracket {
  /** The number of string literals before this bracket. */
  readonly start: number;
  readonly mayBeSetMap: boolean;
  /** The number of quantifiers whose colon has not been read yet. */
  binders: number;
  deferredLiterals?: readonly string[];
}

/**
 * Lists a module's string literals in source order, except that SANY analyzes S before e in `{e : x
 * \in S}`.
 */
function literalsOf({ tokens }: Module): readonly string[] {
  const literals: string[] = [];
  const openBrackets: Bracket[] = [];
  for (const [i, token] of tokens.entries()) {
    const bracket = openBrackets.at(-1);
    if (isLiteral(token)) literals.push(unquote(token));
    else if (openingBrackets.has(token)) {
      const mayBeSetMap = token === '{' && !startsWithBinder(tokens, i + 1);
      openBrackets.push({ start: literals.length, mayBeSetMap, binders: 0 });
    } else if (closingBrackets.has(token)) {
      for (const literal of openBrackets.pop()?.deferredLiterals ?? []) literals.push(literal);
    } else if (bracket?.mayBeSetMap && bracket.deferredLiterals === undefined) {
      if (binderKeywords.has(token)) bracket.binders += 1;
      else if (token === ':' && bracket.binders-- === 0)
        bracket.deferredLiterals = literals.splice(bracket.start);
    }
  }
  return literals;
}

/**
 * Lists the strings and model values in a cfg. TLC does not intern the names of constants and
 * properties at this stage.
 */
export function cfgValues(cfg: string): readonly string[] {
  const tokens = cfgTokens(cfg, 'the cfg').map(({ text }) => text);
  let depth = 0;
  return tokens.flatMap((token, i) => {
    if (token === '{' || token === '(') depth += 1;
    if (token === '}' || token === ')') depth -= 1;
    // The second form is `Name = [Module] value`.
    const isAssigned = tokens[i - 1] === '=' || (tokens[i - 1] === ']' && tokens[i - 4] === '=');
    if (depth === 0 && !isAssigned) return [];
    if (isLiteral(token)) return [token.slice(1, -1)];
    return /^\w+$/.test(token) && !/^(\d+|TRUE|FALSE)$/.test(token) ? [token] : [];
  });
}

export function internOrder(input: InternInput): readonly string[] {
  const modules = inParseOrder(input);
  const words = new Set([
    ...cfgValues(input.cfg),
    ...(input.rolling ? predefinedRolling : predefinedStable),
    ...[...modules.values()].flatMap(({ tokens }) => tokens.filter((each) => !isLiteral(each))),
    'LAMBDA',
    ...depthFirst(modules, input.root, 'post').flatMap(literalsOf),
  ]);
  return [...words];
}

/**
 * Returns a cfg that forces TLC to use this order, whatever modules it reads afterwards. This works
 * because TLC interns the cfg first and ignores undeclared constants. A cfg has no escape
 * sequences, so strings that need one are omitted.
 */
export function withStringOrder(cfg: string, order: readonly string[]): string {
  const words = order.filter((word) => /^[ !#-[\]-~\xa0-\xff]*$/.test(word));
  // Prepend to the first line, so that the line numbers in TLC's errors stay correct.
  return `CONSTANT BisimStringOrder = {${words.map((word) => `"${word}"`).join(', ')}} ${cfg}`;
}
