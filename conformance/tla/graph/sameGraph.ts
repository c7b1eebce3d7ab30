import { rowOf, type StateGraph } from './graph.ts';
import { RowIndex } from './saved/rowIndex.ts';

/** Compares states, initial states and labelled edges, regardless of how they are numbered. */
export function sameGraph(a: StateGraph, b: StateGraph): boolean {
  if (a.nodeCount !== b.nodeCount || a.edgeCount !== b.edgeCount) return false;
  if (a.initial.length !== b.initial.length) return false;
  const nodeInA = matchNodes(a, b);
  if (nodeInA === undefined) return false;
  const initial = new Set(a.initial);
  if (!b.initial.every((node) => initial.has(nodeInA[node]!))) return false;
  const keyOf = ({ action, args }: StateGraph['labels'][number]): string =>
    [action, ...args.map((arg) => a.values.intern(arg))].join(' ');
  const labelsByKey = new Map(a.labels.map((label, index) => [keyOf(label), index]));
  const labelInA = b.labels.map((label) => labelsByKey.get(keyOf(label)) ?? -1);
  // No edge occurs twice and the totals are equal, so it suffices that `a` has every edge of `b`.
  const edges = new Set<number>();
  for (let node = 0; node < b.nodeCount; node++) {
    const source = nodeInA[node]!;
    edges.clear();
    for (let edge = a.edgeOffset[source]!; edge < a.edgeOffset[source + 1]!; edge++)
      edges.add(a.edgeLabel[edge]! * a.nodeCount + a.edgeTarget[edge]!);
    for (let edge = b.edgeOffset[node]!; edge < b.edgeOffset[node + 1]!; edge++)
      if (!edges.has(labelInA[b.edgeLabel[edge]!]! * a.nodeCount + nodeInA[b.edgeTarget[edge]!]!))
        return false;
  }
  return true;
}

/** For each node of `b`, the node of `a` with the same state. Undefined if one has none. */
function matchNodes(a: StateGraph, b: StateGraph): Int32Array | undefined {
  const columns = a.variables.map((name) => b.variables.indexOf(name));
  if (columns.length !== b.variables.length || columns.includes(-1)) return undefined;
  const index = new RowIndex(columns.length);
  for (let node = 0; node < a.nodeCount; node++) {
    index.row.set(rowOf(a, node));
    index.intern();
  }
  const idInA = new Int32Array(b.values.size).fill(-1);
  const nodeInA = new Int32Array(b.nodeCount);
  for (let node = 0; node < b.nodeCount; node++) {
    for (const [i, column] of columns.entries()) {
      const id = b.states[node * columns.length + column]!;
      if (idInA[id] === -1) idInA[id] = a.values.intern(b.values.value(id));
      index.row[i] = idInA[id]!;
    }
    nodeInA[node] = index.intern();
    if (index.count > a.nodeCount) return undefined;
  }
  return nodeInA;
}
