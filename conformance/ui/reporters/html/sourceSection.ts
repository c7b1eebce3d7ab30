/** The source of each measured file, coloured by what ran. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import {
  functionFinder,
  startExcuse,
  type CodeBlock,
  type CodeCoverage,
} from '../../../base/codeCoverage/codeCoverage.ts';
import { groupedBy } from '../../../base/collections/groupBy.ts';
import { branchCount, codeText } from '../../../report/text/codeText.ts';
import { markup, type Markup } from '../../../report/viewer/markup.ts';
import type { Section } from './section.ts';

/** Also the name of a CSS class. */
type Shade = 'ran' | 'setup' | 'excused' | 'unrun';
type Paint = Readonly<{ shade: Shade; title: string }>;

/** A larger file is generated, and would take the space of all others. */
const sourceLengthMax = 200_000;
const expandedFilesMax = 3;
const lineBreak = /\r\n|[\n\r\u2028\u2029]/g;
/** Each group is named after its CSS class. A quote in a regular expression may be miscoloured. */
const token =
  /(?<com>\/\/.*|\/\*[^]*?\*\/)|(?<str>'(?:\\.|[^\\'\n])*'|"(?:\\.|[^\\"\n])*"|`(?:\\.|[^\\`])*`)|(?<![.\w$])(?<kw>async|await|break|case|catch|class|const|continue|default|do|else|export|extends|finally|for|function|if|import|interface|let|new|return|switch|throw|try|var|while|yield)\b/g;

export const sourceStyle = `
.source-file{margin:0;border-top:1px solid var(--line)}
.source-file>summary{padding:.45rem 0;overflow-wrap:anywhere}.source-file>summary .code{color:var(--ink);margin-right:.75rem}
.listing{margin:0 0 1rem;padding:.5rem 0 .5rem 3.5rem;overflow-x:auto;background:var(--raised);border-radius:6px;font:.8rem/1.5 var(--mono);tab-size:2}
.listing li{white-space:pre;padding-left:.75rem;border-left:5px solid transparent}.listing li::marker{content:counter(list-item) '  ';color:var(--muted)}
.shades{display:flex;flex-wrap:wrap;gap:.3rem 1.25rem;font-size:.85rem}.shades span{border-left:5px solid;padding:0 .4rem}
:is(.listing,.shades) .ran{border-color:var(--good)}:is(.listing,.shades) .setup{border-color:var(--accent)}
:is(.listing,.shades) .excused{border-color:var(--warn)}:is(.listing,.shades) .unrun{border-color:var(--bad)}
.listing mark{color:inherit}.listing mark.excused,.shades .excused{background:var(--warn-soft);border-bottom:1px dotted var(--warn)}
.listing mark.unrun,.shades .unrun{background:var(--bad-soft);border-bottom:1px solid var(--bad)}
.listing i{font-style:normal}.listing .com{color:var(--muted)}.listing .str{color:var(--good)}.listing .kw{color:var(--accent)}
`;

const legend = markup`<p class="shades"><span class="ran">ran</span><span class="setup">ran only during set-up</span><span class="excused">never ran, and need not</span><span class="unrun">never ran</span></p>`;

export function sourceSections(code: CodeCoverage | undefined): Section[] {
  if (code === undefined || (code.isCutShort && code.blocks.length === 0)) return [];
  const { root = '.' } = code;
  // The last files are the first to be left out of a large report.
  const rank = (blocks: readonly CodeBlock[]): number => Number(blocks.every(({ ran }) => ran));
  const files = groupedBy(code.blocks, ({ file }) => file).sort((a, b) => rank(a) - rank(b));
  const isShort = files.length <= expandedFilesMax && !code.isCutShort;
  const pieces = files.map(
    (blocks) =>
      markup`<details class="source-file"${isShort ? markup` open` : undefined}><summary><span class="code">${blocks[0]!.file}</span> ${branchCount(blocks)}</summary>${listingOf(root, blocks)}</details>\n`,
  );
  const frame = (included: readonly Markup[]): Markup =>
    markup`<p class="lines">${codeText(code)}</p>${included[0] && legend}${included}`;
  return [
    {
      id: 'code',
      title: code.isCutShort ? 'Code, as far as the run got' : 'Code',
      pieces,
      frame,
      pluralNoun: 'files',
      isCollapsed: !isShort,
    },
  ];
}

function listingOf(root: string, blocks: readonly CodeBlock[]): Markup {
  const notice = (reason: string): Markup => markup`<p class="muted">This file ${reason}.</p>`;
  let text: string;
  try {
    text = readFileSync(resolve(root, blocks[0]!.file), 'utf8').replace(lineBreak, '\n').trimEnd();
  } catch {
    return notice('cannot be read');
  }
  if (text.length > sourceLengthMax) return notice('is too large to show');
  const lines = text.split('\n');
  const isInPlace = ({ parent, line, endLine, text: firstLine }: CodeBlock): boolean =>
    endLine <= lines.length && (parent === undefined || lines[line - 1]!.includes(firstLine));
  if (!blocks.every(isInPlace)) return notice('has changed since it ran');
  const lineStarts = [0, ...[...text.matchAll(/\n/g)].map(({ index }) => index + 1)];
  const paints = paintsOf(blocks, lineStarts, text.length);
  const tokens = tokenClassesOf(text);
  const unrun = blocks.filter(({ ran }) => !ran);
  const items = lines.map((line, index) => {
    const start = lineStarts[index]!;
    const end = start + line.length;
    const reasons = unrun.flatMap((block) =>
      block.line === index + 1 ? (block.excuse ?? []) : [],
    );
    return lineItem(line, paints.slice(start, end), tokens.slice(start, end), [
      ...new Set(reasons),
    ]);
  });
  return markup`<ol class="listing" tabindex="0">${items}</ol>`;
}

/** The paint of each character. Code outside functions has none. */
function paintsOf(
  blocks: readonly CodeBlock[],
  lineStarts: readonly number[],
  length: number,
): (Paint | undefined)[] {
  const paints = Array.from<Paint | undefined>({ length });
  const functionOf = functionFinder(blocks);
  for (const block of blocks) {
    const { line, column = 1, endLine, endColumn = 1 } = block;
    const start = lineStarts[line - 1]! + column - 1;
    const end = lineStarts[endLine - 1]! + endColumn - 1;
    // Outer blocks come first, and the outermost one that never ran gives the reason.
    if (block.ran || !isMarked(paints[start]))
      paints.fill(paintOf(block, functionOf(block)), start, end);
  }
  return paints;
}

function paintOf({ ran, excuse, parent }: CodeBlock, { onlyInStart }: CodeBlock): Paint {
  if (ran) return { shade: onlyInStart ? 'setup' : 'ran', title: '' };
  if (excuse !== undefined || onlyInStart)
    return { shade: 'excused', title: excuse ?? startExcuse };
  return { shade: 'unrun', title: parent === undefined ? 'never called' : 'never ran' };
}

const isMarked = (paint: Paint | undefined): boolean =>
  paint?.shade === 'unrun' || paint?.shade === 'excused';

/** The CSS class of each character. */
function tokenClassesOf(text: string): (string | undefined)[] {
  const classes = Array.from<string | undefined>({ length: text.length });
  for (const { 0: found, index, groups = {} } of text.matchAll(token)) {
    const name = Object.keys(groups).find((each) => groups[each] !== undefined);
    classes.fill(name, index, index + found.length);
  }
  return classes;
}

/** The margin shows the worst shade of its line. `reasons` say why parts of it need not run. */
function lineItem(
  line: string,
  paints: readonly (Paint | undefined)[],
  tokens: readonly (string | undefined)[],
  reasons: readonly string[],
): Markup {
  const coloured = (start: number, end: number): Markup[] =>
    runsOf(tokens, start, end).map(({ value, from, to }) =>
      value
        ? markup`<i class="${value}">${line.slice(from, to)}</i>`
        : markup`${line.slice(from, to)}`,
    );
  const indent = line.length - line.trimStart().length;
  const runs = runsOf(paints, indent, line.length);
  const parts = runs.map(({ value, from, to }) =>
    value && isMarked(value)
      ? markup`<mark class="${value.shade}" title="${value.title}">${coloured(from, to)}</mark>`
      : markup`${coloured(from, to)}`,
  );
  const worstFirst: Shade[] = ['unrun', 'excused', 'ran', 'setup'];
  const shade = worstFirst.find((each) => runs.some(({ value }) => value?.shade === each));
  const notes = reasons.map((reason) => markup` <small class="muted">← ${reason}</small>`);
  return markup`<li${shade && markup` class="${shade}"`}>${line.slice(0, indent)}${parts}${notes}</li>`;
}

/** Splits a range of a list wherever the value changes. */
function runsOf<T>(
  values: readonly T[],
  start: number,
  end: number,
): { value: T; from: number; to: number }[] {
  const runs: { value: T; from: number; to: number }[] = [];
  for (let index = start; index < end; index += 1) {
    const last = runs.at(-1);
    if (last !== undefined && last.value === values[index]) last.to += 1;
    else runs.push({ value: values[index]!, from: index, to: index + 1 });
  }
  return runs;
}
