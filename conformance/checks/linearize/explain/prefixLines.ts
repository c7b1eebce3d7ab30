/** Formats the operations of a violation, and its longest legal prefix, as lines of text. */
import { operationText, withLocation } from './operationText.ts';
import type { Explanation, LongestPrefix } from './explainViolation.ts';

/**
 * The number of operations shown from the end of a long prefix, which is the most informative part.
 */
const prefixShownMax = 8;

/** This many operations fit on one screen with the rest of the report. */
const involvedShownMax = 16;

/**
 * Formats the operations of a violation. If there are many, only the last are shown, since they
 * usually demonstrate it.
 */
export function involvedLines({ operationsInvolved = [], told }: Partial<Explanation>): string[] {
  const texts = operationsInvolved.map((each, at) =>
    withLocation(told?.[at] ?? operationText(each), each),
  );
  const omittedCount = texts.length - involvedShownMax;
  return omittedCount > 0 ? [`… ${omittedCount} more`, ...texts.slice(omittedCount)] : texts;
}

/**
 * Formats the longest legal prefix, whose full length is `placed`, and the operations that cannot
 * extend it (`refused`). `told` holds the model's own descriptions of operations, if it provides
 * any.
 */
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
