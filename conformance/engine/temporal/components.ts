import { spend } from '../value/budget.ts';

export interface Edge {
  readonly from: number;
  readonly to: number;
}

export function grouped<T>(items: readonly T[], keyOf: (item: T) => number): Map<number, T[]> {
  const groups = new Map<number, T[]>();
  for (const item of items) {
    const group = groups.get(keyOf(item));
    if (group === undefined) groups.set(keyOf(item), [item]);
    else group.push(item);
  }
  return groups;
}

/** The edges within each strongly connected component, in their given order (Tarjan, without recursion). */
export function components<E extends Edge>(edges: readonly E[]): E[][] {
  const outgoing = grouped(edges, ({ from }) => from);
  const numbers = new Map<number, number>();
  const roots = new Map<number, number>();
  const open: number[] = [];
  const calls: { node: number; low: number; height: number }[] = [];
  const enter = (node: number): void => {
    calls.push({ node, low: numbers.size, height: open.push(node) - 1 });
    numbers.set(node, numbers.size);
  };
  for (const start of outgoing.keys()) {
    if (!numbers.has(start)) enter(start);
    for (let call = calls.at(-1); call !== undefined; call = calls.at(-1)) {
      spend(1);
      const to = outgoing.get(call.node)?.pop()?.to;
      if (to === undefined) {
        calls.pop();
        const { node, low, height } = call;
        if (low === numbers.get(node)) open.splice(height).forEach((each) => roots.set(each, node));
        else calls.at(-1)!.low = Math.min(calls.at(-1)!.low, low);
      } else if (!numbers.has(to)) enter(to);
      else if (!roots.has(to)) call.low = Math.min(call.low, numbers.get(to)!);
    }
  }
  const inner = edges.filter(({ from, to }) => roots.get(from) === roots.get(to));
  return [...grouped(inner, ({ from }) => roots.get(from)!).values()];
}
