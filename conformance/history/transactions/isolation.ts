/**
 * Defines each isolation level as a dependency graph that must be acyclic.
 *
 * - Serializable: transactions are nodes, and every dependency (ww, wr, rw, real time) is an edge.
 * - Snapshot isolation: each transaction has a begin node and a commit node. It begins after the
 *   commits of the versions that it read or overwrote (wr, ww), and before the commit that
 *   overwrote a version that it read (rw). This graph is acyclic iff every dependency cycle has two
 *   adjacent rw edges, which characterizes snapshot isolation (Cerone and Gotsman, "Analysing
 *   snapshot isolation", 2016).
 * - Read committed: only ww and wr edges count.
 * - Repeatable read follows Adya. It differs from serializable only in predicate reads, which
 *   histories do not contain.
 */
import type { IsolationLevel } from '../consistency.ts';
import { isAtomicVisibility } from './atomicVisibility.ts';
import { cycleWithExactlyOne, shortestCycle } from './transactionCycles.ts';
import type { Arc } from '../../value/components.ts';
import type { Edge } from './transactionEdges.ts';

/** An edge between begin (2n) and commit (2n + 1) nodes, and the dependency that it represents. */
interface BeginCommitArc extends Arc {
  readonly edge?: Edge;
}

/** Builds the graph of begins and commits for `size` transactions. */
export function beginCommitGraph(size: number, edges: readonly Edge[]): BeginCommitArc[] {
  const arcs: BeginCommitArc[] = [];
  for (let transaction = 0; transaction < size; transaction += 1)
    arcs.push({ from: 2 * transaction, to: 2 * transaction + 1 });
  for (const edge of edges) arcs.push(toBeginCommitArc(edge));
  return arcs;
}

export function toBeginCommitArc(edge: Edge): BeginCommitArc {
  const { from, to, kind } = edge;
  return kind === 'rw'
    ? { from: 2 * from, to: 2 * to + 1, edge }
    : { from: 2 * from + 1, to: 2 * to, edge };
}

/** Whether the level allows write skew, that is, a cycle with two adjacent rw edges. */
export function isSnapshot(level: IsolationLevel): boolean {
  return level.endsWith('snapshot-isolation');
}

/** Returns the edges of the most severe cycle that the level forbids, if there is one. */
export function findForbiddenCycle(
  size: number,
  edges: readonly Edge[],
  level: IsolationLevel,
): Edge[] | undefined {
  const without = (...kinds: Edge['kind'][]): Edge[] =>
    edges.filter(({ kind }) => !kinds.includes(kind));
  if (level === 'read-uncommitted') return shortestCycle(size, without('wr', 'rw'));
  const writeDependencies = without('rw');
  const g0OrG1c =
    shortestCycle(size, without('wr', 'rw')) ?? shortestCycle(size, writeDependencies);
  if (g0OrG1c !== undefined || level === 'read-committed' || isAtomicVisibility(level))
    return g0OrG1c;
  const antiDependencies = edges.filter(({ kind }) => kind === 'rw');
  const gSingle = cycleWithExactlyOne(size, antiDependencies, writeDependencies);
  if (gSingle !== undefined) return gSingle;
  if (!isSnapshot(level)) return shortestCycle(size, edges);
  const cycle = shortestCycle(2 * size, beginCommitGraph(size, edges));
  return cycle?.flatMap(({ edge }) => (edge === undefined ? [] : [edge]));
}
