/**
 * Isolation levels as graphs without cycles.
 *
 * Serializable: transactions are nodes, every dependency (ww, wr, rw, real time) an edge.
 * Snapshot isolation: each transaction has a begin and a commit. It begins after the commits it
 * read from or wrote over (ww, wr), and begins before the commit that wrote over what it read
 * (rw). That graph has no cycle iff none of the dependencies has two or more of ww and wr between
 * any two rw, which is snapshot isolation (Cerone and Gotsman, "Analysing snapshot isolation",
 * 2016). Read committed: ww and wr alone. Repeatable read is Adya's: it differs from serializable in
 * reads by a predicate alone, and histories have none.
 */
import type { IsolationLevel } from '../consistency.ts';
import { isAtomicVisibility } from './atomicVisibility.ts';
import { cycleWithOne, shortestCycle } from './transactionCycles.ts';
import type { Arc } from '../../value/components.ts';
import type { Edge } from './transactionEdges.ts';

/** An edge between begins (2n) and commits (2n + 1), and the dependency it stands for. */
interface Moment extends Arc {
  readonly edge?: Edge;
}

/** Begins and commits of `size` transactions. */
export function momentsOf(size: number, edges: readonly Edge[]): Moment[] {
  const moments: Moment[] = [];
  for (let at = 0; at < size; at += 1) moments.push({ from: 2 * at, to: 2 * at + 1 });
  for (const edge of edges) moments.push(momentOf(edge));
  return moments;
}

export function momentOf(edge: Edge): Moment {
  const { from, to, kind } = edge;
  return kind === 'rw'
    ? { from: 2 * from, to: 2 * to + 1, edge }
    : { from: 2 * from + 1, to: 2 * to, edge };
}

/** The levels that let two rw stand side by side in a cycle: write skew. */
export function isSnapshot(level: IsolationLevel): boolean {
  return level.endsWith('snapshot-isolation');
}

/** The gravest cycle that the level forbids, as dependencies. */
export function forbiddenCycle(
  size: number,
  edges: readonly Edge[],
  level: IsolationLevel,
): Edge[] | undefined {
  const without = (...kinds: Edge['kind'][]): Edge[] =>
    edges.filter(({ kind }) => !kinds.includes(kind));
  if (level === 'read-uncommitted') return shortestCycle(size, without('wr', 'rw'));
  const calm = without('rw');
  const dirty = shortestCycle(size, without('wr', 'rw')) ?? shortestCycle(size, calm);
  if (dirty !== undefined || level === 'read-committed' || isAtomicVisibility(level)) return dirty;
  const tense = edges.filter(({ kind }) => kind === 'rw');
  const single = cycleWithOne(size, tense, calm);
  if (single !== undefined) return single;
  if (!isSnapshot(level)) return shortestCycle(size, edges);
  const cycle = shortestCycle(2 * size, momentsOf(size, edges));
  return cycle?.flatMap(({ edge }) => (edge === undefined ? [] : [edge]));
}
