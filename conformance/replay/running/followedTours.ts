/**
 * Tours for code that refines its spec. Planned tours would mostly lead where such code never goes,
 * so these follow the code instead: every edge is tried once from every state that it has reached.
 */
import type { RunningBinding } from '../../binding/runningBinding.ts';
import { edgeSource, type StateGraph } from '../../graph/graph.ts';
import type { Path } from '../../graph/tour.ts';
import { runPath } from './pathRun.ts';
import { type GraphRun, ConcurrentRunner, type ReplayRunningOptions } from './replayRunning.ts';
import { RunningContext } from './runningContext.ts';

const tourLengthMax = 200;

export async function followedTours<S>(
  graph: StateGraph,
  binding: RunningBinding<S>,
  options: ReplayRunningOptions,
): Promise<GraphRun> {
  const context = new RunningContext(graph, binding, options);
  const frontier = new Frontier(context);
  // One lane, because each tour depends on what the previous ones reached.
  const run = new ConcurrentRunner(context, { ...options, lanes: 1 });
  const result = await run.all(frontier.tours(), async (path) => {
    const ran = await runPath(context, path);
    frontier.markTried(path.edges.subarray(0, ran.steps + 1));
    return ran;
  });
  const { coverage } = context;
  const perAction = coverage.actions(Object.keys(options.parameterNames));
  // Leaving a planned path is the purpose of `refines`, and not worth reporting.
  return { ...result, diverged: 0, coverage, perAction };
}

class Frontier<S> {
  private readonly tried: Uint8Array;

  constructor(private readonly context: RunningContext<S>) {
    const { graph, binding } = context;
    const ignored = graph.labels.map(({ action }) => binding.ignored?.includes(action) === true);
    this.tried = Uint8Array.from(graph.edgeLabel, (label) => Number(ignored[label]));
  }

  markTried(edges: Int32Array): void {
    for (const edge of edges) this.tried[edge] = 1;
  }

  /** Searches breadth-first along the edges taken, again and again until nothing is left to try. */
  *tours(): Generator<Path, void, void> {
    const { graph, coverage } = this.context;
    const visited = new Set<number>();
    for (let found = true; found;) {
      found = false;
      const reachedBy = new Map(Array.from(graph.initial, (node) => [node, -1]));
      for (const node of reachedBy.keys()) {
        const [first, end] = [graph.edgeOffset[node]!, graph.edgeOffset[node + 1]!];
        // Disabled actions are offered only where a tour arrives, which includes final states.
        if (first === end && !visited.has(node)) yield this.pathTo(node, reachedBy);
        visited.add(node);
        for (let edge = first; edge < end; edge += 1) {
          if (this.tried[edge] === 0) {
            found = true;
            yield this.extended(this.pathTo(node, reachedBy), edge);
          }
          const target = graph.edgeTarget[edge]!;
          if (coverage.has(edge) && !reachedBy.has(target)) reachedBy.set(target, edge);
        }
      }
    }
  }

  private pathTo(node: number, reachedBy: ReadonlyMap<number, number>): Path {
    const edges: number[] = [];
    let start = node;
    for (let edge = reachedBy.get(start)!; edge >= 0; edge = reachedBy.get(start)!) {
      edges.push(edge);
      start = edgeSource(this.context.graph, edge);
    }
    return { start, edges: Int32Array.from(edges.reverse()) };
  }

  /** The path, then `edge`, then more untried edges in case the code follows them. */
  private extended({ start, edges }: Path, edge: number): Path {
    const { edgeOffset, edgeTarget } = this.context.graph;
    this.tried[edge] = 1;
    const more = new Set([edge]);
    for (const last of more) {
      const node = edgeTarget[last]!;
      let next = edgeOffset[node]!;
      while (next < edgeOffset[node + 1]! && (this.tried[next] === 1 || more.has(next))) next += 1;
      if (next < edgeOffset[node + 1]! && more.size < tourLengthMax) more.add(next);
    }
    return { start, edges: Int32Array.from([...edges, ...more]) };
  }
}
