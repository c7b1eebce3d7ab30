/**
 * A message about a place in the user's spec or cfg, and its form in a terminal:
 *
 *     Queue.tla:9:17: error: queue has no index 0
 *       9 | Pop == /\ out' = queue[0]
 *         |                  ^^^^^^^^
 *       queue = <<"a">>
 *     next: Sequences start at index 1: write queue[1].
 *
 * A diagnostic is plain data, so it can be cached, sent to a worker and printed as JSON. Its schema
 * is in `results/schemas/diagnostic.ts`, and reporters receive it as a problem (`results/problem.ts`).
 */
import { shorten } from '../text/shorten.ts';

/** Lines and columns start at 1, and the end is inclusive. A tab advances to a multiple of 8. */
export interface SourceRange {
  readonly line: number;
  readonly column: number;
  readonly endLine?: number | undefined;
  readonly endColumn?: number | undefined;
}

export interface Excerpt {
  readonly file?: string | undefined;
  readonly line?: number | undefined;
  readonly column?: number | undefined;
  readonly endLine?: number | undefined;
  readonly endColumn?: number | undefined;
  /** The text of `line`, with its tabs expanded. */
  readonly source?: string | undefined;
}

/** A part of a spec, of code or of a recording, with what is known about it. */
export interface Place extends Excerpt {
  /** Why the place matters, as in "the spec defines Acquire here". */
  readonly label?: string | undefined;
  /** The expressions involved and their values, both as TLA+ text. */
  readonly values?: readonly { readonly name: string; readonly value: string }[] | undefined;
  /** For a place in a PlusCal macro: the line of the macro's call. */
  readonly callLine?: number | undefined;
  /** Further facts, such as a related location or the original text of SANY or TLC. */
  readonly notes?: readonly string[] | undefined;
}

export type Severity = 'error' | 'warning' | 'note';

export interface Diagnostic extends Omit<Place, 'label'> {
  readonly severity: Severity;
  /** What is wrong, without the location. */
  readonly message: string;
  /** The likely correction. */
  readonly fix?: string | undefined;
}

const tabWidth = 8;
const sourceWidthMax = 160;
const valueLengthMax = 400;

export function expandTabs(line: string): string {
  if (!line.includes('\t')) return line;
  let expanded = '';
  for (const char of line) {
    expanded += char === '\t' ? ' '.repeat(tabWidth - (expanded.length % tabWidth)) : char;
  }
  return expanded;
}

/** The fields of a diagnostic that point at `range` of a file. `text` is the whole file. */
export function excerptAt(file: string, text: string | undefined, range: SourceRange): Excerpt {
  const { line, column, endLine, endColumn } = range;
  const source = text?.split(/\r\n|\r|\n/, line)[line - 1];
  return {
    file,
    line,
    column,
    ...(endColumn === undefined ? {} : { endLine: endLine ?? line, endColumn }),
    ...(source === undefined ? {} : { source: expandTabs(source).trimEnd() }),
  };
}

/** Returns `file:line:column: `, or as much of it as is known. */
export function locationPrefix({ file, line, column }: Excerpt): string {
  if (file === undefined) return '';
  return `${[file, line, column].filter((part) => part !== undefined).join(':')}: `;
}

/** The whole diagnostic, without a final newline. */
export function formatDiagnostic(diagnostic: Diagnostic): string {
  const { severity, message, fix } = diagnostic;
  return [
    escapeControlCharacters(`${locationPrefix(diagnostic)}${severity}: ${message}`),
    ...detailLines(diagnostic),
    ...(fix === undefined ? [] : [escapeControlCharacters(`next: ${fix}`)]),
  ].join('\n');
}

/**
 * The message of an exception: the location, the problem and its details. The file is named without
 * its folder, so that the text is the same wherever the command runs.
 */
export function exceptionMessage(diagnostic: Diagnostic): string {
  return [exceptionSummary(diagnostic), ...detailLines(diagnostic)].join('\n');
}

/** The location and the problem, without the details. */
export function exceptionSummary(diagnostic: Diagnostic): string {
  const file = diagnostic.file?.split(/[\\/]/).at(-1);
  return locationPrefix({ ...diagnostic, file }) + diagnostic.message;
}

/** The source line, its marker, the values and the notes, for a caller with a heading of its own. */
export function detailLines(place: Place): string[] {
  const { values = [], notes = [] } = place;
  return [
    ...excerptLines(place),
    ...values.map(({ name, value }) => `${name} = ${shorten(value, valueLengthMax)}`),
    ...notes.flatMap((note) => note.split('\n')),
  ].map((line) => `  ${escapeControlCharacters(line)}`);
}

/** A place without a label only locates the problem, and adds nothing to its text. */
export function placeLines(place: Place): string[] {
  if (place.label === undefined) return [];
  return [locationPrefix(place) + place.label, ...detailLines(place)];
}

/** A range of several lines is marked to the end of its first line. */
function excerptLines({ source, line, column = 1, endLine, endColumn }: Excerpt): string[] {
  if (source === undefined || line === undefined) return [];
  const end = (endLine ?? line) > line ? source.length : (endColumn ?? column);
  // A long line is cut to a window that contains the start of the marker.
  const skipped = column > sourceWidthMax * 0.75 ? column - sourceWidthMax / 2 : 0;
  const window = skipped === 0 ? source : `…${source.slice(skipped + 1)}`;
  // The replacement is one column wide, so that the marker stays aligned.
  const shown = shorten(window, sourceWidthMax).replace(controlCharacters, '\ufffd');
  const start = Math.max(0, column - 1 - skipped);
  const width = Math.max(1, Math.min(end - skipped, shown.length) - start);
  const gutter = ' '.repeat(String(line).length);
  return [`${line} | ${shown}`, `${gutter} | ${' '.repeat(start)}${'^'.repeat(width)}`];
}

const controlCharacters = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f]/g;

/** Messages quote arbitrary files, which must not control the terminal. */
export function escapeControlCharacters(text: string): string {
  return text.replace(controlCharacters, (char) => {
    return `\\x${char.charCodeAt(0).toString(16).padStart(2, '0')}`;
  });
}
