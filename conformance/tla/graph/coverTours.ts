/**
 * Generates tours, which are paths from an initial state that together cover every edge, every
 * state, or every subpath of a given length in a state graph. Path coverage finds bugs that appear
 * only when one particular step follows another. It works by covering the edges of a line graph,
 * whose nodes are the edges of the state graph.
 */
import type { StateGraph } from './graph.ts';
import { GraphError } from './graphError.ts';
import { edgeTours, type Path, pathTree } from './tour.ts';

export type TourCoverage = 'edge' | 'state' | 'path';

interface CoverOptions {
  readonly coverage: TourCoverage;
  readonly seed?: number | undefined;
  /**
   * For `path` coverage, the length in edges of the paths to cover (the `--in-row` flag). Default:
   * 2.
   */
  readonly inRow?: number | undefined;
}

/**
 * Tours are a little longer than the graph is deep. There are then many tours, and each
 * can reach a deep state.
 */
const tourLengthMin = 30;
const extraTourLength = 10;
const subpathsMax = 20_000_000;

function tourLength(graph: StateGraph): number {
  const graphDepth = pathTree(graph).depth.reduce((a, b) => Math.max(a, b), 0);
  return Math.max(tourLengthMin, graphDepth + extraTourLength);
}

export function* coverTours(graph: StateGraph, options: CoverOptions): Generator<Path, void, void> {
  const { coverage, seed } = options;
  const maxLength = tourLength(graph);
  if (coverage !== 'path') {
    const coversStatesOnly = coverage === 'state';
    yield* edgeTours(graph, { maxLength, seed, states: coversStatesOnly });
    return;
  }
  let lineGraph = lineGraphOf(graph);
  yield* deadEndPaths(graph, lineGraph);
  for (let length = 2; length < (options.inRow ?? 2); length += 1) {
    lineGraph = extendLineGraph(graph, lineGraph);
    yield* deadEndPaths(graph, lineGraph);
  }
  const graphDepth = pathTree(lineGraph.graph).depth.reduce((a, b) => Math.max(a, b), 0);
  const lineGraphMaxLength = Math.max(maxLength, graphDepth + extraTourLength);
  for (const tour of edgeTours(lineGraph.graph, { maxLength: lineGraphMaxLength, seed })) {
    yield toStateGraphPath(graph, lineGraph, tour);
  }
}

/**
 * An iterated line graph. Each node is a subpath of k consecutive edges of the state graph, and
 * each edge is a subpath of k + 1.
 */
interface LineGraph {
  readonly graph: StateGraph;
  /** The last state graph edge of each subpath. */
  readonly lastEdge: Int32Array;
  /** All state graph edges of a subpath, from first to last. */
  edgesOf(subpath: number): readonly number[];
}

function lineGraphOf(graph: StateGraph): LineGraph {
  const lastEdge = Int32Array.from({ length: graph.edgeCount }, (_, edge) => edge);
  const initial: number[] = [];
  for (const node of new Set(graph.initial)) {
    const end = graph.edgeOffset[node + 1]!;
    for (let edge = graph.edgeOffset[node]!; edge < end; edge += 1) initial.push(edge);
  }
  const next = (subpath: number): [number, number] => edgeRange(graph, graph.edgeTarget[subpath]!);
  return {
    graph: buildSubpathGraph(graph, { count: graph.edgeCount, initial, next }),
    lastEdge,
    edgesOf: (subpath) => [subpath],
  };
}

function edgeRange(graph: StateGraph, node: number): [number, number] {
  return [graph.edgeOffset[node]!, graph.edgeOffset[node + 1]!];
}

/**
 * Builds the line graph for subpaths that are one edge longer. Its nodes are the edges of the given
 * line graph.
 */
function extendLineGraph(graph: StateGraph, lineGraph: LineGraph): LineGraph {
  const { graph: shorterSubpaths } = lineGraph;
  const lastEdge = shorterSubpaths.edgeTarget.map((subpath) => lineGraph.lastEdge[subpath]!);
  const sourceSubpath = new Int32Array(shorterSubpaths.edgeCount);
  for (let subpath = 0; subpath < shorterSubpaths.nodeCount; subpath += 1)
    sourceSubpath.fill(
      subpath,
      shorterSubpaths.edgeOffset[subpath],
      shorterSubpaths.edgeOffset[subpath + 1],
    );
  const initial: number[] = [];
  for (const subpath of shorterSubpaths.initial) {
    const [begin, end] = edgeRange(shorterSubpaths, subpath);
    for (let edge = begin; edge < end; edge += 1) initial.push(edge);
  }
  const next = (edge: number): [number, number] =>
    edgeRange(shorterSubpaths, shorterSubpaths.edgeTarget[edge]!);
  return {
    graph: buildSubpathGraph(graph, { count: shorterSubpaths.edgeCount, initial, next }),
    lastEdge,
    edgesOf: (edge) => [...lineGraph.edgesOf(sourceSubpath[edge]!), lastEdge[edge]!],
  };
}

function buildSubpathGraph(
  graph: StateGraph,
  options: {
    readonly count: number;
    readonly initial: readonly number[];
    /** Returns the subpaths that can follow this one, as a half-open range of indexes. */
    readonly next: (subpath: number) => [number, number];
  },
): StateGraph {
  const edgeOffset = new Int32Array(options.count + 1);
  for (let subpath = 0; subpath < options.count; subpath += 1) {
    const [begin, end] = options.next(subpath);
    edgeOffset[subpath + 1] = edgeOffset[subpath]! + end - begin;
  }
  const edgeCount = edgeOffset[options.count]!;
  if (edgeCount > subpathsMax) {
    throw new GraphError(
      'too-large',
      `the graph has ${edgeCount} paths of that many transitions`,
      'cover single transitions, cover shorter paths with --in-row, or use a smaller model',
    );
  }
  const edgeTarget = new Int32Array(edgeCount);
  for (let subpath = 0; subpath < options.count; subpath += 1) {
    const [begin, end] = options.next(subpath);
    for (let target = begin; target < end; target += 1)
      edgeTarget[edgeOffset[subpath]! + target - begin] = target;
  }
  return {
    ...graph,
    nodeCount: options.count,
    initial: Int32Array.from(options.initial),
    edgeOffset,
    edgeTarget,
    edgeLabel: new Int32Array(edgeCount),
    edgeCount,
    rawEdgeCount: edgeCount,
  };
}

/**
 * Yields the subpaths that start in an initial state and cannot be extended. No tour of longer
 * subpaths would include them.
 */
function* deadEndPaths(graph: StateGraph, lineGraph: LineGraph): Generator<Path, void, void> {
  for (const subpath of lineGraph.graph.initial) {
    const [begin, end] = edgeRange(lineGraph.graph, subpath);
    if (begin === end)
      yield toStateGraphPath(graph, lineGraph, { start: subpath, edges: new Int32Array(0) });
  }
}

function toStateGraphPath(graph: StateGraph, lineGraph: LineGraph, tour: Path): Path {
  const edges = [...lineGraph.edgesOf(tour.start)];
  for (const edge of tour.edges) edges.push(lineGraph.lastEdge[lineGraph.graph.edgeTarget[edge]!]!);
  return { start: initialSourceOf(graph, edges[0]!), edges: Int32Array.from(edges) };
}

function initialSourceOf(graph: StateGraph, edge: number): number {
  for (const node of graph.initial) {
    const [begin, end] = edgeRange(graph, node);
    if (edge >= begin && edge < end) return node;
  }
  throw new TypeError('the first edge of a tour does not start in an initial state');
}
