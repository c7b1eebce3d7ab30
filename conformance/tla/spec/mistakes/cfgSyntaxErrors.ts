/** Finds the likely correction of a cfg that does not parse. */
import { sectionList, sectionOf } from '../../tlc/cfgSections.ts';
import type { CfgToken } from '../../tlc/cfgTokens.ts';
import { closestName } from '../../../base/text/closestName.ts';

const keywords = sectionList.flatMap((section) => section.keywords);
const abbreviations: ReadonlyMap<string, string> = new Map([
  ['SPEC', 'SPECIFICATION'],
  ['INV', 'INVARIANT'],
  ['CONST', 'CONSTANT'],
  ['DEADLOCK', 'CHECK_DEADLOCK'],
  ['LIVENESS', 'PROPERTY'],
  ['TEMPORAL', 'PROPERTY'],
  ['INITIAL', 'INIT'],
]);

/** The keyword of which a word is probably a misspelling. */
export const intendedKeyword = (word: string): string | undefined =>
  sectionOf(word)
    ? undefined
    : (abbreviations.get(word.toUpperCase()) ?? closestName(word, keywords));

export const expressionAdvice = (name: string): string =>
  `A cfg holds only numbers, strings, model values and sets of them. Define ${name}Value == … in the spec, and write ${name} <- ${name}Value here.`;

/** `token` is where the parser failed. */
export function cfgSyntaxAdvice(tokens: readonly CfgToken[], token: CfgToken): string {
  const index = tokens.indexOf(token);
  const line = tokens.filter((each) => each.line === token.line);
  const [first = token] = line;
  const [previous, next] = [tokens[index - 1]?.text ?? '', tokens[index + 1]?.text ?? ''];
  const keyword = tokens.slice(0, index).findLast(({ text }) => sectionOf(text))?.text ?? '';
  const takes = sectionOf(keyword)?.takes;
  if (
    /^(\/\/?|#|--|%)$/.test(token.text) &&
    (token === first || token.text === '//' || token.text === '#')
  )
    return 'A comment starts with \\* in a cfg.';
  if (token.text === 'CHECK_DEADLOCK')
    return 'Write it once, as CHECK_DEADLOCK FALSE or CHECK_DEADLOCK TRUE.';
  if (sectionOf(token.text)?.takes === 'name' && index < tokens.length - 1)
    return `Give ${token.text} only once.`;
  const count = (text: string): number => tokens.filter((each) => each.text === text).length;
  if (count('{') > count('}')) return 'A { is never closed: add the }.';
  const isAssignment = line[1]?.text === '=' || line[1]?.text === '<-';
  const intended = isAssignment ? undefined : intendedKeyword(first.text);
  if (intended !== undefined) return `Write ${intended} instead of ${first.text}.`;
  if (/^(VARIABLES?|EXTENDS|ASSUME)$/.test(first.text))
    return `${first.text} belongs in the spec: remove this line.`;
  if (/^[=:]$/.test(token.text) && sectionOf(previous))
    return `Remove the ${token.text} after ${previous}.`;
  if (/^(==?|:)$/.test(previous) && sectionOf(tokens[index - 2]?.text ?? ''))
    return `Remove the ${previous} after ${keyword}.`;
  if (takes === 'constants') {
    if (!/^[A-Za-z]/.test(token.text) || previous === '.') {
      const equals = tokens.findLastIndex(({ text }, at) => text === '=' && at < index);
      return expressionAdvice(tokens[equals - 1]?.text ?? 'N');
    }
    if (previous === ',' && token !== first && isAssignment)
      return `A set needs braces: ${first.text} = {…}.`;
    if (/^(==|:=|:)$/.test(next)) return `Write ${token.text} = …, with a single =.`;
    return `Give each constant a value: ${token.text} = 3, ${token.text} = {a, b}, or ${token.text} = ${token.text} for a model value. A set needs braces.`;
  }
  if (isAssignment)
    return `Constants are set in their own section: write CONSTANT before ${first.text}.`;
  if (takes === 'names' || (takes === 'name' && !/^\w/.test(token.text)))
    return `${keyword} takes names, not formulas or arguments. Define Name == … in the spec, and write ${keyword} Name here.`;
  if (takes === 'name' && token !== first)
    return `${keyword} takes one name. Combine several in a definition of the spec.`;
  return 'A cfg consists of sections such as SPECIFICATION Spec (or INIT Init and NEXT Next), CONSTANT N = 3, INVARIANT Name, PROPERTY Name and CHECK_DEADLOCK FALSE.';
}
