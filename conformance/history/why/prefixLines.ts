/** Formats the operations of a violation, and its longest legal prefix, as lines of text. */
import { operationText } from './operationText.ts';
import type { Explanation, LongestPrefix } from './explain.ts';

/**
 * The number of operations shown from the end of a long prefix, which is the most informative part.
 */
const orderShown = 8;

/** This many operations fit on one screen with the rest of the report. */
const involvedShown = 16;

/**
 * Formats the operations of a violation. If there are many, only the last are shown, since they
 * usually demonstrate it.
 */
export function involvedLines({ operationsInvolved = [], told }: Partial<Explanation>): string[] {
  const texts = told ?? operationsInvolved.map(operationText);
  const more = texts.length - involvedShown;
  return more > 0 ? [`… ${more} more`, ...texts.slice(more)] : [...texts];
}

export function prefixLines(prefix: LongestPrefix): string[] {
  const { operations, placed, told, state, refused } = prefix;
  const order = (told ?? operations.map(operationText)).slice(-orderShown);
  const more = placed > order.length ? `… ${placed - order.length} more; ` : '';
  return [
    `Longest legal prefix (${placed}): ${more}${order.join('; ') || 'nothing'}`,
    `State after the prefix: ${state}. Candidates for the next operation:`,
    ...refused.map((each) => `  ${each.told ?? operationText(each.operation)}: ${each.why}`),
  ];
}
