/**
 * Reads and writes a transcript, whose format CONTRIBUTING.md describes:
 *
 *     # A violated invariant is shown with its source line.
 *     $ bisim check Dial.tla --config Low.cfg
 *     exit: 1
 *     gaps: none
 *     56a2622f: exit 1
 *     3d5b59af: exit 1
 *     e0f6f556: exit 0
 *       wrong: it did not evaluate the invariant
 *     ! a line of stderr
 *     | a line of stdout
 *
 * Each kind of line has one author. A test run with `--update` writes the output, `record.ts` writes
 * what the releases did, and a person writes all the rest.
 */

/** The releases that run every transcript, newest first. */
export const releases = ['56a2622f', '3d5b59af', 'e0f6f556'] as const;
export type Release = (typeof releases)[number];

/** What a script or a CI job can depend on. */
export interface Result {
  readonly exitCode: number;
  /** The sorted ids of the gaps that made the run inconclusive. */
  readonly failingGaps: readonly string[];
}

export interface ResultWithGaps extends Result {
  /** The sorted ids of all gaps, with notes and accepted ones. */
  readonly gaps: readonly string[];
}

export interface Reason {
  readonly kind: 'wrong' | 'refused' | 'disagree';
  readonly explanation: string;
}

export interface ReleasedResult extends Result {
  /** Why today's result may differ from this one. */
  reason?: Reason | undefined;
}

export interface Step {
  /** The line number of the command. */
  readonly line: number;
  /** The comments and blank lines before the command. */
  readonly comments: readonly string[];
  command: string;
  /** Absent in a step that only prepares or shows files, which must exit with 0. */
  expected?: ResultWithGaps;
  readonly released: Partial<Record<Release, ReleasedResult>>;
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
  /** The hash of the inputs and commands that the releases ran. */
  recordedInputs: string | undefined;
  readonly steps: readonly Step[];
}

const failsMark = ' (fails)';
const releaseLine = new RegExp(`^(${releases.join('|')}): exit (\\d+)(?:, fails on (.+))?$`);

export function parseTranscript(text: string, path: string): Transcript {
  const lines = text.replace(/\n$/, '').split('\n');
  const firstCommand = lines.findIndex((line) => line.startsWith('$ '));
  if (firstCommand < 0) throw new Error(`${path} has no command`);
  const isDirective = (line: string): boolean => /^(uses|needs|tag|mask|recorded): /.test(line);
  const headerLength = lines.slice(0, firstCommand).findLastIndex(isDirective) + 1;
  const header = lines.slice(0, headerLength);
  const stray = header.find((line) => !isDirective(line) && !isComment(line));
  if (stray !== undefined) throw new Error(`${path}: cannot read the line "${stray}"`);
  const valuesOf = (name: string): string[] =>
    header
      .filter((line) => line.startsWith(`${name}: `))
      .map((line) => line.slice(name.length + 2));
  return {
    header: header.filter((line) => !line.startsWith('recorded: ')),
    uses: valuesOf('uses'),
    needs: valuesOf('needs'),
    tags: valuesOf('tag'),
    masks: valuesOf('mask').map((source) => new RegExp(source, 'gm')),
    recordedInputs: valuesOf('recorded')[0],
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
      steps.push({ line: index + 1, comments, command: line.slice(2), released: {}, output: [] });
      comments = [];
    } else if (steps.length === 0 || !addLine(steps.at(-1)!, line, lines[index - 1]!)) {
      throw new Error(`${path}:${index + 1}: cannot read the line "${line}"`);
    }
  }
  if (comments.some((line) => line !== '')) throw new Error(`${path} ends with a comment`);
  return steps;
}

/** Returns false if the line has no meaning after `previous`. */
function addLine(step: Step, line: string, previous: string): boolean {
  const exit = /^exit: (\d+)$/.exec(line);
  const release = releaseLine.exec(line);
  const reason = /^ {2}(wrong|refused|disagree): (.+)$/.exec(line);
  const previousRelease = releaseLine.exec(previous)?.[1] as Release | undefined;
  if (/^>( |$)/.test(line)) {
    step.command += `\n${line.slice(2)}`;
  } else if (/^[|!]( |$)/.test(line)) {
    step.output.push(line);
  } else if (exit) {
    step.expected = { exitCode: Number(exit[1]), gaps: [], failingGaps: [] };
  } else if (line.startsWith('gaps: ') && step.expected) {
    step.expected = { ...step.expected, ...parseGaps(line.slice('gaps: '.length)) };
  } else if (release && step.expected) {
    const failingGaps = release[3]?.split(', ') ?? [];
    step.released[release[1] as Release] = { exitCode: Number(release[2]), failingGaps };
  } else if (reason && previousRelease) {
    const kind = reason[1] as Reason['kind'];
    step.released[previousRelease]!.reason = { kind, explanation: reason[2]! };
  } else {
    return false;
  }
  return true;
}

function parseGaps(text: string): Omit<ResultWithGaps, 'exitCode'> {
  const entries = text === 'none' ? [] : text.split(', ');
  const idOf = (entry: string): string => entry.replace(failsMark, '');
  const failing = entries.filter((entry) => entry.endsWith(failsMark));
  return { gaps: entries.map(idOf).sort(), failingGaps: failing.map(idOf).sort() };
}

export function expectationLines({ exitCode, gaps, failingGaps }: ResultWithGaps): string[] {
  const entries = gaps.map((id) => (failingGaps.includes(id) ? id + failsMark : id));
  return [`exit: ${exitCode}`, `gaps: ${entries.join(', ') || 'none'}`];
}

export function resultText({ exitCode, failingGaps }: Result): string {
  return `exit ${exitCode}${failingGaps.length > 0 ? `, fails on ${failingGaps.join(', ')}` : ''}`;
}

/** Starts each line of a stream's text with `prefix`. */
export function prefixedLines(prefix: string, text: string): string[] {
  const lines = text === '' ? [] : text.replace(/\n$/, '').split('\n');
  return lines.map((line) => (line === '' ? prefix : `${prefix} ${line}`));
}

function stepLines({ comments, command, expected, released, output }: Step): string[] {
  const [first, ...continuation] = command.split('\n');
  const releaseLines = releases.flatMap((release) => {
    const result = released[release];
    if (result === undefined) return [];
    const { reason } = result;
    const reasonLines = reason ? [`  ${reason.kind}: ${reason.explanation}`] : [];
    return [`${release}: ${resultText(result)}`, ...reasonLines];
  });
  return [
    ...comments,
    `$ ${first}`,
    ...continuation.map((line) => (line === '' ? '>' : `> ${line}`)),
    ...(expected ? expectationLines(expected) : []),
    ...releaseLines,
    ...output,
  ];
}

export function formatTranscript({ header, recordedInputs, steps }: Transcript): string {
  const recorded = recordedInputs === undefined ? [] : [`recorded: ${recordedInputs}`];
  const headerLines = [...header, ...recorded];
  const body = steps.flatMap(stepLines);
  const separator = headerLines.length > 0 && body[0] !== '' ? [''] : [];
  return `${[...headerLines, ...separator, ...body].join('\n')}\n`;
}
