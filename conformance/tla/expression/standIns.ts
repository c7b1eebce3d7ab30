/**
 * Declares the names that an expression uses, so that SANY can parse it without the spec. For
 * `Len(queue) < Max`, these are `CONSTANT Len(_)`, `VARIABLE queue`, `CONSTANT _ < _` and
 * `CONSTANT Max`. A stand-in has the parameters and the level of the definition that it stands for.
 */
import { createTokenizer } from '../modules/tokenizer.ts';
import type { Definition, SpecSyntax } from '../spec/syntax.ts';

/** A subscript is a name of its own, and a qualified name is one word. */
const tokenize = createTokenizer(/\]_|>>_|[WS]F_|\w+(?:!\w+)*|[!(),]/);

export const lexemesOf = (text: string): string[] =>
  [...tokenize(text)].filter(({ kind }) => kind === 'lexeme').map((token) => token.text);

/** SANY exports each of these operators under one of its spellings. */
const otherSpellings = new Map([
  ['-.', ['-']],
  ['\\leq', ['<=', '=<']],
  ['\\geq', ['>=']],
  ['\\o', ['\\circ']],
  ['\\oplus', ['(+)']],
  ['\\ominus', ['(-)']],
  ['\\odot', ['(.)']],
  ['\\oslash', ['(/)']],
  ['\\otimes', ['(\\X)']],
]);

const isSymbol = (name: string): boolean => !/^\w/.test(name);

/** The visible definitions that the text may refer to. A superfluous one does no harm. */
export function mentionedIn(text: string, { visible }: SpecSyntax): Definition[] {
  const words = new Set(lexemesOf(text));
  const isMentioned = (name: string): boolean =>
    isSymbol(name)
      ? [name, ...(otherSpellings.get(name) ?? [])].some((each) => text.includes(each))
      : words.has(name);
  return visible.filter(({ name }) => isMentioned(name));
}

/** `Queue!Size` becomes `Queue_Size`, whose length keeps bullets aligned. */
export const standInName = (name: string): string =>
  isSymbol(name) ? name : name.replaceAll('!', '_');

export function withStandInNames(text: string): string {
  let result = text;
  for (const { kind, text: word, offset } of tokenize(text))
    if (kind === 'lexeme' && word.includes('!'))
      result = result.slice(0, offset) + standInName(word) + result.slice(offset + word.length);
  return result;
}

/** Whether the text has an instance, a selector or a theorem, for which there is no stand-in. */
export function needsWholeSpec(text: string, syntax: SpecSyntax): boolean {
  const words = lexemesOf(text);
  const namesFormula = [...syntax.definitions].some(
    ({ kind, name, body }) => kind === 'other' && body !== undefined && words.includes(name),
  );
  return (
    namesFormula ||
    words.some((word, i) => {
      if (word === '!') return words[i - 1] !== 'EXCEPT' && words[i - 1] !== ',';
      if (!word.includes('!')) return word === 'INSTANCE';
      return syntax.named(word) === undefined || words.includes(standInName(word));
    })
  );
}

function applied(name: string, args: readonly string[]): string {
  if (!isSymbol(name)) return args.length === 0 ? name : `${name}(${args.join(', ')})`;
  return name === '-.' ? `-. ${args[0]}` : `${args[0]} ${name} ${args[1] ?? ''}`;
}

const repeated = (count: number, text: string): string[] =>
  Array.from({ length: count }, () => text);

/** Precedes the stand-ins, which take their levels from it. */
export const levelVariable = 'VARIABLE bisimLevel';
const formulaByLevel = ['TRUE', 'bisimLevel', "bisimLevel'", '[]bisimLevel'];

export function standInFor(definition: Definition, syntax: SpecSyntax): string {
  const { level, arity, params } = definition;
  const name = standInName(definition.name);
  const arities = params.map((id) => syntax.definition(id)?.arity ?? 0);
  if (level === 1 && arity === 0) return `VARIABLE ${name}`;
  if (level === 0 && name !== '-.' && arities.every((each) => each === 0))
    return `CONSTANT ${applied(name, repeated(arity, '_'))}`;
  const parameters = (argument: string): string[] =>
    arities.map((count, i) => applied(`bisimParameter${i}`, repeated(count, argument)));
  const body = [formulaByLevel[level], ...parameters('0')].join(' /\\ ');
  return `${applied(name, parameters('_'))} == ${body}`;
}
