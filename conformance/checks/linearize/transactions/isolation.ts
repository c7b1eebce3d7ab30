/**
 * Defines each isolation level as a dependency graph of transactions that must be acyclic. An edge
 * from a to b is `ww` if b overwrote a's write, `wr` if b read a's write, and `rw` if b overwrote a
 * version that a read.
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
import type { Arc } from '../../../base/collections/components.ts';
import type { Edge } from './transactionEdges.ts';

/** An edge between begin (2n) and commit (2n + 1) nodes, and the dependency that it represents. */
interface BeginCommitArc extends Arc {
  readonly edge?: Edge;
}

export function beginCommitGraph(
  transactionCount: number,
  edges: readonly Edge[],
): BeginCommitArc[] {
  const arcs: BeginCommitArc[] = [];
  for (let transaction = 0; transaction < transactionCount; transaction += 1)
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

/**
 * Returns the edges of the most severe cycle that the level forbids, if there is one. In Adya's
 * terms, the most severe is G0 (only ww edges), then G1c (ww and wr edges), then G-single (exactly
 * one rw edge), and then any other cycle.
 */
export function findForbiddenCycle(
  transactionCount: number,
  edges: readonly Edge[],
  level: IsolationLevel,
): Edge[] | undefined {
  const edgesWithout = (...kinds: Edge['kind'][]): Edge[] =>
    edges.filter(({ kind }) => !kinds.includes(kind));
  if (level === 'read-uncommitted')
    return shortestCycle(transactionCount, edgesWithout('wr', 'rw'));
  const writeDependencies = edgesWithout('rw');
  const g0OrG1c =
    shortestCycle(transactionCount, edgesWithout('wr', 'rw')) ??
    shortestCycle(transactionCount, writeDependencies);
  if (g0OrG1c !== undefined || level === 'read-committed' || isAtomicVisibility(level))
    return g0OrG1c;
  const antiDependencies = edges.filter(({ kind }) => kind === 'rw');
  const gSingle = cycleWithExactlyOne(transactionCount, antiDependencies, writeDependencies);
  if (gSingle !== undefined) return gSingle;
  if (!isSnapshot(level)) return shortestCycle(transactionCount, edges);
  const cycle = shortestCycle(2 * transactionCount, beginCommitGraph(transactionCount, edges));
  return cycle?.flatMap(({ edge }) => (edge === undefined ? [] : [edge]));
}
