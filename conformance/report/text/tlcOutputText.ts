/** Formats the output of a TLC run other than its result, in the same way for every command. */
import type { Gap } from '../../base/verdict/findings.ts';
import { formatInteger } from '../../base/text/quantities.ts';

const defaultLinesMax = 40;

/**
 * The output of Print, PrintT and PlusCal's print. Only the last lines are shown, because they are
 * closest to whatever ended the run.
 */
export function printedText(prints: readonly string[] = [], linesMax = defaultLinesMax): string {
  if (prints.length === 0) return '';
  const omitted = prints.length - linesMax;
  const omissionNote =
    omitted > 0 ? [`… ${formatInteger(omitted)} earlier lines omitted (see --json)`] : [];
  const lines = [...omissionNote, ...prints.slice(-linesMax)];
  return ['printed by the spec:', ...lines.map((line) => `  ${line}`), ''].join('\n');
}

/** Omits the warnings that are gaps too, which reports list as gaps. */
export const otherThanGaps = (warnings: readonly string[], gaps: readonly Gap[] = []): string[] =>
  warnings.filter((warning) => !gaps.some((gap) => isWarningOf(gap, warning)));

export const withFix = (text: string, fix: string): string => `${text}\n  fix: ${fix}`;

/** The warning of a lint ends with the fix that its gap has as the next step. */
export const isWarningOf = ({ text, next }: Gap, warning: string): boolean =>
  warning === text || warning === withFix(text, next);

/** The warnings of TLC and SANY, other than these gaps. */
export function warningText(warnings: readonly string[] = [], gaps?: readonly Gap[]): string {
  return otherThanGaps(warnings, gaps)
    .map((text) => `warning: ${text.replaceAll('\n', '\n  ')}\n`)
    .join('');
}
