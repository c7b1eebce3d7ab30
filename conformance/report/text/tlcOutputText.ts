/** Formats the output of a TLC run other than its result, in the same way for every command. */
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

export function warningText(warnings: readonly string[] = []): string {
  return warnings.map((text) => `warning: ${text.replaceAll('\n', '\n  ')}\n`).join('');
}
