// Strongly connected components, by Tarjan's algorithm without recursion.

export interface Arc {
  readonly from: number;
  readonly to: number;
}

/** Groups edges by their source node. */
export function adjacency<E extends Arc>(nodeCount: number, edges: readonly E[]): E[][] {
  const outgoing: E[][] = Array.from({ length: nodeCount }, () => []);
  for (const edge of edges) (outgoing[edge.from] as E[]).push(edge);
  return outgoing;
}

/** Returns the strongly connected components that have at least two nodes. */
export function components(nodeCount: number, edges: readonly Arc[]): number[][] {
  const outgoing = adjacency(nodeCount, edges);
  const index = new Int32Array(nodeCount).fill(-1);
  const lowLink = new Int32Array(nodeCount);
  const onStack = new Uint8Array(nodeCount);
  const nextEdge = new Int32Array(nodeCount);
  const stack: number[] = [];
  const found: number[][] = [];
  let count = 0;
  for (let root = 0; root < nodeCount; root += 1) {
    if (index[root] !== -1) continue;
    const path = [root];
    while (path.length > 0) {
      const node = path.at(-1) as number;
      if (index[node] === -1) {
        index[node] = lowLink[node] = count;
        count += 1;
        stack.push(node);
        onStack[node] = 1;
      }
      const edge = (outgoing[node] as Arc[])[nextEdge[node] as number];
      if (edge !== undefined) {
        nextEdge[node] = (nextEdge[node] as number) + 1;
        if (index[edge.to] === -1) path.push(edge.to);
        else if (onStack[edge.to] === 1)
          lowLink[node] = Math.min(lowLink[node] as number, index[edge.to] as number);
        continue;
      }
      path.pop();
      const parent = path.at(-1);
      if (parent !== undefined)
        lowLink[parent] = Math.min(lowLink[parent] as number, lowLink[node] as number);
      if (lowLink[node] === index[node]) {
        const members = stack.splice(stack.lastIndexOf(node));
        for (const member of members) onStack[member] = 0;
        if (members.length > 1) found.push(members);
      }
    }
  }
  return found;
}
