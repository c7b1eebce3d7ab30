/** Reads the calls of `bisim` from all transcripts, without running them. */
import { readFileSync } from 'node:fs';
import { relative } from 'node:path';
import { parseTranscript, type Step } from './format.ts';
import { casesFolder, transcriptsUnder } from './inputs.ts';

export interface StoredCall {
  /** The transcript and the line of the command. */
  readonly place: string;
  readonly subcommand: string;
  /** The words after the subcommand. */
  readonly words: readonly string[];
  readonly exitCode: number;
  /** The kinds of the reporters that it names, or else `text`. */
  readonly reporters: readonly string[];
  /** False if stdout is another reporter's, or if the shell sends it to a file or a program. */
  readonly showsText: boolean;
  readonly stdout: readonly string[];
  readonly stderr: readonly string[];
}

function callOf({ command, expected, output }: Step, place: string): StoredCall[] {
  const call = /(?:^|[\s;&|(])bisim (.*)/.exec(command)?.[1];
  if (expected === undefined || call === undefined) return [];
  const [subcommand = '', ...words] = call.split(/\s+/);
  const named = words.flatMap((word, index) => {
    if (word === '--json') return 'json';
    return words[index - 1] === '--reporter' ? word : [];
  });
  const onStdout = named.find((reporter) => !reporter.includes('=')) ?? 'text';
  const isRedirected = words.some((word) => /^(\||>|2>(?!&1))/.test(word));
  const linesOf = (prefix: string): string[] =>
    output.filter((line) => line.startsWith(prefix)).map((line) => line.slice(2));
  return [
    {
      place,
      subcommand,
      words,
      exitCode: expected.exitCode,
      reporters: [onStdout, ...named].map((reporter) => reporter.split('=')[0]!),
      showsText: onStdout === 'text' && !isRedirected,
      stdout: linesOf('|'),
      stderr: linesOf('!'),
    },
  ];
}

export function storedCalls(): StoredCall[] {
  return transcriptsUnder(casesFolder).flatMap((path) => {
    const { steps } = parseTranscript(readFileSync(path, 'utf8'), path);
    return steps.flatMap((step) => callOf(step, `${relative(casesFolder, path)}:${step.line}`));
  });
}
