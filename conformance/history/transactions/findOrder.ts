/**
 * Searches for an order of transactions that proves a history valid. It first looks for an order
 * that respects real time, because most databases provide one and it satisfies every isolation
 * level. For weaker levels, it then widens each transaction's span, the time interval in which it
 * may take effect, until an order is found.
 */
import type { IsolationLevel } from '../consistency.ts';
import type { Operation } from '../operation.ts';
import { isSnapshot } from './isolation.ts';
import { searchPlacement } from './placement.ts';
import type { PlacementResult, PlacementInput } from './placement.ts';
import { narrowSpans } from './spans.ts';
import type { Spans } from './spans.ts';
import type { Dependencies, Edge } from './transactionEdges.ts';
import { buildVersionTable } from './versionTable.ts';

/** How far each attempt widens the spans on either side, in median transaction durations. */
const wideningFactors = [0, 2, 16, 128];

/** The most choices that one attempt may make. Most orders need none, or a few thousand. */
const stepsMax = 300_000;

export interface OrderSearchInput {
  readonly dependencies: Dependencies;
  /** The real-time or session order that the level requires, as edges. */
  readonly timeOrderEdges: readonly Edge[];
  readonly level: IsolationLevel;
  readonly untilMs: number;
}

/**
 * Searches for an order close to real time. The outcome `none` is conclusive, and is returned only
 * for strict serializability.
 */
export function findOrderNearRealTime(search: OrderSearchInput): PlacementResult {
  const { dependencies, level, untilMs } = search;
  const { transactions, edges, keys } = dependencies;
  const isStrict = level === 'strict-serializable';
  // The spans already enforce real-time order, so its edges are redundant.
  const constraints = orderConstraints(isStrict ? { ...search, timeOrderEdges: [] } : search);
  // Each attempt gets half of the remaining time. The single attempt for strict serializability
  // gets all of it.
  const halfwayDeadline = (): number => (performance.now() + untilMs) / 2;

  const narrowed = narrowSpans(transactions, [...edges, ...constraints.before], keys);
  let found: PlacementResult = { outcome: 'none', events: [] };
  if (narrowed !== undefined) {
    const order = { ...constraints, ...narrowed, usesSnapshots: false };
    found = isStrict
      ? searchWithConfirmation({ ...order, untilMs })
      : searchPlacement({ ...order, seed: 5, untilMs: halfwayDeadline() });
  }
  if (found.outcome === 'found' || isStrict) return found;
  const usesSnapshots = isSnapshot(level);
  const medianLength = medianDuration(transactions);
  for (const factor of usesSnapshots ? wideningFactors : wideningFactors.slice(1)) {
    const spans = widenSpans(transactions, factor * medianLength);
    found = searchPlacement({
      ...constraints,
      ...spans,
      usesSnapshots,
      seed: 5,
      untilMs: halfwayDeadline(),
    });
    if (found.outcome === 'found') return found;
  }
  return { outcome: 'unknown', events: found.events };
}

/** Searches all orders, however far from real time, so the outcome `none` is conclusive. */
export function findAnyOrder(search: OrderSearchInput): PlacementResult {
  const { dependencies, level, untilMs } = search;
  const { transactions } = dependencies;
  const first = transactions.reduce((earliest, { invoke }) => Math.min(earliest, invoke), Infinity);
  const last = transactions.reduce((latest, { invoke }) => Math.max(latest, invoke), -Infinity);
  // After this widening all spans overlap, but they still rank the orders by likelihood.
  const spans = widenSpans(transactions, last - first);
  return searchWithConfirmation({
    ...orderConstraints(search),
    ...spans,
    usesSnapshots: isSnapshot(level),
    untilMs,
  });
}

function orderConstraints({
  dependencies,
  timeOrderEdges,
}: OrderSearchInput): Pick<PlacementInput, 'table' | 'before' | 'stepsMax'> {
  const { transactions, edges, keys } = dependencies;
  const before = [...edges.filter(({ kind }) => kind === 'ww'), ...timeOrderEdges];
  return { table: buildVersionTable(transactions.length, keys), before, stepsMax };
}

/** A hash collision can hide an order, so the outcome `none` is confirmed with a second seed. */
function searchWithConfirmation(input: Omit<PlacementInput, 'seed'>): PlacementResult {
  const found = searchPlacement({ ...input, seed: 5 });
  return found.outcome === 'none' ? searchPlacement({ ...input, seed: 77 }) : found;
}

function medianDuration(transactions: readonly Operation[]): number {
  const lengths = transactions.flatMap(({ invoke, return: end }) =>
    end === null ? [] : end - invoke,
  );
  return Math.max(lengths.sort((a, b) => a - b)[lengths.length >> 1] ?? 0, 1);
}

function widenSpans(transactions: readonly Operation[], margin: number): Spans {
  return {
    from: Float64Array.from(transactions, ({ invoke }) => invoke - margin),
    to: Float64Array.from(transactions, ({ return: end }) => (end ?? Infinity) + margin),
  };
}
