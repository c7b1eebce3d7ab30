/**
 * Holds the stored output of every transcript to one rule: a check ends with a line that agrees with
 * its exit code, and gives a next step unless it passed. An update of the output cannot excuse that.
 */
import { expect, it } from 'vitest';
import { storedCalls, type StoredCall } from './runner/storedCalls.ts';
import { checkingCommands } from './runner/workspace.ts';

const verdicts: Readonly<Record<number, string>> = {
  0: 'ok',
  1: 'FAILED',
  2: 'ERROR',
  3: 'ERROR',
  4: 'INCONCLUSIVE',
  130: 'INTERRUPTED',
};

/** These can print their data on stdout, and then print their text on stderr. */
const commandsWithData = ['simulate', 'graph', 'eval'];

/** Help is no run, and a utility that ran has no verdict. Any command reports an error alike. */
function hasVerdict({ subcommand, words, exitCode }: StoredCall): boolean {
  if (words.some((word) => word.startsWith('--help'))) return false;
  return exitCode === 2 || [...checkingCommands, 'explain'].includes(subcommand);
}

function problemsOf({ subcommand, exitCode, stdout, stderr }: StoredCall): string[] {
  const lastLines = [stdout.at(-1) ?? stderr.at(-1)];
  if (commandsWithData.includes(subcommand)) lastLines.push(stderr.at(-1));
  const word = subcommand === 'explain' && exitCode === 0 ? 'explained' : verdicts[exitCode];
  // A transcript's own mask may cover the end of the line.
  const ending = new RegExp(`^${word}: .+ (\\(exit ${exitCode}\\)|<masked>)$`);
  const problems: string[] = [];
  if (!lastLines.some((line = '') => ending.test(line)))
    problems.push(`its last line does not agree with exit code ${exitCode}`);
  if (exitCode !== 0 && ![...stderr, ...stdout].some((line) => /^ *next: \S/.test(line)))
    problems.push('it gives no next step');
  return problems;
}

it('ends every text with the verdict of its exit code, after a next step unless it passed', () => {
  const calls = storedCalls().filter((call) => call.showsText && hasVerdict(call));
  expect(calls.length).toBeGreaterThan(0);
  const problems = calls.flatMap((call) => problemsOf(call).map((it) => `${call.place}: ${it}`));
  expect(problems).toEqual([]);
});
