/** How far a legal order gets and why it ends there, as lines of text for people. */
import { operationText } from './operationText.ts';
import type { Explanation, LongestPrefix } from './explain.ts';

/** Of a long beginning the last ones tell most. */
const orderShown = 8;

/** So many operations fit on a screen beside the rest. */
const involvedShown = 16;

/** The operations of a violation; of many the last ones, which mostly show it. */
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
