/**
 * The terminal output of every check: what it found, its gaps, what to do next, and a last line
 * with the verdict, its scope and the exit code.
 *
 *     INCONCLUSIVE: 1 trace of Lock, 4 events; 1 open gap (exit 4)
 *
 * Invariant: The last line's first word is derived from the exit code, so the two always agree.
 */
import { entriesOf, gapCountOf } from '../../base/verdict/baseline.ts';
import { isOpen } from '../../base/verdict/conclude.ts';
import { withLauncher } from '../../base/io/launcher.ts';
import { exitCodes } from '../../base/verdict/exitCodes.ts';
import type { Outcome } from '../outcomes/outcome.ts';
import { counted } from '../../base/text/quantities.ts';
import { briefConclusionText, conclusionText } from './conclusionText.ts';
import { terminalText } from './terminalText.ts';

const verdictWords: Readonly<Record<number, string>> = {
  [exitCodes.ok]: 'ok',
  [exitCodes.violation]: 'FAILED',
  [exitCodes.inconclusive]: 'INCONCLUSIVE',
  [exitCodes.interrupted]: 'INTERRUPTED',
};

export function verdictWordOf(exitCode: number, isExplanation = false): string {
  if (isExplanation && exitCode === exitCodes.ok) return 'explained';
  return verdictWords[exitCode] ?? 'ERROR';
}

export interface LineStyle {
  readonly hasColour?: boolean;
  readonly isExplanation?: boolean | undefined;
  /** The process keeps running, so the line names no exit code. */
  readonly isWatching?: boolean;
  /** Tells how the user starts `bisim`. */
  readonly environment?: Readonly<NodeJS.ProcessEnv>;
}

/** The ANSI codes of green and yellow. Every other verdict is red. */
const colours: Record<number, number> = { [exitCodes.ok]: 32, [exitCodes.inconclusive]: 33 };

export function lastLine(exitCode: number, summary: string, style: LineStyle = {}): string {
  const word = verdictWordOf(exitCode, style.isExplanation);
  const verdict =
    style.hasColour && !style.isExplanation
      ? `\u001b[1;${colours[exitCode] ?? 31}m${word}\u001b[0m`
      : word;
  const exit = style.isWatching ? '' : ` (exit ${exitCode})`;
  return `${verdict}: ${terminalText(summary.replaceAll(/\s*\n\s*/g, ' '))}${exit}\n`;
}

export function outcomeText(outcome: Outcome, verbose = false, style?: LineStyle): string {
  const { text, ending, report, exitCode, isExplanation } = outcome;
  if (ending === undefined) return terminalText(text);
  const { summary, listed = report, next, repeat, explore = '' } = ending;
  const labelled = (label: string, texts: typeof next = []): string[] =>
    [texts].flat().map((each) => `${label}: ${each}`);
  // A gap that the text shows as a failure is not listed again, but counts as in other reports.
  const openCount = (report.gaps ?? listed.gaps)?.filter(isOpen).length ?? 0;
  const gaps = openCount === 0 ? '' : `; ${counted(openCount, 'open gap')}`;
  const carriedCount = gapCountOf(
    entriesOf(listed.gaps?.filter(({ isCarried }) => isCarried) ?? []),
  );
  const carried = carriedCount === 0 ? '' : `; ${counted(carriedCount, 'gap')} in the baseline`;
  const waivers = (report.gaps ?? listed.gaps ?? []).filter(({ id }) => id === 'waived-failure');
  const waived = waivers.length === 0 ? '' : '; known bugs are waived';
  const commands = [repeat ?? []]
    .flat()
    .map((each) => withLauncher(each, style?.environment ?? {}));
  const body = [
    text,
    verbose ? conclusionText(listed) : briefConclusionText(listed, exitCode),
    [...labelled('next', next), ...labelled('repeat', commands), explore].join('\n'),
  ];
  return paragraphs([
    ...body.map(terminalText),
    lastLine(exitCode, summary + waived + gaps + carried, { ...style, isExplanation }),
  ]);
}

function paragraphs(texts: readonly string[]): string {
  const trimmed = texts.map((text) => text.trimEnd()).filter((text) => text !== '');
  return `${trimmed.join('\n\n')}\n`;
}
