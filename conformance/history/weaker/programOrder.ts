/**
 * Linearizability treats operations whose timestamps touch as concurrent, even within one process.
 * It therefore implies sequential consistency only once such ties are broken in program order.
 */
import { OK } from '../columns.ts';
import type { Columns } from '../columns.ts';
import type { Model } from '../model.ts';
import { linearizedRows } from '../search/orderFound.ts';
import { partitions } from '../search/partition.ts';
import { partitionIds } from '../search/partitionIds.ts';
import type { Turns } from '../turns.ts';
import type { Guide, SequentialInput } from './sequentialSearch.ts';

/** Rows of one process, of which the later was called at the instant the earlier returned. */
type Tie = readonly [earlier: number, later: number];

/**
 * Versions of the history on a finer clock; none if it has no ties. Recorders list operations in the
 * order of either their calls or their returns, so one of the two usually restores the true order.
 */
export function withTiesBroken(columns: Columns): Columns[] {
  const { count, invoke, end, process, status } = columns;
  const rows = Array.from({ length: count }, (_, row) => row);
  rows.sort((a, b) => invoke[a]! - invoke[b]!);
  const previous = new Map<number, number>();
  const ties: Tie[] = [];
  for (const row of rows) {
    const earlier = previous.get(process[row]!);
    if (earlier !== undefined && end[earlier] === invoke[row]) ties.push([earlier, row]);
    if (status[row] === OK) previous.set(process[row]!, row);
  }
  if (ties.length === 0) return [];
  return [
    retimed(columns, ties, ([, later]) => later),
    retimed(columns, ties, ([earlier]) => earlier),
  ];
}

function retimed(columns: Columns, ties: readonly Tie[], rankOf: (tie: Tie) => number): Columns {
  const { count, invoke, end } = columns;
  // Each instant becomes a range of ticks that is wide enough for any chain of ties.
  const width = count + ties.length + 1;
  const instants = Float64Array.from(new Set([...invoke, ...end])).sort();
  const ranks = new Map(Array.from(instants, (time, rank) => [time, rank]));
  const firstTick = (time: number): number => (time === Infinity ? time : ranks.get(time)! * width);
  const calls = invoke.map(firstTick);
  const returns = end.map((time) => firstTick(time) + width - 1);
  for (const tie of ties) {
    const [earlier, later] = tie;
    const tick = Math.max(firstTick(end[earlier]!) + rankOf(tie), calls[earlier]!);
    // Failed and unanswered calls can give one operation several ties; it must precede them all.
    returns[earlier] = Math.min(returns[earlier]!, tick);
    calls[later] = returns[earlier] + 1;
  }
  return { ...columns, invoke: calls, end: returns };
}

/**
 * Steers the search of a linearizable history along a linearization, and keeps it within real time
 * so that a wrong turn fails early.
 */
export function* linearizationGuide(
  columns: Columns,
  model: Model,
  { operations, sessions }: SequentialInput,
  untilMs: number,
): Turns<Guide> {
  const parts = yield* partitions(columns, partitionIds(columns, model), columns.eventual);
  const rows = (yield* linearizedRows(columns, model, parts, untilMs)) ?? [];
  const byRow = new Map(operations.map(({ row }, op) => [row, op]));
  const ranks = new Int32Array(operations.length).fill(2 * rows.length);
  // For each write: the previous write to its key, and the reads since then.
  const predecessors = new Map<number, number[]>();
  const latest = parts.map((): number[] => []);
  for (const [rank, row] of rows.entries()) {
    const op = byRow.get(row)!;
    const { part, pure } = operations[op]!;
    ranks[op] = rank;
    if (!pure) predecessors.set(op, [...latest[part]!]);
    // Nothing waits for an operation of unknown outcome, since the search may skip it.
    if (columns.status[row] !== OK) continue;
    if (!pure) latest[part] = [];
    latest[part]!.push(op);
  }
  return (candidates, heads, isTaken) => {
    const deadline = sessions.reduce((least, members, session) => {
      const op = members[heads[session]!];
      return op === undefined ? least : Math.min(least, columns.end[operations[op]!.row]!);
    }, Infinity);
    const cost = (op: number): number => {
      const isEarly = predecessors.get(op)?.some((each) => isTaken[each] === 0) ?? false;
      return ranks[op]! + (isEarly ? rows.length : 0);
    };
    return candidates
      .filter((op) => columns.invoke[operations[op]!.row]! <= deadline)
      .sort((a, b) => cost(a) - cost(b));
  };
}
