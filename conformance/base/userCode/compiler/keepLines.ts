/**
 * Moves compiled code to the lines of its source, so that a stack frame names the right line without
 * a source map. The code must have no line comments, and end its statements with semicolons.
 */
import { decode, encode, type SourceMapSegment } from '@jridgewell/sourcemap-codec';
import { partitionPoint } from '../../collections/partitionPoint.ts';
import { findNodes, parseSource, typescript, type TS } from './typescript.ts';

interface MappedCode {
  readonly code: string;
  readonly mappings: string;
}

/** A part of a compiled line that comes from one line of the source. Lines and columns count from 0. */
interface Piece {
  readonly text: string;
  readonly column: number;
  readonly segments: readonly SourceMapSegment[];
  /** The line break before it, if that is part of a literal and so must stay. */
  readonly literalBreak?: string | undefined;
}

export function keepLines(compiled: MappedCode, source: TS.SourceFile): MappedCode {
  const pieces = piecesOf(compiled, source);
  const targetLines = longestAscent(pieces.map(({ segments }) => segments[0]?.[2]));
  const segmentsByLine: SourceMapSegment[][] = [[]];
  let code = '';
  let lineStart = 0;
  const breakLine = (lineBreak: string): void => {
    code += lineBreak;
    lineStart = code.length;
    segmentsByLine.push([]);
  };
  for (const [i, { text, column, segments, literalBreak }] of pieces.entries()) {
    if (literalBreak === undefined) {
      code += ' ';
      while (segmentsByLine.length <= (targetLines.get(i) ?? 0)) breakLine('\n');
    } else breakLine(literalBreak);
    const start = code.length - lineStart;
    const line = segmentsByLine.at(-1)!;
    // Ends the last mapping of the previous piece, so that generated code has no source.
    if (segments[0]?.[0] !== column) line.push([start]);
    for (const [from, ...origin] of segments)
      line.push([start + from - column, ...origin] as SourceMapSegment);
    code += text;
  }
  // Node misreads a segment without a source at the very end.
  return { code, mappings: `${encode(segmentsByLine)};` };
}

function piecesOf({ code, mappings }: MappedCode, source: TS.SourceFile): Piece[] {
  const segmentsByLine = decode(mappings);
  const hasLongLiterals = linesInLiterals(source).size > 0;
  const inLiterals = hasLongLiterals ? linesInLiterals(parseSource('code.js', code)) : undefined;
  const breaks = code.match(lineBreaks) ?? [];
  return code.split(lineBreaks).flatMap((text, line) => {
    const [first, ...rest] = splitLine(text, segmentsByLine[line] ?? []);
    const literalBreak = inLiterals?.has(line) ? breaks[line - 1] : undefined;
    return [{ ...first!, literalBreak }, ...rest];
  });
}

const lineBreaks = /\r\n|[\n\r\u2028\u2029]/g;
/** A line break after one of these tokens never inserts a semicolon. */
const breakableEnd = /(?:[([]|[,=>] )$/;

/** The compiler prints a list of arguments on one line, however the source has it. */
function splitLine(text: string, segments: readonly SourceMapSegment[]): Piece[] {
  const starts = [{ column: 0, segments: [] as SourceMapSegment[] }];
  for (const segment of segments) {
    const [column, , sourceLine = 0] = segment;
    const isLater = sourceLine > (starts.at(-1)!.segments[0]?.[2] ?? Infinity);
    if (isLater && breakableEnd.test(text.substring(column - 2, column)))
      starts.push({ column, segments: [] });
    starts.at(-1)!.segments.push(segment);
  }
  return starts.map((each, i) => ({
    ...each,
    text: text.slice(each.column, starts[i + 1]?.column),
  }));
}

/** The lines that begin inside a template or a string. */
function linesInLiterals(file: TS.SourceFile): Set<number> {
  const ts = typescript();
  const lineAt = (offset: number): number => file.getLineAndCharacterOfPosition(offset).line;
  const isText = (node: TS.Node): boolean =>
    ts.isTemplateLiteralToken(node) || ts.isStringLiteral(node);
  const lines = new Set<number>();
  for (const node of findNodes(file, isText)) {
    const last = lineAt(node.end);
    for (let line = lineAt(node.getStart(file)) + 1; line <= last; line += 1) lines.add(line);
  }
  return lines;
}

interface Step {
  readonly index: number;
  readonly value: number;
  readonly previous: Step | undefined;
}

/**
 * A longest subsequence that never decreases, by index. Code that the compiler has moved, such as a
 * hoisted export, is left out of it, and so does not push down the code that follows.
 */
function longestAscent(values: readonly (number | undefined)[]): Map<number, number> {
  const ends: Step[] = [];
  for (const [index, value] of values.entries()) {
    if (value === undefined) continue;
    const length = partitionPoint(ends, (end) => end.value <= value);
    ends[length] = { index, value, previous: ends[length - 1] };
  }
  const kept = new Map<number, number>();
  for (let step = ends.at(-1); step; step = step.previous) kept.set(step.index, step.value);
  return kept;
}
