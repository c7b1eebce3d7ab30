/**
 * Maps ranges of a module's checked text, which has a translation, to the text that the user wrote.
 *
 * Invariant: mapping a range twice gives the same result as mapping it once, so no caller needs to
 * know whether a location has been mapped. A translation that is in the user's file maps to the
 * algorithm, which maps to itself. One that is not is moved by blank lines beyond the end of that
 * file (`placeTranslation`), so that a line number belongs to only one of the two texts.
 */
import { expandTabs, type SourceRange } from '../../base/errors/diagnostic.ts';
import type { Origin } from './origin.ts';
import type { TranslatorFault } from './translatorFaults.ts';
import {
  readMapping,
  type MappingGroup,
  type MappingLeaf,
  type MappingNode,
  type Position,
  type Region,
  type TranslatorMapping,
} from './translatorMapping.ts';

/** A module as the translator has rewritten it, and the mapping as the translator prints it. */
export interface Translation {
  readonly text: string;
  readonly mapping: string;
  /** Set if the text does not mean what the algorithm says. */
  readonly fault?: TranslatorFault | undefined;
}

const linesOf = (text: string): string[] => text.split(/\r\n|\r|\n/);

/** The indexes of the two lines that enclose a translation. They are -1 if there is none. */
function markersIn(lines: readonly string[]): { begin: number; end: number } {
  const begin = lines.findIndex((line) => /BEGIN\s+TRANSLATION/.test(line));
  const end = lines.findIndex(
    (line, i) => begin >= 0 && i > begin && /END\s+TRANSLATION/.test(line),
  );
  return { begin, end };
}

/** The text to check in place of `written`. */
export function placeTranslation(written: string, { text }: Translation): string {
  if (text === written) return text;
  const lines = linesOf(text);
  const { begin } = markersIn(lines);
  const padding = '\n'.repeat(Math.max(0, linesOf(written).length - begin));
  return lines.with(begin, padding + lines[begin]!).join('\n');
}

/** The user's text with the translation of another, in which its lines are `offset` further down. */
export function withTranslation(written: string, translated: string, offset: number): string {
  const [lines, fresh] = [linesOf(written), linesOf(translated).slice(offset)];
  const [stored, { begin, end }] = [markersIn(lines), markersIn(fresh)];
  const [from, to] = stored.end >= 0 ? [stored.begin, stored.end + 1] : [begin, begin];
  return [...lines.slice(0, from), ...fresh.slice(begin, end + 1), ...lines.slice(to)].join('\n');
}

const withoutSpaces = (text: string): string => text.replace(/\s/g, '');

/**
 * Identifies each line by its definition and its text, without what depends on the layout or on the
 * translator's version. A stored translation can then be matched with the one that has the mapping.
 */
function lineKeys(lines: readonly string[]): string[] {
  const counts = new Map<string, number>();
  let definition = '';
  return lines.map((line) => {
    definition = /^\w+/.exec(line)?.[0] ?? definition;
    const text = withoutSpaces(line).replace(/(UNCHANGED|assertionatline).*/, '$1');
    const key = `${definition} ${text}`;
    counts.set(key, (counts.get(key) ?? 0) + 1);
    return `${key} ${counts.get(key)}`;
  });
}

/** The offset in `to` of the character at this offset of `from`, if only spaces differ. */
function matchingOffset(from: string, offset: number, to: string): number {
  if (from === to) return offset;
  let remaining = withoutSpaces(from.slice(0, offset)).length;
  for (const { index } of to.matchAll(/\S/g)) if (remaining-- === 0) return index;
  return to.length - 1;
}

const compare = (a: Position, b: Position): number => a.line - b.line || a.column - b.column;

export class AlgorithmMap {
  /** The user's text, followed by the lines that only the checked text has. */
  readonly shownText: string;
  readonly fault: TranslatorFault | undefined;
  readonly #written: readonly string[];
  readonly #checked: readonly string[];
  readonly #markers: { readonly begin: number; readonly end: number };
  /** The lines that the mapping describes. */
  readonly #translated: readonly string[];
  /** For each line of the checked translation, the index of the same line in `#translated`. */
  readonly #matches: readonly (number | undefined)[];
  readonly #mapping: TranslatorMapping;
  /** How far the text below the translation has moved. */
  readonly #movedBy: number;
  readonly #algorithm: Region;
  /** The translator counts lines without the old translation, which may precede the algorithm. */
  readonly #skippedLines: number;

  constructor(
    readonly writtenText: string,
    readonly checkedText: string,
    { text, mapping, fault }: Translation,
  ) {
    this.fault = fault;
    const [written, checked, fresh] = [linesOf(writtenText), linesOf(checkedText), linesOf(text)];
    this.shownText = [...written, ...checked.slice(written.length)].join('\n');
    this.#written = written.map(expandTabs);
    this.#checked = checked.map(expandTabs);
    this.#markers = markersIn(checked);
    const [stored, { begin, end }] = [markersIn(written), markersIn(fresh)];
    this.#translated = fresh.slice(begin + 1, end);
    const indexByKey = new Map(lineKeys(this.#translated).map((key, i) => [key, i]));
    const keys = lineKeys(checked.slice(this.#markers.begin + 1, this.#markers.end));
    this.#matches = keys.map((key) => indexByKey.get(key));
    this.#mapping = readMapping(mapping);
    this.#movedBy = this.#markers.end - (stored.end >= 0 ? stored.end : begin - 1);
    const start = /--(?:fair\b(?:\s+algorithm)?|algorithm)/;
    const line = Math.max(
      0,
      written.findIndex((each) => start.test(each)),
    );
    const { index: column, 0: keyword } = start.exec(this.#written[line]!) ?? { index: 0, 0: '' };
    this.#algorithm = { begin: { line, column }, end: { line, column: column + keyword.length } };
    this.#skippedLines = stored.end >= 0 && stored.end < line ? stored.end - stored.begin - 1 : 0;
  }

  /** Whether another text, such as a mutant of the checked one, has its translation in the same lines. */
  fits(text: string): boolean {
    return markersIn(linesOf(text)).end === this.#markers.end;
  }

  /** The first line of the algorithm whose translation the checked text lacks, if there is one. */
  firstUntranslatedLine(): number | undefined {
    const matched = new Set(this.#matches);
    const [region] = this.#mapping.leavesByLine.flatMap((leaves, row) =>
      matched.has(row) || /^(VARIABLES|vars) /.test(this.#translated[row] ?? '')
        ? []
        : leaves.flatMap((leaf) => leaf.region ?? []),
    );
    return region && this.#at(region, 'part').line;
  }

  /** Undefined if the range is where the user wrote it. So is a translation that was edited by hand. */
  originOf(range: SourceRange): Origin | undefined {
    const { line, column, endLine = line, endColumn = column } = range;
    const { begin, end } = this.#markers;
    if (line > end + 1) {
      if (this.#movedBy === 0) return undefined;
      const moved = { line: line - this.#movedBy, endLine: endLine - this.#movedBy };
      return { ...moved, column, endColumn, kind: 'moved' };
    }
    if (line <= begin) return undefined;
    const origin = this.#translatedOrigin({ line, column }, { line: endLine, column: endColumn });
    return origin ?? (this.#movedBy === 0 ? undefined : this.#at(this.#algorithm, 'generated'));
  }

  /** The line of the user's file for the first token of a line. */
  writtenLine(line: number): number {
    const text = this.#checked[line - 1] ?? '';
    const column = /^\s*(?:(?:\/\\|\\\/|THEN|ELSE)\s+)*/.exec(text)![0].length + 1;
    return this.originOf({ line, column })?.line ?? line;
  }

  /** A line of the user's file, with its tabs expanded. */
  line(number: number): string {
    return this.#written[number - 1] ?? '';
  }

  /** Converts a position of the checked text to one of `#translated`. */
  #inTranslation({ line, column }: Position): Position | undefined {
    const row = this.#matches[line - this.#markers.begin - 2];
    if (row === undefined) return undefined;
    const offset = matchingOffset(this.#checked[line - 1]!, column - 1, this.#translated[row]!);
    return { line: row, column: offset };
  }

  /** The leaf that has the position, or else the nearest before it on its line. */
  #leafAt({ line, column }: Position): MappingLeaf | undefined {
    const leaves = this.#mapping.leavesByLine[line] ?? [];
    return leaves.findLast(({ from }) => from <= column) ?? leaves[0];
  }

  #translatedOrigin(start: Position, stop: Position): Origin | undefined {
    const from = this.#inTranslation(start);
    const first = from && this.#leafAt(from);
    if (from === undefined || first === undefined) return undefined;
    const to = this.#inTranslation(stop);
    const last = to && this.#leafAt(to);
    if (to === undefined || last === undefined || last.index < first.index)
      return this.#generatedBy(first.parent);
    const group = commonGroup(first, last);
    const [left, right] = [childAbove(first, group), childAbove(last, group)];
    const { children } = group;
    const covered = children.slice(children.indexOf(left), children.indexOf(right) + 1);
    const isWhole = first.index === group.firstLeaf && last.index === group.lastLeaf;
    const regions = covered.flatMap(({ region }) => region ?? []);
    const isExpression =
      regions.length === covered.length && compare(regions[0]!.begin, regions.at(-1)!.end) <= 0;
    if (!isExpression)
      return isWhole && group.region
        ? this.#at(group.region, 'statement')
        : this.#generatedBy(group);
    const region = { begin: regions[0]!.begin, end: regions.at(-1)!.end };
    const isPart = from.column > first.from || to.column < last.to - 1;
    const origin = this.#at(this.#withWholeString(region), isPart ? 'part' : 'expression');
    const argument = this.#mapping.leaves
      .slice(first.index, last.index + 1)
      .find((leaf) => leaf.region !== undefined && leaf.region.begin.line > region.end.line);
    return argument ? { ...origin, callLine: this.#at(argument.region!, 'part').line } : origin;
  }

  /** The translator measures a string without its quotes, so a region may end within one. */
  #withWholeString({ begin, end }: Region): Region {
    const text = this.#written[end.line + this.#skippedLines] ?? '';
    const start = begin.line === end.line ? begin.column : 0;
    for (const { index, 0: literal } of text.slice(start).matchAll(/"(?:[^"\\]|\\.)*"/g)) {
      const [from, to] = [start + index, start + index + literal.length];
      const isCut = from < end.column || (from === end.column && compare(begin, end) === 0);
      if (isCut && end.column < to) return { begin, end: { line: end.line, column: to } };
    }
    return { begin, end };
  }

  /** What is generated for a labelled statement is shown at its label. */
  #generatedBy({ region }: MappingGroup): Origin {
    if (region === undefined) return this.#at(this.#algorithm, 'generated');
    const origin = this.#at(region, 'generated');
    const label = /^\w+\s*:(?!=)/.exec(this.line(origin.line).slice(origin.column - 1))?.[0];
    return label === undefined
      ? origin
      : { ...origin, endLine: origin.line, endColumn: origin.column + label.length - 1 };
  }

  #at(region: Region, kind: Origin['kind']): Origin {
    const { begin, end } = kind === 'statement' ? this.#withWholeString(region) : region;
    const offset = 1 + (region === this.#algorithm ? 0 : this.#skippedLines);
    const [line, column] = [begin.line + offset, begin.column + 1];
    return compare(begin, end) < 0
      ? { line, column, endLine: end.line + offset, endColumn: end.column, kind }
      : { line, column, endLine: line, endColumn: column, kind };
  }
}

function commonGroup(first: MappingLeaf, last: MappingLeaf): MappingGroup {
  let group = first.parent;
  while (group.parent !== undefined && group.lastLeaf < last.index) group = group.parent;
  return group;
}

function childAbove(leaf: MappingLeaf, group: MappingGroup): MappingNode {
  let node: MappingNode = leaf;
  while (node.parent !== group) node = node.parent!;
  return node;
}

const mapsMax = 64;
const mapsByCheckedText = new Map<string, AlgorithmMap>();

/** Makes the map known to the calling thread, as `refreshTranslations` does for a spec's modules. */
export function registerAlgorithmMap(map: AlgorithmMap): void {
  mapsByCheckedText.delete(map.checkedText);
  mapsByCheckedText.set(map.checkedText, map);
  if (mapsByCheckedText.size > mapsMax)
    mapsByCheckedText.delete(mapsByCheckedText.keys().next().value!);
}

/** Maps are found by content, so a temporary copy of a module has the same one. */
export const algorithmMapOf = (checkedText: string): AlgorithmMap | undefined =>
  mapsByCheckedText.get(checkedText);
