/**
 * Converts the Unicode notation of TLA+ to ASCII, which is all that the pinned TLC reads.
 *
 * ASCII symbols are wider, and columns decide where the items of a bulleted list end. Replacing the
 * symbols alone would often give a valid formula with another meaning, so spaces are added too:
 *
 *     A ≜ ∧ ∨ p          A == /\ \/ p
 *           ∨ q                  \/ q
 *         ∧ r                 /\ r
 *
 * An anchor is a token whose column can matter: a ∧ or ∨, or the first token of a line. A block
 * starts at each token in column 1, since that ends every item.
 *
 * Invariants:
 * - Any two anchors of a block compare by column as they did before. This needs no parser, so it
 *   also holds for lists that the user has misaligned, and for text with syntax errors.
 * - Every token keeps its line. Strings keep their value, and comments their words.
 */
import { expandTabs } from '../../../base/errors/diagnostic.ts';
import { expressionTokens, fileTokens, type CodeToken } from './codeTokens.ts';
import { asciiBySymbol, symbolPattern } from './symbols.ts';

export interface AsciiText {
  readonly text: string;
  /** The user's column for a column of `text`. Lines and columns start at 1. */
  writtenColumn(line: number, column: number): number;
}

/** Replaces `width` columns of a line whose tabs have been expanded. */
interface Edit {
  /** Starts at 0. */
  readonly column: number;
  readonly width: number;
  readonly text: string;
}

interface Anchor {
  readonly row: Row;
  readonly column: number;
  /** How many columns the replacements to its left have added. */
  readonly growth: number;
}

interface Row {
  readonly text: string;
  readonly edits: Edit[];
  /** The spaces that have been inserted before its anchors so far. */
  padding: number;
}

const junctions = new Set(['∧', '∨', '/\\', '\\/']);
const operatorCharacter = /[-+*/\\<>=~|:.!?#^&$%@]/;

/** Whether SANY might read a token across the boundary, such as `=<` in `=<<`, or the step `<1>`. */
function mayMerge(left: string, right: string): boolean {
  const [last, first] = [left.slice(-1), right.slice(0, 1)];
  if (/\w/.test(first)) return /[\w\\]/.test(last);
  if (first === '>' && /<\d+$/.test(left)) return true;
  return operatorCharacter.test(last) && operatorCharacter.test(first);
}

/** Enough of the text before a symbol to see the level of a proof step. */
const contextLength = 12;

function replacementOf({ kind, text, offset }: CodeToken, source: string): string {
  // The width of a tab would depend on where the string ends up.
  if (kind === 'string') return text.replaceAll('\t', '\\t');
  const ascii = asciiBySymbol.get(text);
  if (ascii === undefined) return text;
  const before = source.slice(Math.max(0, offset - contextLength), offset);
  const next = source.charAt(offset + 1);
  // A bullet must start its replacement, to stay in its column. Its left neighbour is no operator.
  const prefix = !junctions.has(text) && mayMerge(before, ascii) ? ' ' : '';
  const suffix = mayMerge(ascii, asciiBySymbol.get(next) ?? next) ? ' ' : '';
  return prefix + ascii + suffix;
}

/** Replaces the symbols of each row, and lists the anchors of each block. */
function readRows(
  source: string,
  tokens: readonly CodeToken[],
): { rows: Row[]; blocks: Anchor[][] } {
  const rows: Row[] = [];
  const blocks: Anchor[][] = [[]];
  let next = 0;
  for (const { 1: line = '', index: start } of source.matchAll(/([^\r\n]*)(?:\r\n|\r|\n|$)/g)) {
    const row: Row = { text: expandTabs(line), edits: [], padding: 0 };
    rows.push(row);
    const columnAt = (offset: number): number =>
      row.text === line ? offset - start : expandTabs(source.slice(start, offset)).length;
    let growth = 0;
    let previous: CodeToken | undefined;
    for (; next < tokens.length && tokens[next]!.offset < start + line.length; next++) {
      const token = tokens[next]!;
      const column = columnAt(token.offset);
      // To SANY, an algorithm is a comment.
      const isFirst = previous === undefined || previous.isInAlgorithm !== token.isInAlgorithm;
      if (column === 0 && !token.isInAlgorithm) blocks.push([]);
      if (isFirst || junctions.has(token.text)) blocks.at(-1)!.push({ row, column, growth });
      previous = token;
      const text = replacementOf(token, source);
      if (text === token.text) continue;
      const width = columnAt(token.offset + token.text.length) - column;
      row.edits.push({ column, width, text: text.padEnd(width) });
      growth += Math.max(0, text.length - width);
    }
    if (start + line.length === source.length) break;
  }
  return { rows, blocks };
}

/** Moves all anchors of a column equally far, and at least as far as those to their left. */
function align(block: readonly Anchor[]): void {
  const sorted = block.toSorted((a, b) => a.column - b.column);
  const byColumn = Map.groupBy(sorted, ({ column }) => column);
  let shift = 0;
  for (const [column, anchors] of byColumn) {
    for (const { row, growth } of anchors) shift = Math.max(shift, growth + row.padding);
    for (const { row, growth } of anchors) {
      const spaces = shift - growth - row.padding;
      if (spaces > 0) row.edits.push({ column, width: 0, text: ' '.repeat(spaces) });
      row.padding += spaces;
    }
  }
}

function editedText({ text, edits }: Row): string {
  let result = '';
  let from = 0;
  for (const edit of edits) {
    result += text.slice(from, edit.column) + edit.text;
    from = edit.column + edit.width;
  }
  return result + text.slice(from);
}

function columnBeforeEdits(edits: readonly Edit[], column: number): number {
  let growth = 0;
  for (const edit of edits) {
    const distance = column - growth - edit.column;
    if (distance < 0) break;
    if (distance < edit.text.length) return edit.column + Math.min(distance, edit.width - 1);
    growth += edit.text.length - edit.width;
  }
  return column - growth;
}

function convert(source: string, tokens: readonly CodeToken[]): AsciiText | undefined {
  if (!tokens.some(({ text }) => asciiBySymbol.has(text))) return undefined;
  const { rows, blocks } = readRows(source, tokens);
  for (const block of blocks) align(block);
  for (const { edits } of rows) edits.sort((a, b) => a.column - b.column || a.width - b.width);
  return {
    text: rows.map(editedText).join('\n'),
    writtenColumn: (line, column) => columnBeforeEdits(rows[line - 1]?.edits ?? [], column - 1) + 1,
  };
}

/** Converts a .tla file. Undefined if it has Unicode symbols at most in its strings and prose. */
export function fileToAscii(text: string): AsciiText | undefined {
  return symbolPattern.test(text) ? convert(text, [...fileTokens(text)]) : undefined;
}

/** Converts text without a module header. Text that has no Unicode symbol stays as it is. */
export function expressionToAscii(text: string): AsciiText {
  return convert(text, expressionTokens(text)) ?? { text, writtenColumn: (_, column) => column };
}
