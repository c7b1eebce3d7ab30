/**
 * Searches the version orders that the reads leave open. Of two writers a and b of a key, one came
 * first. If a did, then b overwrote it, and every reader of a's version precedes b. Each pair of
 * writers is therefore a choice between two sets of edges, and the level holds iff some choice for
 * all pairs leaves its graph (isolation.ts) acyclic.
 *
 * If one side of a pair would close a cycle, the other side is forced. Forced choices are
 * propagated to a fixed point, and the remaining pairs are searched by backtracking, starting with
 * the side closer to time order. The search is complete, but the problem is NP-hard, so it has a
 * budget.
 */
import { components, type Arc } from '../../value/components.ts';
import { momentOf, momentsOf } from './isolation.ts';
import type { KeyWriters } from './keyWriters.ts';
import { orderOf } from './serialOrder.ts';
import type { Edge } from './transactionEdges.ts';

export interface OpenOrder {
  readonly size: number;
  readonly snapshot: boolean;
  readonly edges: readonly Edge[];
  readonly keys: readonly KeyWriters[];
  /** Each transaction's position in a likely order, which decides the side to try first. */
  readonly likely: ArrayLike<number>;
  readonly untilMs: number;
}

export interface Contradiction {
  /** The dependencies that were known when the contradiction was found. */
  readonly edges: readonly Edge[];
  /** The two impossible sides of a pair. Absent if the contradiction involves several pairs. */
  readonly sides?: readonly [readonly Edge[], readonly Edge[]];
}

interface Pair {
  readonly first: readonly Edge[];
  readonly second: readonly Edge[];
}

/** Beyond these limits, the transitive closure and the list of pairs are too expensive. */
const openNodesMax = 6000;
const pairsMax = 300_000;

/** An acyclic set of edges: the known dependencies and the chosen side of every pair. */
interface Settled {
  readonly chosen: readonly Edge[];
}

/**
 * Returns a solution, a contradiction, or `unknown` if time runs out or the history is too large.
 */
export function settle(open: OpenOrder): Settled | 'unknown' | Contradiction {
  const nodes = open.snapshot ? 2 * open.size : open.size;
  if (nodes > openNodesMax) return 'unknown';
  const reach = new Reach(nodes);
  if (open.snapshot) for (let at = 0; at < open.size; at += 1) reach.add(2 * at, 2 * at + 1);
  for (const edge of open.edges) if (!added(open, reach, edge)) return { edges: open.edges };
  const pairs = pairsOf(open);
  return pairs === undefined ? 'unknown' : tried(open, reach, pairs, [...open.edges], true);
}

function pairsOf({ keys, likely }: OpenOrder): Pair[] | undefined {
  const pairs: Pair[] = [];
  for (const { key, writers, readers } of keys) {
    if (pairs.length + writers.length ** 2 / 2 > pairsMax) return undefined;
    for (let a = 0; a < writers.length; a += 1) {
      for (let b = a + 1; b < writers.length; b += 1) {
        const [one, other] = [writers[a] as number, writers[b] as number];
        const ahead = side(key, one, other, readers[a] as number[]);
        const behind = side(key, other, one, readers[b] as number[]);
        const usual = (likely[one] as number) <= (likely[other] as number);
        pairs.push(usual ? { first: ahead, second: behind } : { first: behind, second: ahead });
      }
    }
  }
  return pairs;
}

/** Returns the edges that follow if `from` wrote the key before `to`. */
function side(key: unknown, from: number, to: number, readers: readonly number[]): Edge[] {
  const edges: Edge[] = [{ from, to, kind: 'ww', key }];
  for (const reader of readers) {
    if (reader !== to) edges.push({ from: reader, to, kind: 'rw', key });
  }
  return edges;
}

function tried(
  open: OpenOrder,
  reach: Reach,
  pairs: readonly Pair[],
  edges: Edge[],
  certain: boolean,
): Settled | 'unknown' | Contradiction {
  const left = settled(open, reach, pairs, edges);
  if ('edges' in left) return certain ? left : { edges };
  const [pair] = left;
  if (pair === undefined) return { chosen: edges };
  if (performance.now() > open.untilMs) return 'unknown';
  for (const choice of [pair.first, pair.second]) {
    const copy = reach.copy();
    if (!choice.every((edge) => added(open, copy, edge))) continue;
    const found = tried(open, copy, left.slice(1), [...edges, ...choice], false);
    if (found === 'unknown' || 'chosen' in found) return found;
  }
  return { edges };
}

/**
 * Propagates forced choices, appending their edges to `edges`. Returns the pairs that remain open,
 * or a contradiction.
 */
function settled(
  open: OpenOrder,
  reach: Reach,
  pairs: readonly Pair[],
  edges: Edge[],
): readonly Pair[] | Contradiction {
  let left = pairs;
  for (;;) {
    const next: Pair[] = [];
    for (const pair of left) {
      const [one, other] = [fits(open, reach, pair.first), fits(open, reach, pair.second)];
      if (!one && !other) return { edges, sides: [pair.first, pair.second] };
      if (one && other) {
        next.push(pair);
        continue;
      }
      const chosen = one ? pair.first : pair.second;
      if (!chosen.every((edge) => added(open, reach, edge))) {
        return { edges, sides: [pair.first, pair.second] };
      }
      for (const edge of chosen) edges.push(edge);
    }
    if (next.length === left.length) return next;
    left = next;
  }
}

function fits({ snapshot }: OpenOrder, reach: Reach, edges: readonly Edge[]): boolean {
  return edges.every((edge) => {
    const { from, to } = snapshot ? momentOf(edge) : edge;
    return from !== to && !reach.has(to, from);
  });
}

function added({ snapshot }: OpenOrder, reach: Reach, edge: Edge): boolean {
  const { from, to } = snapshot ? momentOf(edge) : edge;
  return reach.add(from, to);
}

/** The transitive closure of a growing acyclic graph, with one bit for each pair of nodes. */
class Reach {
  readonly #size: number;
  readonly #words: number;
  readonly #bits: Int32Array;

  constructor(size: number, bits?: Int32Array) {
    this.#size = size;
    this.#words = (size + 31) >> 5;
    this.#bits = bits ?? new Int32Array(size * this.#words);
  }

  copy(): Reach {
    return new Reach(this.#size, this.#bits.slice());
  }

  has(from: number, to: number): boolean {
    return (((this.#bits[from * this.#words + (to >> 5)] as number) >>> (to & 31)) & 1) === 1;
  }

  /** Returns false and adds nothing if the edge would close a cycle. */
  add(from: number, to: number): boolean {
    if (from === to || this.has(to, from)) return false;
    if (this.has(from, to)) return true;
    const bits = this.#bits;
    const target = to * this.#words;
    for (let node = 0; node < this.#size; node += 1) {
      if (node !== from && !this.has(node, from)) continue;
      const row = node * this.#words;
      for (let word = 0; word < this.#words; word += 1) {
        bits[row + word] = (bits[row + word] as number) | (bits[target + word] as number);
      }
      const at = row + (to >> 5);
      bits[at] = (bits[at] as number) | (1 << (to & 31));
    }
    return true;
  }
}

const roundsMax = 40;
/** Larger clusters take too long to solve exactly. */
const clusterMax = 1000;

/** The begins (2n) and commits (2n + 1) of an order. Without snapshots, it lists only commits. */
interface Repaired {
  readonly events: readonly number[];
}

/**
 * Decides a long history by repairing a guess. All versions are put in a likely order, and the
 * transactions that then lie on a cycle are solved exactly, cluster by cluster. Clusters are small,
 * because the members of a cycle usually ran at the same time. This repeats, merging clusters that
 * overlap, until no cycle is left, which proves that the level holds. A cluster without a valid
 * order refutes the level, since an order of the whole history would include one.
 */
export function repairedOrder(open: OpenOrder): Repaired | 'unknown' | Contradiction {
  const place = ranks(open.likely);
  const clusters = new Clusters(open.size);
  for (let round = 0; round < roundsMax; round += 1) {
    const guessed = versionEdges(open.keys, place);
    const edges = [...open.edges, ...guessed];
    const nodes = open.snapshot ? 2 * open.size : open.size;
    const arcs: readonly Arc[] = open.snapshot ? momentsOf(open.size, edges) : edges;
    const found = components(nodes, arcs);
    if (found.length === 0) {
      const order = orderOf(
        Float64Array.from(
          { length: nodes },
          (_, node) => place[open.snapshot ? node >> 1 : node] as number,
        ),
        arcs,
      );
      return { events: open.snapshot ? order : order.map((node) => 2 * node + 1) };
    }
    const sets = found.map((component) => {
      return new Set(open.snapshot ? component.map((node) => node >> 1) : component);
    });
    withSources(sets, guessed);
    for (const members of sets) clusters.join([...members]);
    for (const members of clusters.changed()) {
      if (performance.now() > open.untilMs || members.length > clusterMax) return 'unknown';
      const result = settledAlone(open, members, place);
      if (result !== undefined) return result;
    }
  }
  return 'unknown';
}

/**
 * Solves a cluster in isolation and reorders its members in `place`. Returns undefined on success.
 */
function settledAlone(
  open: OpenOrder,
  members: readonly number[],
  place: Int32Array,
): 'unknown' | Contradiction | undefined {
  const local = new Map(members.map((member, index) => [member, index]));
  const inside = (edge: Edge): Edge[] => {
    const [from, to] = [local.get(edge.from), local.get(edge.to)];
    return from === undefined || to === undefined ? [] : [{ ...edge, from, to }];
  };
  const likely = members.map((member) => place[member] as number);
  const found = settle({
    ...open,
    size: members.length,
    edges: open.edges.flatMap(inside),
    keys: open.keys.flatMap((each) => restricted(each, local)),
    likely,
  });
  if (found === 'unknown') return found;
  const outside = (edge: Edge): Edge => {
    return { ...edge, from: members[edge.from] as number, to: members[edge.to] as number };
  };
  if (!('chosen' in found)) {
    const [one, other] = found.sides ?? [];
    const edges = found.edges.map(outside);
    if (one === undefined || other === undefined) return { edges };
    return { edges, sides: [one.map(outside), other.map(outside)] };
  }
  const order = open.snapshot
    ? orderOf(
        Float64Array.from({ length: 2 * members.length }, (_, node) => likely[node >> 1] as number),
        momentsOf(members.length, found.chosen),
      ).flatMap((node) => (node % 2 === 1 ? [node >> 1] : []))
    : orderOf(Float64Array.from(likely), found.chosen);
  const slots = [...likely].sort((a, b) => a - b);
  order.forEach((member, index) => {
    place[members[member] as number] = slots[index] as number;
  });
  return undefined;
}

function restricted(
  { key, writers, readers, ...others }: KeyWriters,
  local: ReadonlyMap<number, number>,
): KeyWriters[] {
  const within = (all: readonly number[]): number[] =>
    all.flatMap((each) => {
      const index = local.get(each);
      return index === undefined ? [] : [index];
    });
  const kept = [...writers.keys()].filter((at) => local.has(writers[at] as number));
  if (kept.length < 2) return [];
  return [
    {
      key,
      writers: within(writers),
      readers: kept.map((at) => within(readers[at] as readonly number[])),
      orderedWriters: within(others.orderedWriters),
      initial: within(others.initial),
      deleters: within(others.deleters),
      nullReaders: within(others.nullReaders),
    },
  ];
}

/** An edge of the guessed order, and the writer of the overwritten version. */
interface Guess extends Edge {
  readonly over: number;
}

/**
 * Adds to each cycle's set the writers of the versions that its members read, because those writes
 * may have to move.
 */
function withSources(sets: readonly Set<number>[], guessed: readonly Guess[]): void {
  const home = new Map<number, Set<number>>();
  for (const set of sets) for (const member of set) home.set(member, set);
  for (const { from, to, over } of guessed) {
    const set = home.get(from);
    if (set !== undefined && set === home.get(to)) set.add(over);
  }
}

/** The `ww` and `rw` edges that follow from ordering versions by their writers' positions. */
function versionEdges(keys: readonly KeyWriters[], place: Int32Array): Guess[] {
  const edges: Guess[] = [];
  for (const { key, writers, readers } of keys) {
    const at = (index: number): number => place[writers[index] as number] as number;
    const order = [...writers.keys()].sort((a, b) => at(a) - at(b));
    for (let next = 1; next < order.length; next += 1) {
      const before = order[next - 1] as number;
      const to = writers[order[next] as number] as number;
      const over = writers[before] as number;
      edges.push({ from: over, to, kind: 'ww', key, over });
      for (const from of readers[before] as readonly number[]) {
        if (from !== to) edges.push({ from, to, kind: 'rw', key, over });
      }
    }
  }
  return edges;
}

function ranks(likely: ArrayLike<number>): Int32Array {
  const order = Array.from({ length: likely.length }, (_, at) => at);
  order.sort((a, b) => (likely[a] as number) - (likely[b] as number) || a - b);
  const place = new Int32Array(order.length);
  order.forEach((at, index) => {
    place[at] = index;
  });
  return place;
}

/** Disjoint sets of transactions, which can be merged but never split. */
class Clusters {
  readonly #of: Int32Array;
  readonly #members = new Map<number, number[]>();
  readonly #touched = new Set<number>();

  constructor(size: number) {
    this.#of = new Int32Array(size).fill(-1);
  }

  join(members: readonly number[]): void {
    const name = members[0] as number;
    const all = new Set<number>();
    for (const member of members) {
      const cluster = this.#of[member] as number;
      if (cluster === -1) all.add(member);
      else if (this.#members.has(cluster)) {
        for (const other of this.#members.get(cluster) as number[]) all.add(other);
        this.#members.delete(cluster);
        this.#touched.delete(cluster);
      }
    }
    for (const member of all) this.#of[member] = name;
    this.#members.set(
      name,
      [...all].sort((a, b) => a - b),
    );
    this.#touched.add(name);
  }

  /** Returns the clusters that were created or merged since the last call. */
  changed(): number[][] {
    const found = [...this.#touched].map((name) => this.#members.get(name) as number[]);
    this.#touched.clear();
    return found;
  }
}
