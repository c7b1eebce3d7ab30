/**
 * Distinguishes the two kinds of nodes without edges (leaves). In a deadlock, the model forbids every
 * step. At the bound of a constraint, the search stopped, so the model's steps are unknown.
 */
import { partitionPoint } from '../../base/collections/partitionPoint.ts';
import type { StateGraph } from './graph.ts';

/**
 * Which leaves lie on the bound: none, all, or all except the listed `deadlocks`, which are node
 * numbers in ascending order.
 */
export type BoundedLeaves = boolean | { readonly deadlocks: number[] };

export function isOnBound(
  { edgeOffset }: StateGraph,
  boundedLeaves: BoundedLeaves | undefined,
  node: number,
): boolean {
  if (!boundedLeaves || edgeOffset[node] !== edgeOffset[node + 1]) return false;
  if (boundedLeaves === true) return true;
  const { deadlocks } = boundedLeaves;
  return deadlocks[partitionPoint(deadlocks, (each) => each < node)] !== node;
}
