/**
 * Searches for an order of transactions that proves a history valid. It first looks for an order
 * that respects real time, because most databases provide one and it satisfies every isolation
 * level. For weaker levels, it then widens the span in which each transaction may take effect until
 * an order is found.
 */
import type { IsolationLevel } from '../consistency.ts';
import type { Operation } from '../operation.ts';
import { isSnapshot } from './isolation.ts';
import { placed } from './placement.ts';
import type { Placed, Placing } from './placement.ts';
import { narrowedSpans } from './spans.ts';
import type { Spans } from './spans.ts';
import type { Dependencies, Edge } from './transactionEdges.ts';
import { versionTable } from './versionTable.ts';

/** How far each attempt widens the spans on either side, in median transaction durations. */
const growth = [0, 2, 16, 128];

/** The most choices that one attempt may make. Most orders need none, or a few thousand. */
const stepsMax = 300_000;

export interface Search {
  readonly dependencies: Dependencies;
  /** The real-time or session order that the level requires, as edges. */
  readonly time: readonly Edge[];
  readonly level: IsolationLevel;
  readonly untilMs: number;
}

/**
 * Searches for an order close to real time. The outcome `none` is conclusive, and is returned only
 * for strict serializability.
 */
export function foundOrder(search: Search): Placed {
  const { dependencies, level, untilMs } = search;
  const { transactions, edges, keys } = dependencies;
  const isExact = level === 'strict-serializable';
  // The spans already enforce real-time order, so its edges are redundant.
  const common = factsOf(isExact ? { ...search, time: [] } : search);
  // Each attempt gets half of the remaining time. The single attempt for strict serializability
  // gets all of it.
  const half = (): number => (performance.now() + untilMs) / 2;

  const narrow = narrowedSpans(transactions, [...edges, ...common.before], keys);
  let found: Placed = { outcome: 'none', events: [] };
  if (narrow !== undefined) {
    const order = { ...common, ...narrow, snapshot: false };
    found = isExact
      ? surely({ ...order, untilMs })
      : placed({ ...order, seed: 5, untilMs: half() });
  }
  if (found.outcome === 'found' || isExact) return found;
  const snapshot = isSnapshot(level);
  const usual = usualLength(transactions);
  for (const times of snapshot ? growth : growth.slice(1)) {
    const spans = grown(transactions, times * usual);
    found = placed({ ...common, ...spans, snapshot, seed: 5, untilMs: half() });
    if (found.outcome === 'found') return found;
  }
  return { outcome: 'unknown', events: found.events };
}

/** Searches all orders, however far from real time, so the outcome `none` is conclusive. */
export function anyOrder(search: Search): Placed {
  const { dependencies, level, untilMs } = search;
  const { transactions } = dependencies;
  const first = transactions.reduce((least, { invoke }) => Math.min(least, invoke), Infinity);
  const last = transactions.reduce((most, { invoke }) => Math.max(most, invoke), -Infinity);
  // After this widening all spans overlap, but they still rank the orders by likelihood.
  const spans = grown(transactions, last - first);
  return surely({ ...factsOf(search), ...spans, snapshot: isSnapshot(level), untilMs });
}

function factsOf({ dependencies, time }: Search): Pick<Placing, 'table' | 'before' | 'stepsMax'> {
  const { transactions, edges, keys } = dependencies;
  const before = [...edges.filter(({ kind }) => kind === 'ww'), ...time];
  return { table: versionTable(transactions.length, keys), before, stepsMax };
}

/** A hash collision can hide an order, so the outcome `none` is confirmed with a second seed. */
function surely(placing: Omit<Placing, 'seed'>): Placed {
  const found = placed({ ...placing, seed: 5 });
  return found.outcome === 'none' ? placed({ ...placing, seed: 77 }) : found;
}

function usualLength(transactions: readonly Operation[]): number {
  const lengths = transactions.flatMap(({ invoke, return: end }) =>
    end === null ? [] : end - invoke,
  );
  return Math.max(lengths.sort((a, b) => a - b)[lengths.length >> 1] ?? 0, 1);
}

function grown(transactions: readonly Operation[], by: number): Spans {
  return {
    from: Float64Array.from(transactions, ({ invoke }) => invoke - by),
    to: Float64Array.from(transactions, ({ return: end }) => (end ?? Infinity) + by),
  };
}
