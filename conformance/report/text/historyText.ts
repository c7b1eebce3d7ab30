/** Formats what the check of a history found, as lines of text. */
import { operationText, withLocation } from '../../results/history/operationText.ts';
import type { Place } from './inputsText.ts';
import type { HistoryEvidence, LongestPrefix } from '../../results/history/evidence.ts';
import { counted } from '../../base/text/quantities.ts';
import type { FileResult } from '../../checks/linearize/linearizeFiles.ts';

type Findings = HistoryEvidence & Pick<FileResult, 'reason' | 'plantedReads' | 'notes'>;

/**
 * The number of operations shown from the end of a long prefix, which is the most informative part.
 */
const prefixShownMax = 8;

/** This many operations fit on one screen. */
const involvedShownMax = 16;
const quotedMax = 4;

/**
 * The reason for a verdict, and its evidence. Of many operations, only the last are shown, since
 * they usually demonstrate the violation.
 */
export function historyLines(found: Findings, quote?: (at: Place) => string[]): string[] {
  const { reason, operationsInvolved = [], told, longestPrefix, plantedReads } = found;
  const lines = reason === undefined ? [] : [reason];
  const omitted = Math.max(0, operationsInvolved.length - involvedShownMax);
  if (omitted > 0) lines.push(`  … ${omitted} more`);
  operationsInvolved.slice(omitted).forEach((each, at) => {
    lines.push(`  ${withLocation(told?.[omitted + at] ?? operationText(each), each)}`);
    if (each.sourceLocation && quote && omitted + at >= operationsInvolved.length - quotedMax)
      lines.push(...quote(each.sourceLocation).map((line) => `  ${line}`));
  });
  if (longestPrefix !== undefined) lines.push(...prefixLines(longestPrefix));
  if (plantedReads === undefined) return lines;
  const { planted, exposed, undecided } = plantedReads;
  const test = `caught ${exposed} of ${counted(planted, 'stale read')} planted in copies of this history`;
  const rest = undecided === 0 ? '' : `, ${undecided} inconclusive`;
  return [...lines, `sensitivity: ${test}${rest} (more is better)`];
}

export function historyNotes({ plantedReads, notes = [] }: Findings): readonly string[] {
  const advice =
    'a stale read could pass: check that each call is timed when it is sent, and that not all reads overlap writes';
  return plantedReads?.exposed === 0 && plantedReads.undecided === 0 ? [advice, ...notes] : notes;
}

/** Formats the longest legal prefix, and the operations that cannot extend it. */
export function prefixLines(prefix: LongestPrefix): string[] {
  const { operations, placed, told: descriptions, state, refused } = prefix;
  const order = (descriptions ?? operations.map(operationText)).slice(-prefixShownMax);
  const omittedText = placed > order.length ? `… ${placed - order.length} more; ` : '';
  return [
    `Longest legal prefix (${placed}): ${omittedText}${order.join('; ') || 'nothing'}`,
    `State after the prefix: ${state}. Candidates for the next operation:`,
    ...refused.map((each) => `  ${each.told ?? operationText(each.operation)}: ${each.why}`),
  ];
}
