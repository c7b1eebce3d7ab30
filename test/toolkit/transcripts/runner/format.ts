/**
 * Reads and writes a transcript, whose format CONTRIBUTING.md describes:
 *
 *     # A violated invariant is shown with its source line.
 *     $ bisim check Dial.tla --config Low.cfg
 *     exit: 1
 *     gaps: none
 *     ! a line of stderr
 *     | a line of stdout
 *
 * A test run with `--update` writes the output, and a person writes all the rest.
 */

/** What a script or a CI job can depend on. */
export interface Result {
  readonly exitCode: number;
  /** The sorted ids of the gaps that made the run inconclusive. */
  readonly failingGaps: readonly string[];
  /** The sorted ids of all gaps, with notes and accepted ones. */
  readonly gaps: readonly string[];
}

export interface Step {
  /** The line number of the command. */
  readonly line: number;
  /** The comments and blank lines before the command. */
  readonly comments: readonly string[];
  command: string;
  /** Absent in a step that only prepares or shows files, which must exit with 0. */
  expected?: Result;
  /** Each line with its prefix. */
  output: string[];
}

export interface Transcript {
  /** The comments and directives before the first step, as written. */
  readonly header: readonly string[];
  /** Folders that are copied before the transcript's own, relative to it. */
  readonly uses: readonly string[];
  readonly needs: readonly string[];
  /** Vitest's tags. */
  readonly tags: readonly string[];
  readonly masks: readonly RegExp[];
  readonly steps: readonly Step[];
}

const failsMark = ' (fails)';

export function parseTranscript(text: string, path: string): Transcript {
  const lines = text.replace(/\n$/, '').split('\n');
  const firstCommand = lines.findIndex((line) => line.startsWith('$ '));
  if (firstCommand < 0) throw new Error(`${path} has no command`);
  const isDirective = (line: string): boolean => /^(uses|needs|tag|mask): /.test(line);
  const headerLength = lines.slice(0, firstCommand).findLastIndex(isDirective) + 1;
  const header = lines.slice(0, headerLength);
  const stray = header.find((line) => !isDirective(line) && !isComment(line));
  if (stray !== undefined) throw new Error(`${path}: cannot read the line "${stray}"`);
  const valuesOf = (name: string): string[] =>
    header
      .filter((line) => line.startsWith(`${name}: `))
      .map((line) => line.slice(name.length + 2));
  return {
    header,
    uses: valuesOf('uses'),
    needs: valuesOf('needs'),
    tags: valuesOf('tag'),
    masks: valuesOf('mask').map((source) => new RegExp(source, 'gm')),
    steps: parseSteps(lines, headerLength, path),
  };
}

const isComment = (line: string): boolean => line === '' || line.startsWith('#');

function parseSteps(lines: readonly string[], start: number, path: string): Step[] {
  const steps: Step[] = [];
  let comments: string[] = [];
  for (const [index, line] of lines.entries()) {
    if (index < start) continue;
    if (isComment(line)) {
      comments.push(line);
    } else if (line.startsWith('$ ')) {
      steps.push({ line: index + 1, comments, command: line.slice(2), output: [] });
      comments = [];
    } else if (steps.length === 0 || !addLine(steps.at(-1)!, line)) {
      throw new Error(`${path}:${index + 1}: cannot read the line "${line}"`);
    }
  }
  if (comments.some((line) => line !== '')) throw new Error(`${path} ends with a comment`);
  return steps;
}

/** Returns false if the line has no meaning in this step. */
function addLine(step: Step, line: string): boolean {
  const exit = /^exit: (\d+)$/.exec(line);
  if (/^>( |$)/.test(line)) {
    step.command += `\n${line.slice(2)}`;
  } else if (/^[|!]( |$)/.test(line)) {
    step.output.push(line);
  } else if (exit) {
    step.expected = { exitCode: Number(exit[1]), gaps: [], failingGaps: [] };
  } else if (line.startsWith('gaps: ') && step.expected) {
    step.expected = { ...step.expected, ...parseGaps(line.slice('gaps: '.length)) };
  } else {
    return false;
  }
  return true;
}

function parseGaps(text: string): Omit<Result, 'exitCode'> {
  const entries = text === 'none' ? [] : text.split(', ');
  const idOf = (entry: string): string => entry.replace(failsMark, '');
  const failing = entries.filter((entry) => entry.endsWith(failsMark));
  return { gaps: entries.map(idOf).sort(), failingGaps: failing.map(idOf).sort() };
}

export function expectationLines({ exitCode, gaps, failingGaps }: Result): string[] {
  const entries = gaps.map((id) => (failingGaps.includes(id) ? id + failsMark : id));
  return [`exit: ${exitCode}`, `gaps: ${entries.join(', ') || 'none'}`];
}

/** Starts each line of a stream's text with `prefix`. */
export function prefixedLines(prefix: string, text: string): string[] {
  const lines = text === '' ? [] : text.replace(/\n$/, '').split('\n');
  return lines.map((line) => (line === '' ? prefix : `${prefix} ${line}`));
}

function stepLines({ comments, command, expected, output }: Step): string[] {
  const [first, ...continuation] = command.split('\n');
  return [
    ...comments,
    `$ ${first}`,
    ...continuation.map((line) => (line === '' ? '>' : `> ${line}`)),
    ...(expected ? expectationLines(expected) : []),
    ...output,
  ];
}

export function formatTranscript({ header, steps }: Transcript): string {
  const body = steps.flatMap(stepLines);
  const separator = header.length > 0 && body[0] !== '' ? [''] : [];
  return `${[...header, ...separator, ...body].join('\n')}\n`;
}
