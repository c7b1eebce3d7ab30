/**
 * Finds paths through a state graph: shortest paths, and tours, which are paths from an initial
 * state that together cover every reachable edge.
 *
 * A tour follows uncovered edges. If its current node has none, it moves to the nearest node that
 * has some, or ends if no such node is near. The next tour starts with a shortest path to the first
 * node, in breadth-first order, that still has uncovered edges.
 *
 * Invariants:
 * - Every reachable edge is covered.
 * - No tour is longer than `maxLength`.
 * - The work is nearly linear, because a node from which no uncovered edge is reachable is never
 *   searched again.
 */
import type { StateGraph } from './graph.ts';
import { GraphError } from './graphError.ts';

export interface Path {
  /** An initial state. */
  readonly start: number;
  /** Edge indexes. Each edge starts where the previous one ends. */
  readonly edges: Int32Array;
  /** For each step, and then for a final call, the choice to try first (see `choiceText`). */
  readonly choices?: readonly (string | null)[] | undefined;
}

interface TourOptions {
  /** The maximum number of edges in a tour. It must exceed the graph's depth. */
  readonly maxLength: number;
  /** Different seeds give different tours that cover the same edges. */
  readonly seed?: number | undefined;
  /** If true, the tours need only visit every state, and may leave edges uncovered. */
  readonly states?: boolean | undefined;
}

/** The maximum number of nodes that a tour searches for an uncovered edge before it ends. */
const searchNodesMax = 512;

/** A breadth-first tree of shortest paths from a set of start nodes. */
class PathTree {
  /** Reached nodes, nearest first. */
  readonly order: Int32Array;
  readonly depth: Int32Array;
  /**
   * For each node, the edge through which it is reached, or -1 for a start node or an unreachable
   * one.
   */
  readonly edge: Int32Array;
  readonly #source: Int32Array;

  constructor(graph: StateGraph, from: ArrayLike<number>) {
    const order = new Int32Array(graph.nodeCount);
    this.depth = new Int32Array(graph.nodeCount).fill(-1);
    this.edge = new Int32Array(graph.nodeCount).fill(-1);
    this.#source = new Int32Array(graph.nodeCount).fill(-1);
    let count = 0;
    for (let i = 0; i < from.length; i++) {
      const node = from[i]!;
      if (this.depth[node] !== -1) continue;
      this.depth[node] = 0;
      order[count++] = node;
    }
    for (let i = 0; i < count; i++) {
      const node = order[i]!;
      for (let e = graph.edgeOffset[node]!; e < graph.edgeOffset[node + 1]!; e++) {
        const target = graph.edgeTarget[e]!;
        if (this.depth[target] !== -1) continue;
        this.depth[target] = this.depth[node]! + 1;
        this.edge[target] = e;
        this.#source[target] = node;
        order[count++] = target;
      }
    }
    this.order = order.subarray(0, count);
  }

  pathTo(node: number): Path {
    const length = this.depth[node] ?? -1;
    if (length < 0) {
      throw new GraphError(
        'unreachable',
        `no path leads from the start to node ${node}`,
        'choose a node that is reachable from an initial state',
      );
    }
    const edges = new Int32Array(length);
    let at = node;
    for (let i = length - 1; i >= 0; i--) {
      edges[i] = this.edge[at]!;
      at = this.#source[at]!;
    }
    return { start: at, edges };
  }
}

/** If a caller replaces one of these, the graph has other paths. */
const pathFields = [
  'initial',
  'edgeOffset',
  'edgeTarget',
  'edgeLabel',
  'labels',
  'states',
] as const;
const pathTreeCache = new WeakMap<StateGraph, { fields: readonly unknown[]; tree: PathTree }>();

/** Returns the shortest paths from the graph's initial states. The result is cached per graph. */
export function pathTree(graph: StateGraph): PathTree {
  const cached = pathTreeCache.get(graph);
  if (cached?.fields.every((value, i) => value === graph[pathFields[i]!])) return cached.tree;
  const tree = new PathTree(graph, graph.initial);
  pathTreeCache.set(graph, { fields: pathFields.map((field) => graph[field]), tree });
  return tree;
}

/** Returns a shortest path from an initial state to `node`. */
export function shortestPath(graph: StateGraph, node: number): Path {
  return pathTree(graph).pathTo(node);
}

/** Generates paths from initial states that together cover every reachable edge. */
export function* edgeTours(graph: StateGraph, options: TourOptions): Generator<Path, void, void> {
  const tree = pathTree(graph);
  checkMaxLength(graph, tree, options.maxLength);
  const search = new TourSearch(graph, options, tree);
  for (const startNode of tree.order) {
    while (search.hasUncoveredEdge(startNode)) {
      const prefix = tree.pathTo(startNode);
      const path: number[] = [];
      for (const edge of prefix.edges) search.take(edge, path, graph.edgeTarget[edge]!);
      extendTour(search, path, startNode, options.maxLength);
      yield { start: prefix.start, edges: Int32Array.from(path) };
    }
  }
}

function checkMaxLength(graph: StateGraph, tree: PathTree, maxLength: number): void {
  for (const node of tree.order) {
    if (tree.depth[node]! < maxLength) continue;
    if (graph.edgeOffset[node] === graph.edgeOffset[node + 1]) continue;
    throw new GraphError(
      'unreachable',
      `paths of at most ${maxLength} steps cannot take the transitions of states at depth ${tree.depth[node]}`,
      `give a maxLength above the depth of the graph`,
    );
  }
}

function extendTour(
  search: TourSearch,
  path: number[],
  startNode: number,
  maxLength: number,
): void {
  let node = startNode;
  while (path.length < maxLength) {
    const edge = search.nextUncoveredEdge(node);
    if (edge >= 0) {
      node = search.take(edge, path, search.graph.edgeTarget[edge]!);
      continue;
    }
    const detour = search.findPathToUncovered(node, maxLength - path.length - 1);
    if (detour === undefined) return;
    for (const step of detour) node = search.take(step, path, search.graph.edgeTarget[step]!);
  }
}

class TourSearch {
  readonly graph: StateGraph;
  readonly #isCovered: Uint8Array;
  /**
   * For each node, how many of its edges are known to be covered. Edges are counted from a starting
   * edge that the seed selects.
   */
  readonly #cursor: Int32Array;
  readonly #seed: number;
  /** Marks the nodes from which no uncovered edge is reachable. */
  readonly #isExhausted: Uint8Array;
  readonly #visited: Int32Array;
  readonly #parentEdge: Int32Array;
  readonly #parentNode: Int32Array;
  readonly #queue: Int32Array = new Int32Array(searchNodesMax + 1);
  readonly #hops: Int32Array = new Int32Array(searchNodesMax + 1);
  /** Numbers the breadth-first searches. `visited` holds the last search that reached each node. */
  #searchNumber = 0;

  /**
   * For state coverage, the edge by which the shortest-path tree reaches each state. That edge
   * counts as covered once a tour visits the state by any edge. Undefined for edge coverage.
   */
  readonly #treeEdges: Int32Array | undefined;

  constructor(graph: StateGraph, options: TourOptions, tree: PathTree) {
    this.graph = graph;
    this.#seed = options.seed ?? 0;
    this.#treeEdges = options.states === true ? tree.edge : undefined;
    this.#isCovered = new Uint8Array(graph.edgeCount);
    if (this.#treeEdges !== undefined) {
      this.#isCovered.fill(1);
      for (const edge of this.#treeEdges) if (edge >= 0) this.#isCovered[edge] = 0;
    }
    this.#cursor = new Int32Array(graph.nodeCount);
    this.#isExhausted = new Uint8Array(graph.nodeCount);
    this.#visited = new Int32Array(graph.nodeCount);
    this.#parentEdge = new Int32Array(graph.nodeCount);
    this.#parentNode = new Int32Array(graph.nodeCount);
  }

  /** Returns the node's next uncovered edge, or -1 if all of its edges are covered. */
  nextUncoveredEdge(node: number): number {
    const firstEdge = this.graph.edgeOffset[node]!;
    const degree = this.graph.edgeOffset[node + 1]! - firstEdge;
    if (this.#cursor[node]! >= degree) return -1;
    const rotation =
      this.#seed === 0 ? 0 : (Math.imul(node ^ this.#seed, 0x9e3779b1) >>> 8) % degree;
    for (let i = this.#cursor[node]!; i < degree; i++) {
      const edge = firstEdge + ((i + rotation) % degree);
      if (this.#isCovered[edge] === 0) {
        this.#cursor[node] = i;
        return edge;
      }
    }
    this.#cursor[node] = degree;
    return -1;
  }

  hasUncoveredEdge(node: number): boolean {
    return this.nextUncoveredEdge(node) >= 0;
  }

  /** Appends the edge to `path`, marks it as covered, and returns its target. */
  take(edge: number, path: number[], target: number): number {
    this.#isCovered[edge] = 1;
    const treeEdge = this.#treeEdges?.[target] ?? -1;
    if (treeEdge >= 0) this.#isCovered[treeEdge] = 1;
    path.push(edge);
    return target;
  }

  /**
   * Returns a shortest path of at most `hopsMax` edges to a node with uncovered edges, or undefined
   * if no such node is near.
   */
  findPathToUncovered(from: number, hopsMax: number): number[] | undefined {
    if (hopsMax <= 0) return undefined;
    const { graph } = this;
    const queue = this.#queue;
    const hops = this.#hops;
    const searchNumber = ++this.#searchNumber;
    this.#visited[from] = searchNumber;
    queue[0] = from;
    hops[0] = 0;
    let count = 1;
    let isComplete = true;
    for (let i = 0; i < count; i++) {
      const node = queue[i]!;
      if (hops[i]! >= hopsMax) {
        isComplete = false;
        break;
      }
      for (let e = graph.edgeOffset[node]!; e < graph.edgeOffset[node + 1]!; e++) {
        const target = graph.edgeTarget[e]!;
        if (this.#visited[target] === searchNumber || this.#isExhausted[target] === 1) continue;
        this.#visited[target] = searchNumber;
        this.#parentEdge[target] = e;
        this.#parentNode[target] = node;
        if (this.hasUncoveredEdge(target)) return this.#tracePath(from, target);
        if (count > searchNodesMax) return undefined;
        queue[count] = target;
        hops[count++] = hops[i]! + 1;
      }
    }
    if (isComplete) for (let i = 0; i < count; i++) this.#isExhausted[queue[i]!] = 1;
    return undefined;
  }

  #tracePath(from: number, to: number): number[] {
    const edges: number[] = [];
    for (let at = to; at !== from; at = this.#parentNode[at]!) edges.push(this.#parentEdge[at]!);
    return edges.reverse();
  }
}
