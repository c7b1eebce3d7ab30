// Strongly connected components, by Tarjan's algorithm without recursion.

export interface Arc {
  readonly from: number;
  readonly to: number;
}

/** Groups edges by their source node. */
export function adjacency<E extends Arc>(size: number, edges: readonly E[]): E[][] {
  const out: E[][] = Array.from({ length: size }, () => []);
  for (const edge of edges) (out[edge.from] as E[]).push(edge);
  return out;
}

/** Returns the strongly connected components that have at least two nodes. */
export function components(size: number, edges: readonly Arc[]): number[][] {
  const out = adjacency(size, edges);
  const index = new Int32Array(size).fill(-1);
  const low = new Int32Array(size);
  const onStack = new Uint8Array(size);
  const nextEdge = new Int32Array(size);
  const stack: number[] = [];
  const found: number[][] = [];
  let count = 0;
  for (let root = 0; root < size; root += 1) {
    if (index[root] !== -1) continue;
    const path = [root];
    while (path.length > 0) {
      const node = path.at(-1) as number;
      if (index[node] === -1) {
        index[node] = low[node] = count;
        count += 1;
        stack.push(node);
        onStack[node] = 1;
      }
      const edge = (out[node] as Arc[])[nextEdge[node] as number];
      if (edge !== undefined) {
        nextEdge[node] = (nextEdge[node] as number) + 1;
        if (index[edge.to] === -1) path.push(edge.to);
        else if (onStack[edge.to] === 1)
          low[node] = Math.min(low[node] as number, index[edge.to] as number);
        continue;
      }
      path.pop();
      const parent = path.at(-1);
      if (parent !== undefined) low[parent] = Math.min(low[parent] as number, low[node] as number);
      if (low[node] === index[node]) {
        const members = stack.splice(stack.lastIndexOf(node));
        for (const member of members) onStack[member] = 0;
        if (members.length > 1) found.push(members);
      }
    }
  }
  return found;
}
