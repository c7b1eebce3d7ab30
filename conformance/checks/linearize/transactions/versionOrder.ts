/**
 * Searches the version orders (the orders of the writes to each key) that the reads of a
 * transaction history leave open. Of two writers a and b of a key, one came first. If a did, then b
 * overwrote it (a `ww` edge), and every reader of a's version precedes b (`rw` edges). Each pair of
 * writers is therefore a choice between two sets of edges, its two sides. The isolation level holds
 * iff some choice for all pairs leaves its graph (isolation.ts) acyclic.
 *
 * If one side of a pair would close a cycle, the other side is forced. Forced choices are
 * propagated to a fixed point, and the remaining pairs are searched by backtracking, starting with
 * the side closer to time order. The search is complete, but the problem is NP-hard, so it has a
 * budget.
 */
import { components, type Arc } from '../../../base/collections/components.ts';
import { toBeginCommitArc, beginCommitGraph } from './isolation.ts';
import type { KeyWriters } from './keyWriters.ts';
import { topologicalOrder } from './serialOrder.ts';
import type { Edge } from './transactionEdges.ts';

export interface VersionOrderProblem {
  /** The number of transactions. */
  readonly size: number;
  /** True for snapshot isolation, whose graph has a begin and a commit node per transaction. */
  readonly usesSnapshots: boolean;
  readonly edges: readonly Edge[];
  readonly keys: readonly KeyWriters[];
  /** Each transaction's position in a likely order, which decides the side to try first. */
  readonly likelyPosition: ArrayLike<number>;
  readonly deadlineMs: number;
}

export interface Contradiction {
  /** The dependencies that were known when the contradiction was found. */
  readonly edges: readonly Edge[];
  /** The two impossible sides of a pair. Absent if the contradiction involves several pairs. */
  readonly sides?: readonly [readonly Edge[], readonly Edge[]];
}

/** The edges that each of the two orders of a pair of writers implies, likelier order first. */
interface WriterPair {
  readonly first: readonly Edge[];
  readonly second: readonly Edge[];
}

/** Beyond these limits, the transitive closure and the list of pairs are too expensive. */
const nodesMax = 6000;
const pairsMax = 300_000;

/** An acyclic set of edges: the known dependencies and the chosen side of every pair. */
interface Solution {
  readonly chosen: readonly Edge[];
}

/**
 * Returns a solution, a contradiction, or `unknown` if time runs out or the history is too large.
 */
export function solveExactly(problem: VersionOrderProblem): Solution | 'unknown' | Contradiction {
  const nodeCount = problem.usesSnapshots ? 2 * problem.size : problem.size;
  if (nodeCount > nodesMax) return 'unknown';
  const closure = new TransitiveClosure(nodeCount);
  if (problem.usesSnapshots)
    for (let transaction = 0; transaction < problem.size; transaction += 1)
      closure.add(2 * transaction, 2 * transaction + 1);
  for (const edge of problem.edges)
    if (!tryAddEdge(problem, closure, edge)) return { edges: problem.edges };
  const pairs = writerPairs(problem);
  return pairs === undefined
    ? 'unknown'
    : searchPairs(problem, closure, pairs, [...problem.edges], true);
}

function writerPairs({ keys, likelyPosition }: VersionOrderProblem): WriterPair[] | undefined {
  const pairs: WriterPair[] = [];
  for (const { key, writers, readers } of keys) {
    if (pairs.length + writers.length ** 2 / 2 > pairsMax) return undefined;
    for (let a = 0; a < writers.length; a += 1) {
      for (let b = a + 1; b < writers.length; b += 1) {
        const [one, other] = [writers[a] as number, writers[b] as number];
        const forward = edgesIfBefore(key, one, other, readers[a] as number[]);
        const backward = edgesIfBefore(key, other, one, readers[b] as number[]);
        const isForwardLikely =
          (likelyPosition[one] as number) <= (likelyPosition[other] as number);
        pairs.push(
          isForwardLikely
            ? { first: forward, second: backward }
            : { first: backward, second: forward },
        );
      }
    }
  }
  return pairs;
}

/** Returns the edges that follow if `from` wrote the key before `to`. */
function edgesIfBefore(key: unknown, from: number, to: number, readers: readonly number[]): Edge[] {
  const edges: Edge[] = [{ from, to, kind: 'ww', key }];
  for (const reader of readers) {
    if (reader !== to) edges.push({ from: reader, to, kind: 'rw', key });
  }
  return edges;
}

function searchPairs(
  problem: VersionOrderProblem,
  closure: TransitiveClosure,
  pairs: readonly WriterPair[],
  edges: Edge[],
  isBeforeFirstChoice: boolean,
): Solution | 'unknown' | Contradiction {
  const undecided = propagateForcedChoices(problem, closure, pairs, edges);
  if ('edges' in undecided) return isBeforeFirstChoice ? undecided : { edges };
  const [pair] = undecided;
  if (pair === undefined) return { chosen: edges };
  if (performance.now() > problem.deadlineMs) return 'unknown';
  for (const choice of [pair.first, pair.second]) {
    const copy = closure.copy();
    if (!choice.every((edge) => tryAddEdge(problem, copy, edge))) continue;
    const found = searchPairs(problem, copy, undecided.slice(1), [...edges, ...choice], false);
    if (found === 'unknown' || 'chosen' in found) return found;
  }
  return { edges };
}

/**
 * Propagates forced choices, appending their edges to `edges`. Returns the pairs that remain open,
 * or a contradiction.
 */
function propagateForcedChoices(
  problem: VersionOrderProblem,
  closure: TransitiveClosure,
  pairs: readonly WriterPair[],
  edges: Edge[],
): readonly WriterPair[] | Contradiction {
  let undecided = pairs;
  for (;;) {
    const stillUndecided: WriterPair[] = [];
    for (const pair of undecided) {
      const [firstFits, secondFits] = [
        keepsAcyclic(problem, closure, pair.first),
        keepsAcyclic(problem, closure, pair.second),
      ];
      if (!firstFits && !secondFits) return { edges, sides: [pair.first, pair.second] };
      if (firstFits && secondFits) {
        stillUndecided.push(pair);
        continue;
      }
      const chosen = firstFits ? pair.first : pair.second;
      if (!chosen.every((edge) => tryAddEdge(problem, closure, edge))) {
        return { edges, sides: [pair.first, pair.second] };
      }
      for (const edge of chosen) edges.push(edge);
    }
    if (stillUndecided.length === undecided.length) return stillUndecided;
    undecided = stillUndecided;
  }
}

function keepsAcyclic(
  { usesSnapshots }: VersionOrderProblem,
  closure: TransitiveClosure,
  edges: readonly Edge[],
): boolean {
  return edges.every((edge) => {
    const { from, to } = usesSnapshots ? toBeginCommitArc(edge) : edge;
    return from !== to && !closure.has(to, from);
  });
}

function tryAddEdge(
  { usesSnapshots }: VersionOrderProblem,
  closure: TransitiveClosure,
  edge: Edge,
): boolean {
  const { from, to } = usesSnapshots ? toBeginCommitArc(edge) : edge;
  return closure.add(from, to);
}

/** The transitive closure of a growing acyclic graph, with one bit for each pair of nodes. */
class TransitiveClosure {
  readonly #size: number;
  readonly #wordsPerRow: number;
  readonly #bits: Int32Array;

  constructor(size: number, bits?: Int32Array) {
    this.#size = size;
    this.#wordsPerRow = (size + 31) >> 5;
    this.#bits = bits ?? new Int32Array(size * this.#wordsPerRow);
  }

  copy(): TransitiveClosure {
    return new TransitiveClosure(this.#size, this.#bits.slice());
  }

  has(from: number, to: number): boolean {
    return (((this.#bits[from * this.#wordsPerRow + (to >> 5)] as number) >>> (to & 31)) & 1) === 1;
  }

  /** Returns false and adds nothing if the edge would close a cycle. */
  add(from: number, to: number): boolean {
    if (from === to || this.has(to, from)) return false;
    if (this.has(from, to)) return true;
    const bits = this.#bits;
    const target = to * this.#wordsPerRow;
    for (let node = 0; node < this.#size; node += 1) {
      if (node !== from && !this.has(node, from)) continue;
      const row = node * this.#wordsPerRow;
      for (let word = 0; word < this.#wordsPerRow; word += 1) {
        bits[row + word] = (bits[row + word] as number) | (bits[target + word] as number);
      }
      const wordIndex = row + (to >> 5);
      bits[wordIndex] = (bits[wordIndex] as number) | (1 << (to & 31));
    }
    return true;
  }
}

const roundsMax = 40;
/** Larger clusters take too long to solve exactly. */
const clusterMax = 1000;

/**
 * The events of an order, in which transaction n begins with event 2n and commits with event 2n +
 * 1. Without snapshots, it lists only commits.
 */
interface RepairedOrder {
  readonly events: readonly number[];
}

/**
 * Decides a long history by repairing a guess. All versions are put in a likely order, and the
 * transactions that then lie on a cycle are solved exactly, cluster by cluster. Clusters are small,
 * because the members of a cycle usually ran at the same time. This repeats, merging clusters that
 * overlap, until no cycle is left, which proves that the level holds. A cluster without a valid
 * order refutes the level, since an order of the whole history would include one.
 */
export function repairVersionOrder(
  problem: VersionOrderProblem,
): RepairedOrder | 'unknown' | Contradiction {
  const position = toRanks(problem.likelyPosition);
  const clusters = new Clusters(problem.size);
  for (let round = 0; round < roundsMax; round += 1) {
    const guessedEdges = versionEdges(problem.keys, position);
    const edges = [...problem.edges, ...guessedEdges];
    const nodeCount = problem.usesSnapshots ? 2 * problem.size : problem.size;
    const arcs: readonly Arc[] = problem.usesSnapshots
      ? beginCommitGraph(problem.size, edges)
      : edges;
    const cyclicComponents = components(nodeCount, arcs);
    if (cyclicComponents.length === 0) {
      const order = topologicalOrder(
        Float64Array.from(
          { length: nodeCount },
          (_, node) => position[problem.usesSnapshots ? node >> 1 : node] as number,
        ),
        arcs,
      );
      return { events: problem.usesSnapshots ? order : order.map((node) => 2 * node + 1) };
    }
    const cycleMembers = cyclicComponents.map((component) => {
      return new Set(problem.usesSnapshots ? component.map((node) => node >> 1) : component);
    });
    addSourceWriters(cycleMembers, guessedEdges);
    for (const members of cycleMembers) clusters.merge([...members]);
    for (const members of clusters.takeChanged()) {
      if (performance.now() > problem.deadlineMs || members.length > clusterMax) return 'unknown';
      const result = solveCluster(problem, members, position);
      if (result !== undefined) return result;
    }
  }
  return 'unknown';
}

/**
 * Solves a cluster in isolation and reorders its members in `position`. Returns undefined on success.
 */
function solveCluster(
  problem: VersionOrderProblem,
  members: readonly number[],
  position: Int32Array,
): 'unknown' | Contradiction | undefined {
  const localIndex = new Map(members.map((member, index) => [member, index]));
  const toLocalEdge = (edge: Edge): Edge[] => {
    const [from, to] = [localIndex.get(edge.from), localIndex.get(edge.to)];
    return from === undefined || to === undefined ? [] : [{ ...edge, from, to }];
  };
  const likelyPosition = members.map((member) => position[member] as number);
  const found = solveExactly({
    ...problem,
    size: members.length,
    edges: problem.edges.flatMap(toLocalEdge),
    keys: problem.keys.flatMap((each) => restrictToCluster(each, localIndex)),
    likelyPosition,
  });
  if (found === 'unknown') return found;
  const toGlobalEdge = (edge: Edge): Edge => {
    return { ...edge, from: members[edge.from] as number, to: members[edge.to] as number };
  };
  if (!('chosen' in found)) {
    const [one, other] = found.sides ?? [];
    const edges = found.edges.map(toGlobalEdge);
    if (one === undefined || other === undefined) return { edges };
    return { edges, sides: [one.map(toGlobalEdge), other.map(toGlobalEdge)] };
  }
  const order = problem.usesSnapshots
    ? topologicalOrder(
        Float64Array.from(
          { length: 2 * members.length },
          (_, node) => likelyPosition[node >> 1] as number,
        ),
        beginCommitGraph(members.length, found.chosen),
      ).flatMap((node) => (node % 2 === 1 ? [node >> 1] : []))
    : topologicalOrder(Float64Array.from(likelyPosition), found.chosen);
  const freePositions = [...likelyPosition].sort((a, b) => a - b);
  order.forEach((member, index) => {
    position[members[member] as number] = freePositions[index] as number;
  });
  return undefined;
}

function restrictToCluster(
  { key, writers, readers, ...others }: KeyWriters,
  localIndex: ReadonlyMap<number, number>,
): KeyWriters[] {
  const toLocal = (transactions: readonly number[]): number[] =>
    transactions.flatMap((each) => {
      const index = localIndex.get(each);
      return index === undefined ? [] : [index];
    });
  const memberIndexes = [...writers.keys()].filter((writerIndex) =>
    localIndex.has(writers[writerIndex] as number),
  );
  if (memberIndexes.length < 2) return [];
  return [
    {
      key,
      writers: toLocal(writers),
      readers: memberIndexes.map((writerIndex) =>
        toLocal(readers[writerIndex] as readonly number[]),
      ),
      orderedWriters: toLocal(others.orderedWriters),
      initial: toLocal(others.initial),
      deleters: toLocal(others.deleters),
      nullReaders: toLocal(others.nullReaders),
    },
  ];
}

/** An edge of the guessed order, and the writer of the overwritten version. */
interface GuessedEdge extends Edge {
  readonly overwrittenWriter: number;
}

/**
 * Adds to each cycle's set the writers of the versions that its members read, because those writes
 * may have to move.
 */
function addSourceWriters(
  cycleMembers: readonly Set<number>[],
  guessedEdges: readonly GuessedEdge[],
): void {
  const setOfMember = new Map<number, Set<number>>();
  for (const set of cycleMembers) for (const member of set) setOfMember.set(member, set);
  for (const { from, to, overwrittenWriter } of guessedEdges) {
    const set = setOfMember.get(from);
    if (set !== undefined && set === setOfMember.get(to)) set.add(overwrittenWriter);
  }
}

/** The `ww` and `rw` edges that follow from ordering versions by their writers' positions. */
function versionEdges(keys: readonly KeyWriters[], position: Int32Array): GuessedEdge[] {
  const edges: GuessedEdge[] = [];
  for (const { key, writers, readers } of keys) {
    const positionOf = (index: number): number => position[writers[index] as number] as number;
    const order = [...writers.keys()].sort((a, b) => positionOf(a) - positionOf(b));
    for (let next = 1; next < order.length; next += 1) {
      const before = order[next - 1] as number;
      const to = writers[order[next] as number] as number;
      const overwrittenWriter = writers[before] as number;
      edges.push({ from: overwrittenWriter, to, kind: 'ww', key, overwrittenWriter });
      for (const from of readers[before] as readonly number[]) {
        if (from !== to) edges.push({ from, to, kind: 'rw', key, overwrittenWriter });
      }
    }
  }
  return edges;
}

function toRanks(likelyPosition: ArrayLike<number>): Int32Array {
  const order = Array.from({ length: likelyPosition.length }, (_, transaction) => transaction);
  order.sort((a, b) => (likelyPosition[a] as number) - (likelyPosition[b] as number) || a - b);
  const position = new Int32Array(order.length);
  order.forEach((transaction, index) => {
    position[transaction] = index;
  });
  return position;
}

/** Disjoint sets of transactions, which can be merged but never split. */
class Clusters {
  readonly #clusterOf: Int32Array;
  readonly #members = new Map<number, number[]>();
  readonly #changed = new Set<number>();

  constructor(size: number) {
    this.#clusterOf = new Int32Array(size).fill(-1);
  }

  merge(members: readonly number[]): void {
    const clusterId = members[0] as number;
    const mergedMembers = new Set<number>();
    for (const member of members) {
      const cluster = this.#clusterOf[member] as number;
      if (cluster === -1) mergedMembers.add(member);
      else if (this.#members.has(cluster)) {
        for (const other of this.#members.get(cluster) as number[]) mergedMembers.add(other);
        this.#members.delete(cluster);
        this.#changed.delete(cluster);
      }
    }
    for (const member of mergedMembers) this.#clusterOf[member] = clusterId;
    this.#members.set(
      clusterId,
      [...mergedMembers].sort((a, b) => a - b),
    );
    this.#changed.add(clusterId);
  }

  /** Returns the clusters that were created or merged since the last call. */
  takeChanged(): number[][] {
    const found = [...this.#changed].map((clusterId) => this.#members.get(clusterId) as number[]);
    this.#changed.clear();
    return found;
  }
}
