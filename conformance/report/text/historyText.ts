/** Formats what the check of a history found, as lines of text. */
import { operationText, withLocation } from './operationText.ts';
import type { Operation } from '../../project/binding/operation.ts';
import type { Place } from './inputsText.ts';

/** An operation that cannot extend the longest legal prefix, and the reason. */
export interface Refused {
  readonly operation: Operation;
  /** The operation as formatted by the model's `describe`. */
  readonly told?: string;
  readonly why: string;
}

/** The longest legal order that was found for a history with a violation. */
export interface LongestPrefix {
  /** The operations of the prefix, in order; only the last ones if it is long. */
  readonly operations: readonly Operation[];
  /** The full length of the prefix. */
  readonly placed: number;
  /** The operations as formatted by the model's `describe`. */
  readonly told?: readonly string[];
  /** The state after the prefix. */
  readonly state: string;
  /** The operations that real time allows next, and why each cannot extend the prefix. */
  readonly refused: readonly Refused[];
}

interface Findings {
  readonly reason?: string;
  readonly operationsInvolved?: readonly Operation[];
  readonly told?: readonly string[];
  readonly longestPrefix?: LongestPrefix;
  readonly plantedReads?: Readonly<Record<'planted' | 'exposed' | 'undecided', number>>;
  readonly notes?: readonly string[];
}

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
  const test = `sensitivity: of ${planted} stale reads planted in copies of this history`;
  const rest = undecided === 0 ? '' : ` (${undecided} inconclusive)`;
  return [...lines, `${test}, the check caught ${exposed}${rest}`];
}

export function historyNotes({ plantedReads, notes = [] }: Findings): readonly string[] {
  const advice =
    'check that each call is timed when it is sent, and that not all reads overlap writes';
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
