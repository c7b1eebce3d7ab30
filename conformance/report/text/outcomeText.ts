/**
 * The terminal output of every check: what it found, its gaps, what to do next, and a last line
 * with the verdict, its scope and the exit code.
 *
 *     INCONCLUSIVE: 1 trace of Lock, 4 events; 1 open gap (exit 4)
 *
 * Invariant: The last line's first word is derived from the exit code, so the two always agree.
 */
import { isOpen } from '../../base/verdict/conclude.ts';
import { exitCodes } from '../../base/verdict/exitCodes.ts';
import type { Ending, Outcome } from '../outcomes/outcome.ts';
import { counted } from './columns.ts';
import { briefConclusionText, conclusionText } from './conclusionText.ts';

const verdictWords: Readonly<Record<number, string>> = {
  [exitCodes.ok]: 'ok',
  [exitCodes.violation]: 'FAILED',
  [exitCodes.inconclusive]: 'INCONCLUSIVE',
  [exitCodes.interrupted]: 'INTERRUPTED',
};

export function verdictWordOf(exitCode: number): string {
  return verdictWords[exitCode] ?? 'ERROR';
}

export function lastLine(exitCode: number, summary: string): string {
  return `${verdictWordOf(exitCode)}: ${summary.replaceAll(/\s*\n\s*/g, ' ')} (exit ${exitCode})\n`;
}

export function outcomeText(outcome: Outcome, verbose = false): string {
  const { text, ending } = outcome;
  return ending === undefined ? text : paragraphs([text, endingText(outcome, ending, verbose)]);
}

function endingText({ report, exitCode }: Outcome, ending: Ending, verbose: boolean): string {
  const { summary, listed = report, next, repeat, explore = '' } = ending;
  const labelled = (label: string, text: string | undefined): string =>
    text === undefined ? '' : `${label}: ${text}\n`;
  const openCount = report.gaps?.filter(isOpen).length ?? 0;
  const gaps = openCount === 0 ? '' : `; ${counted(openCount, 'open gap')}`;
  return paragraphs([
    verbose ? conclusionText(listed) : briefConclusionText(listed),
    labelled('next', next) + labelled('repeat', repeat) + explore,
    lastLine(exitCode, summary + gaps),
  ]);
}

function paragraphs(texts: readonly string[]): string {
  const trimmed = texts.map((text) => text.trimEnd()).filter((text) => text !== '');
  return `${trimmed.join('\n\n')}\n`;
}
