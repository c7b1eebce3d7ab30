/**
 * Searches for an order of transactions that proves a history valid. It first looks for an order
 * that respects real time, because most databases provide one and it satisfies every isolation
 * level. For weaker levels, it then widens each transaction's span, the time interval in which it
 * may take effect, until an order is found.
 */
import type { IsolationLevel } from '../consistency.ts';
import type { Operation } from '../../../project/binding/operation.ts';
import { isSnapshot } from './isolation.ts';
import { searchPlacement, type PlacementResult, type PlacementInput } from './placement.ts';
import { narrowSpans, type Spans } from './spans.ts';
import type { Dependencies, Edge } from './transactionEdges.ts';
import { buildVersionTable } from './versionTable.ts';

/** How far each attempt widens the spans on either side, in median transaction durations. */
const wideningFactors = [0, 2, 16, 128];

/**
 * The most branching steps that one attempt may take. Most searches need none, or a few thousand.
 */
const stepsMax = 300_000;

export interface OrderSearchInput {
  readonly dependencies: Dependencies;
  /** The real-time or session order that the level requires, as edges. */
  readonly timeOrderEdges: readonly Edge[];
  readonly level: IsolationLevel;
  readonly deadlineMs: number;
}

/**
 * Searches for an order close to real time. The outcome `none` proves that no order exists, and is
 * returned only for strict serializability.
 */
export function findOrderNearRealTime(input: OrderSearchInput): PlacementResult {
  const { dependencies, level, deadlineMs } = input;
  const { transactions, edges, keys } = dependencies;
  const isStrict = level === 'strict-serializable';
  // The spans already enforce real-time order, so its edges are redundant.
  const constraints = orderConstraints(isStrict ? { ...input, timeOrderEdges: [] } : input);
  // Each attempt gets half of the remaining time. The single attempt for strict serializability
  // gets all of it.
  const halfwayDeadline = (): number => (performance.now() + deadlineMs) / 2;

  const narrowedSpans = narrowSpans(transactions, [...edges, ...constraints.before], keys);
  let result: PlacementResult = { outcome: 'none', events: [] };
  if (narrowedSpans !== undefined) {
    const placementInput = { ...constraints, ...narrowedSpans, usesSnapshots: false };
    result = isStrict
      ? searchWithConfirmation({ ...placementInput, deadlineMs })
      : searchPlacement({ ...placementInput, seed: 5, deadlineMs: halfwayDeadline() });
  }
  if (result.outcome === 'found' || isStrict) return result;
  const usesSnapshots = isSnapshot(level);
  const typicalDuration = medianDuration(transactions);
  for (const factor of usesSnapshots ? wideningFactors : wideningFactors.slice(1)) {
    const spans = widenSpans(transactions, factor * typicalDuration);
    result = searchPlacement({
      ...constraints,
      ...spans,
      usesSnapshots,
      seed: 5,
      deadlineMs: halfwayDeadline(),
    });
    if (result.outcome === 'found') return result;
  }
  return { outcome: 'unknown', events: result.events };
}

/**
 * Searches all orders, however far from real time, so the outcome `none` proves that no order
 * exists.
 */
export function findAnyOrder(input: OrderSearchInput): PlacementResult {
  const { dependencies, level, deadlineMs } = input;
  const { transactions } = dependencies;
  const earliestCall = transactions.reduce(
    (earliest, { invoke }) => Math.min(earliest, invoke),
    Infinity,
  );
  const latestCall = transactions.reduce(
    (latest, { invoke }) => Math.max(latest, invoke),
    -Infinity,
  );
  // After this widening all spans overlap, but they still rank the orders by likelihood.
  const spans = widenSpans(transactions, latestCall - earliestCall);
  return searchWithConfirmation({
    ...orderConstraints(input),
    ...spans,
    usesSnapshots: isSnapshot(level),
    deadlineMs,
  });
}

function orderConstraints({
  dependencies,
  timeOrderEdges,
}: OrderSearchInput): Pick<PlacementInput, 'table' | 'before' | 'stepsMax'> {
  const { transactions, edges, keys } = dependencies;
  // A `ww` edge leads from a writer to a later writer of the same key.
  const before = [...edges.filter(({ kind }) => kind === 'ww'), ...timeOrderEdges];
  return { table: buildVersionTable(transactions.length, keys), before, stepsMax };
}

/** A hash collision can hide an order, so the outcome `none` is confirmed with a second seed. */
function searchWithConfirmation(input: Omit<PlacementInput, 'seed'>): PlacementResult {
  const result = searchPlacement({ ...input, seed: 5 });
  return result.outcome === 'none' ? searchPlacement({ ...input, seed: 77 }) : result;
}

function medianDuration(transactions: readonly Operation[]): number {
  const durations = transactions.flatMap(({ invoke, return: end }) =>
    end === null ? [] : end - invoke,
  );
  return Math.max(durations.sort((a, b) => a - b)[durations.length >> 1] ?? 0, 1);
}

function widenSpans(transactions: readonly Operation[], margin: number): Spans {
  return {
    from: Float64Array.from(transactions, ({ invoke }) => invoke - margin),
    to: Float64Array.from(transactions, ({ return: end }) => (end ?? Infinity) + margin),
  };
}
