/** The text report for one history file: the verdict, its reason and the operations involved. */
import { formatFileSummary, type FileResult } from '../linearizeFiles.ts';
import { printable } from '../../../base/text/printable.ts';
import { involvedLines, prefixLines } from './prefixLines.ts';

/** Formats a result as `bisim linearize` prints it. */
export function linearizeText(result: FileResult): string {
  const { longestPrefix } = result;
  const lines = involvedLines(result).map((line) => `    ${line}`);
  if (longestPrefix !== undefined) {
    for (const line of prefixLines(longestPrefix)) lines.push(`  ${line}`);
  }
  return formatFileSummary(result) + lines.map((line) => `${printable(line)}\n`).join('');
}
