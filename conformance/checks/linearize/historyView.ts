/**
 * Retains what the HTML report draws of the key-value history of one run: the timeline of a
 * violation, or a short excerpt of an accepted history.
 */
import { showValue } from '../../base/text/showValue.ts';
import type { CheckedHistory, HistoryResult } from './linearizability.ts';
import { sampleFindings } from './readings/reviewInMemory.ts';
import { kv } from './models/kv.ts';
import type { Operation } from '../../project/binding/operation.ts';
import { callText } from '../../results/history/operationText.ts';
import type { HistorySample, HistoryView } from '../../results/history/evidence.ts';

/** The checker's step limit per history. The histories are short, so it should never be reached. */
const historyStepsMax = 5_000_000;
/** A sample must be readable at a glance, and fit on the first screen. */
const sampleOperationsMax = 7;
const sampleClientsMax = 4;
/** In characters of the labels. */
const sampleWidthMax = 92;
const labelMargin = 5;
const labelLengthMax = 64;
/** Only the start of a long history is searched for a sample. */
const searchedOperationsMax = 1_000;

export function checkRunHistory(operations: readonly Operation[]): CheckedHistory {
  return sampleFindings(operations, kv, { maxSteps: historyStepsMax });
}

export async function violationView(
  title: string,
  operations: readonly Operation[],
  result: HistoryResult,
  timeUnit?: string,
): Promise<HistoryView> {
  const { timelineView } = await import('./timelineData.ts');
  return timelineView(operations, result, { title, model: kv, timeUnit });
}

/** A sample's caption names its only key. */
export const sampleLabel = (operation: Operation): string => callText({ ...operation, key: null });

/** Estimates the timeline's width: each bar starts after those that returned before its call. */
function widthOf(operations: readonly Operation[]): number {
  const ends: number[] = [];
  for (const operation of operations) {
    const earlier = ends.filter((_, i) => (operations[i]!.return ?? Infinity) < operation.invoke);
    const length = Math.min(sampleLabel(operation).length, labelLengthMax);
    ends.push(Math.max(0, ...earlier) + length + labelMargin);
  }
  return Math.max(...ends);
}

/**
 * Prefers excerpts in which clients overlap and read each other's writes, because only then is the
 * order not obvious. Long client names count against an excerpt, because they take space.
 */
function interestOf(operations: readonly Operation[]): number {
  const completed = operations.filter(({ status, eventual }) => status === 'ok' && !eventual);
  const overlapping = completed.filter((a) =>
    completed.some((b) => a !== b && a.invoke <= b.return! && b.invoke <= a.return!),
  );
  const reads = completed.filter(
    ({ op, result = null }) => op === 'get' && result !== null && result !== '',
  );
  const valuesRead = new Set(reads.map(({ result }) => showValue(result)));
  const nameLength = Math.max(...operations.map(({ process }) => String(process).length));
  const score = completed.length + overlapping.length + 2 * valuesRead.size;
  return score / (1 + nameLength / 50);
}

/** A client that calls again no later than its last reply is drawn in two rows. */
function hasOneRowPerClient(operations: readonly Operation[]): boolean {
  return operations.every((later, index) =>
    operations
      .slice(0, index)
      .every((each) => each.process !== later.process || (each.return ?? Infinity) < later.invoke),
  );
}

export function betterSample(
  a: HistorySample | undefined,
  b: HistorySample | undefined,
): HistorySample | undefined {
  return b === undefined || (a !== undefined && a.interest >= b.interest) ? a : b;
}

/** Yields runs of consecutive operations on one key that do not depend on its earlier value. */
function* excerptsOf(history: readonly Operation[]): Generator<Operation[]> {
  const byKey = new Map<string, Operation[]>();
  const effective = history
    .slice(0, searchedOperationsMax)
    .filter(({ status }) => status !== 'fail');
  for (const operation of effective.sort((a, b) => a.invoke - b.invoke)) {
    const key = showValue(operation.key ?? null);
    if (!byKey.get(key)?.push(operation)) byKey.set(key, [operation]);
  }
  for (const operations of byKey.values()) {
    for (const [start, { op }] of operations.entries()) {
      if (start > 0 && op !== 'put' && op !== 'delete') continue;
      const endMax = Math.min(start + sampleOperationsMax, operations.length);
      for (let end = endMax; end > start; end -= 1) yield operations.slice(start, end);
    }
  }
}

/**
 * Returns the better of `best` and an excerpt of `history`, which the checker must have accepted.
 * The excerpt is checked on its own too, because it may lack a write that one of its reads observed.
 */
export function sampleHistory(
  best: HistorySample | undefined,
  history: readonly Operation[],
  source: string,
  timeUnit?: string,
): HistorySample | undefined {
  let sample = best;
  for (const operations of excerptsOf(history)) {
    if (new Set(operations.map(({ process }) => process)).size > sampleClientsMax) continue;
    if (!hasOneRowPerClient(operations)) continue;
    const interest = interestOf(operations);
    if (interest <= (sample?.interest ?? 0) || widthOf(operations) > sampleWidthMax) continue;
    if (checkRunHistory(operations).verdict === 'ok')
      sample = { source, operations, historyLength: history.length, interest, timeUnit };
  }
  return sample;
}
