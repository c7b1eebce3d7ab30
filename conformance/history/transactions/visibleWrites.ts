/** Determines which writes a transaction must see under read atomic and causal consistency. */
import { adjacency } from '../../value/components.ts';
import { pushTo } from './keyWriters.ts';
import type { Edge } from './transactionEdges.ts';

/** A read of another transaction's write. Keys and transactions are indexes. */
export interface Read {
  readonly reader: number;
  readonly key: number;
  /** `undecided` marks a null that is either the initial value or the result of a delete. */
  readonly source: number | 'initial' | 'undecided';
}

/** The reader has observed `writer`, which wrote the key but is not the source of the read. */
export interface VisibleWrite {
  readonly read: Read;
  readonly writer: number;
}

export interface Observations {
  /** Indexed by transaction. */
  readonly reads: readonly (readonly Read[])[];
  readonly writtenKeys: readonly ReadonlySet<number>[];
  /** The `wr` and `process` edges, which must be acyclic. */
  readonly edges: readonly Edge[];
}

interface Visit {
  readonly transaction: number;
  readonly incoming: readonly Edge[];
  readonly outgoing: readonly Edge[];
}

function* inTopologicalOrder({ reads, edges }: Observations): Generator<Visit> {
  const outgoing = adjacency(reads.length, edges);
  const incoming = reads.map((): Edge[] => []);
  for (const edge of edges) incoming[edge.to]!.push(edge);
  const waiting = incoming.map(({ length }) => length);
  const ready = [...reads.keys()].filter((each) => waiting[each] === 0);
  for (const transaction of ready) {
    yield { transaction, incoming: incoming[transaction]!, outgoing: outgoing[transaction]! };
    for (const { to } of outgoing[transaction]!) if (--waiting[to]! === 0) ready.push(to);
  }
}

const isSession = ({ kind }: Edge): boolean => kind === 'process';

/** Read atomic: a transaction observes those that it reads from, and its session's earlier ones. */
export function directlyVisible(
  { reads, writtenKeys, edges }: Observations,
  sessions: readonly (readonly number[])[],
): VisibleWrite[] {
  const found: VisibleWrite[] = [];
  const sources = reads.map(() => new Set<number>());
  const hasSuccessor = new Set(edges.filter(isSession).map(({ from }) => from));
  for (const edge of edges) if (!isSession(edge)) sources[edge.to]!.add(edge.from);
  for (const session of sessions) {
    const lastWriter = new Map<number, number>();
    for (const transaction of session) {
      for (const read of reads[transaction]!) {
        for (const writer of [...sources[transaction]!, lastWriter.get(read.key)]) {
          if (writer === undefined || writer === read.source) continue;
          if (writtenKeys[writer]!.has(read.key)) found.push({ read, writer });
        }
      }
      if (!hasSuccessor.has(transaction)) continue;
      for (const key of writtenKeys[transaction]!) lastWriter.set(key, transaction);
    }
  }
  return found;
}

/** A sequence of transactions, each in the causal past of the next. */
interface Chain {
  length: number;
  /** False once its session has ended. Another one may then extend it, which keeps clocks short. */
  isReserved: boolean;
}

/** 512 MB of vector clocks. */
const clockEntriesMax = 2 ** 27;

/**
 * Causal consistency: a transaction observes its whole causal past, tracked by vector clocks. Omits
 * writes that causally precede the read's source or a later visible write of the same chain.
 * Returns undefined if time or memory runs out.
 */
export function causallyVisible(all: Observations, untilMs: number): VisibleWrite[] | undefined {
  const found: VisibleWrite[] = [];
  const chains: Chain[] = [];
  const chainOf = new Int32Array(all.reads.length);
  const position = new Int32Array(all.reads.length);
  const clocks = new Map<number, { readonly clock: Int32Array; uses: number }>();
  const writersByKeyAndChain = new Map<number, Map<number, number[]>>();
  let entries = 0;
  for (const { transaction, incoming, outgoing } of inTopologicalOrder(all)) {
    if (entries > clockEntriesMax || performance.now() > untilMs) return undefined;
    const clock = new Int32Array(chains.length + 1);
    for (const { from } of incoming) mergeInto(clock, clocks.get(from)!.clock);
    for (const read of all.reads[transaction]!) {
      const known = typeof read.source === 'number' ? clocks.get(read.source)!.clock : [];
      for (const [chain, writers] of writersByKeyAndChain.get(read.key) ?? []) {
        const writer = lastUpTo(writers, position, clock[chain]!);
        if (writer !== undefined && position[writer]! > (known[chain] ?? 0)) {
          found.push({ read, writer });
        }
      }
    }
    const previous = incoming.find(isSession);
    const chain = extendChain(chains, clock, previous && chainOf[previous.from]);
    chains[chain]!.isReserved = outgoing.some(isSession);
    chainOf[transaction] = chain;
    position[transaction] = clock[chain] = chains[chain]!.length;
    for (const key of all.writtenKeys[transaction]!) {
      if (!writersByKeyAndChain.has(key)) writersByKeyAndChain.set(key, new Map());
      pushTo(writersByKeyAndChain.get(key)!, chain, transaction);
    }
    for (const { from } of incoming) {
      const used = clocks.get(from)!;
      if (--used.uses > 0) continue;
      clocks.delete(from);
      entries -= used.clock.length;
    }
    if (outgoing.length === 0) continue;
    clocks.set(transaction, { clock, uses: outgoing.length });
    entries += clock.length;
  }
  return found;
}

function mergeInto(clock: Int32Array, other: Int32Array): void {
  for (let at = 0; at < other.length; at += 1) clock[at] = Math.max(clock[at]!, other[at]!);
}

/** Extends a chain that lies entirely within `clock`, or starts one, and returns its index. */
function extendChain(chains: Chain[], clock: Int32Array, own: number | undefined): number {
  const index = chains.findIndex(
    ({ length, isReserved }, at) => (at === own || !isReserved) && clock[at] === length,
  );
  if (own !== undefined) chains[own]!.isReserved = false;
  if (index === -1) return chains.push({ length: 1, isReserved: false }) - 1;
  chains[index]!.length += 1;
  return index;
}

function lastUpTo(
  writers: readonly number[],
  position: Int32Array,
  bound: number,
): number | undefined {
  let [low, high] = [0, writers.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (position[writers[middle]!]! <= bound) low = middle + 1;
    else high = middle;
  }
  return low === 0 ? undefined : writers[low - 1];
}
