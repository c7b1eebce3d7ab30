/**
 * Finds the mistake in a cfg that does not parse. A cfg ignores line ends, so its parser often fails
 * some way behind the mistake. People write one entry a line, and the rules read it that way.
 */
import { sectionList, sectionOf } from '../../tlc/cfgSections.ts';
import type { CfgToken } from '../../tlc/cfgTokens.ts';
import { closestName } from '../../../base/text/closestName.ts';

const keywords = sectionList.flatMap((section) => section.keywords);
const abbreviations: ReadonlyMap<string, string> = new Map([
  ['SPEC', 'SPECIFICATION'],
  ['INV', 'INVARIANT'],
  ['CONST', 'CONSTANT'],
  ['CHECK', 'CHECK_DEADLOCK'],
  ['DEADLOCK', 'CHECK_DEADLOCK'],
  ['LIVENESS', 'PROPERTY'],
  ['TEMPORAL', 'PROPERTY'],
  ['INITIAL', 'INIT'],
]);

export const sectionsAdvice =
  'A cfg consists of sections such as SPECIFICATION Spec (or INIT Init and NEXT Next), CONSTANT N = 3, INVARIANT Name, PROPERTY Name and CHECK_DEADLOCK FALSE.';

/** Advice for a word that stands where a keyword would, if it resembles one or belongs elsewhere. */
export function keywordAdvice(word: string): string | undefined {
  if (sectionOf(word)) return undefined;
  if (/^(VARIABLES?|EXTENDS|ASSUME|THEOREM|MODULE)$/.test(word))
    return `${word} belongs in the spec: remove this line.`;
  if (/^(FAIR(NESS)?|[WS]F_)$/.test(word))
    return 'Fairness is part of the formula that SPECIFICATION names: Spec == Init /\\ [][Next]_vars /\\ WF_vars(Next).';
  const intended = abbreviations.get(word.toUpperCase()) ?? closestName(word, keywords);
  if (intended === 'CHECK_DEADLOCK') return 'Write CHECK_DEADLOCK FALSE or CHECK_DEADLOCK TRUE.';
  return intended && `Write ${intended} instead of ${word}.`;
}

export const expressionAdvice = (name: string): string =>
  `A cfg holds only integers, strings, model values and sets of them. Define ${name}Value == … in the spec, and write ${name} <- ${name}Value here.`;

export interface CfgMistake {
  readonly token: CfgToken;
  /** Absent if the parser's own message describes the mistake. */
  readonly problem?: string;
  readonly fix: string;
}

/** The tokens of one line, up to the next keyword, without their own. */
interface Entry {
  readonly keyword: CfgToken | undefined;
  readonly tokens: CfgToken[];
}

const isWord = (token: CfgToken | undefined): boolean => /^\w*[A-Za-z]/.test(token?.text ?? '');
const isSign = (token: CfgToken | undefined): boolean => /^(=|<-)$/.test(token?.text ?? '');

/** An entry continues on the next line while a brace is open. */
function entriesOf(tokens: readonly CfgToken[]): Entry[] {
  const entries: Entry[] = [];
  let [line, depth] = [0, 0];
  for (const token of tokens) {
    const last = entries.at(-1);
    if (sectionOf(token.text)) {
      entries.push({ keyword: token, tokens: [] });
      depth = 0;
    } else if (last && (token.line === line || depth > 0 || last.tokens.length === 0))
      last.tokens.push(token);
    else entries.push({ keyword: last?.keyword, tokens: [token] });
    depth += Number(token.text === '{') - Number(token.text === '}');
    line = token.line;
  }
  return entries;
}

/** `failed` is where the parser failed. */
export function findCfgMistake(tokens: readonly CfgToken[], failed: CfgToken): CfgMistake {
  const entries = entriesOf(tokens);
  const at = entries.findIndex((each) => each.keyword === failed || each.tokens.includes(failed));
  const own = entries[at]!;
  const before = entries[at - 1];
  // An entry that lacks its last part takes the start of the next one for it.
  const unfinished = (before && missingPart(before, own)) ?? missingPart(own, entries[at + 1]);
  const found = unclosedBrace(tokens) ?? unfinished ?? foreignText(own) ?? wrongEntry(own, failed);
  return found ?? { token: failed, fix: sectionsAdvice };
}

function unclosedBrace(tokens: readonly CfgToken[]): CfgMistake | undefined {
  const open: CfgToken[] = [];
  for (const token of tokens) {
    if (token.text === '{') open.push(token);
    else if (token.text === '}') open.pop();
  }
  const [token] = open;
  return (
    token && { token, problem: 'this { is never closed', fix: 'After the last element, add the }.' }
  );
}

function missingPart({ keyword, tokens }: Entry, next: Entry | undefined): CfgMistake | undefined {
  const last = tokens.at(-1);
  if (keyword && last === undefined && sectionOf(keyword.text)!.takes === 'name') {
    const fix = `Write the name of a definition of the spec after ${keyword.text}.`;
    return { token: keyword, problem: `${keyword.text} names nothing`, fix };
  }
  const isContinued = next !== undefined && next.keyword === keyword && !isSign(next.tokens[1]);
  if (!isSign(last) || !isWord(tokens.at(-2)) || isContinued) return undefined;
  const { text: name } = tokens.at(-2)!;
  return { token: last!, problem: `${name} has no value`, fix: valueAdvice(name) };
}

const valueAdvice = (name: string): string =>
  `Give it a value: a number as in ${name} = 3, a set as in ${name} = {a, b}, or a model value as in ${name} = ${name}.`;

function foreignText({ keyword, tokens }: Entry): CfgMistake | undefined {
  const [first, second] = tokens;
  if (first === undefined) return undefined;
  if (/^(-{4}|={4})/.test(first.text))
    return { token: first, problem: 'a cfg is not a module', fix: 'Remove this line.' };
  const followsKeyword = keyword?.line === first.line;
  // In `INVARIANT x # 0`, the # is an operator.
  const isFormula = tokens.length === 3 && second!.text === '#';
  const comment = tokens.find(
    ({ text }, i) =>
      /^(\/\/|--)$/.test(text) || (text === '#' && !isFormula) || (i === 0 && /^[/%]$/.test(text)),
  );
  if (comment !== undefined) {
    const problem = `${comment.text} does not start a comment in a cfg`;
    return { token: comment, problem, fix: 'Start the comment with \\*.' };
  }
  if (followsKeyword && /^(==?|:)$/.test(first.text))
    return { token: first, fix: `Remove the ${first.text} after ${keyword.text}.` };
  const isAssignment = isSign(second) && !/^[A-Z_]{4,}$/.test(first.text);
  const fix = followsKeyword || isAssignment ? undefined : keywordAdvice(first.text);
  return fix === undefined
    ? undefined
    : { token: first, problem: `${first.text} is not a keyword of a cfg`, fix };
}

function wrongEntry({ keyword, tokens }: Entry, token: CfgToken): CfgMistake | undefined {
  const [first, second] = tokens;
  const section = keyword?.text ?? '';
  const takes = sectionOf(section)?.takes;
  if (takes === 'constants') return wrongConstant(tokens, token);
  if (isSign(second) && keyword?.line !== first!.line)
    return {
      token,
      fix: `Constants are set in their own section: write CONSTANT before ${first!.text}.`,
    };
  if (takes === 'boolean' && token === keyword)
    return { token, fix: 'Write it once, as CHECK_DEADLOCK FALSE or CHECK_DEADLOCK TRUE.' };
  if (token === keyword) return { token, fix: `Give ${section} only once.` };
  if (takes === undefined || takes === 'boolean') return undefined;
  if (token.text.startsWith('"')) return { token, fix: 'Write the name without quotes.' };
  const names = tokens.filter(({ text }) => !/^(\/\\|&&|,)$/.test(text));
  if (!names.every(isWord))
    return {
      token,
      fix: `${section} takes names, not formulas or arguments. Define Name == … in the spec, and write ${section} Name here.`,
    };
  if (takes !== 'name')
    return {
      token,
      fix: `List the names with only spaces between them: ${names.map(({ text }) => text).join(' ')}`,
    };
  const fix = `${section} takes one name. Combine several in a definition of the spec.`;
  return token === first ? undefined : { token, fix };
}

function wrongConstant(tokens: readonly CfgToken[], token: CfgToken): CfgMistake | undefined {
  const signIndex = tokens.findLastIndex((each, i) => isSign(each) && i <= tokens.indexOf(token));
  const isNewEntry =
    isWord(token) && /^(==|:=|:|\\)$/.test(tokens[tokens.indexOf(token) + 1]?.text ?? '');
  const [name, sign, ...value] = tokens.slice(
    isNewEntry ? tokens.indexOf(token) : Math.max(0, signIndex - 1),
  );
  if (name === undefined || !isWord(name)) return undefined;
  if (sign !== undefined && /^(==|:=|:|\\)$/.test(sign.text))
    return { token: name, fix: `Write ${name.text} = …, with a single =.` };
  if (!isSign(sign)) {
    const isList = tokens.every((each) => isWord(each) || each.text === ',');
    const other = isList
      ? ` If ${name.text} is a formula to check, write INVARIANT or PROPERTY before it.`
      : '';
    return { token: name, fix: valueAdvice(name.text) + other };
  }
  const text = value.map((each) => each.text).join(' ');
  const fail = (problem: string, fix: string): CfgMistake => ({
    token: value[0] ?? name,
    problem: `the value of ${name.text} ${problem}`,
    fix,
  });
  if (sign!.text === '<-' && !isWord(value[0]))
    return fail(
      'is not the name of a definition, which <- needs',
      `To give a value, write ${name.text} = ….`,
    );
  if (/^\d+ \. \d+$/.test(text))
    return fail('is not an integer', 'TLC has no fractions. Use integers in a smaller unit.');
  if (text.startsWith("'")) return fail('has single quotes', 'Write strings in double quotes.');
  if (/^("[^"]*"|\w+)( , ("[^"]*"|\w+))+$/.test(text))
    return fail(
      'is a list without braces',
      `If it is a set, write ${name.text} = {${text.replaceAll(' ,', ',')}}.`,
    );
  if (value.at(-1)?.text === '}' && !text.includes('{')) return fail('lacks its {', 'Add the {.');
  return isWord(token) && value.at(-1) === token && /^(\}|,)$/.test(value.at(-2)?.text ?? '')
    ? { token, fix: valueAdvice(token.text) }
    : fail('is an expression', expressionAdvice(name.text));
}
