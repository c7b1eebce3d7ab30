/**
 * Checks read atomic and transactional causal consistency. Both require a commit order in which
 * every read returns the latest write visible to its transaction; they differ in what is visible.
 * Visibility does not depend on the commit order, so each read forces edges, and the level holds if
 * they form no cycle. Only reads of null on deleted keys need a search, because their source is
 * ambiguous.
 */
import { adjacency } from '../../value/components.ts';
import { partitionPoint } from '../../value/partitionPoint.ts';
import type { IsolationLevel } from '../consistency.ts';
import { showValue } from '../interner.ts';
import type { Operation } from '../operation.ts';
import { operationText } from '../why/operationText.ts';
import type { OrderSearchInput } from './findOrder.ts';
import { pushTo } from './keyWriters.ts';
import { sessionsOf } from './realTime.ts';
import { pathBetween, shortestCycle } from './transactionCycles.ts';
import type { Edge } from './transactionEdges.ts';
import type { FoundAnomaly } from './transactions.ts';

/** An edge of the commit order; `cause` is set if a read forces it. */
interface CommitEdge extends Edge {
  readonly cause?: VisibleWrite;
}

/** Maps ambiguous reads to the deletes that they are assumed to have read. */
type Sources = ReadonlyMap<Read, number>;

type Attempt =
  | { readonly kind: 'unknown' }
  | { readonly kind: 'conflict'; readonly explain?: () => FoundAnomaly }
  /** `unresolved` holds the ambiguous reads that the initial value does not explain. */
  | { readonly kind: 'consistent'; readonly unresolved: readonly Read[] };

export function isAtomicVisibility(level: IsolationLevel): boolean {
  return level === 'causal' || level.endsWith('read-atomic');
}

/** Expects a history that is read committed and whose reads are repeatable. */
export class AtomicVisibility {
  readonly #search: OrderSearchInput;
  readonly #reads: Read[][];
  readonly #writtenKeys: Set<number>[];
  readonly #visibilityEdges: Edge[];

  constructor(search: OrderSearchInput) {
    const { transactions, keys } = search.dependencies;
    this.#search = search;
    this.#reads = transactions.map(() => []);
    this.#writtenKeys = transactions.map(() => new Set());
    this.#visibilityEdges = [...search.timeOrderEdges];
    keys.forEach(({ writers, readers, initial, nullReaders, orderedWriters: listOrder }, key) => {
      const addReads = (all: readonly number[], source: Read['source']): void => {
        for (const reader of all) this.#reads[reader]!.push({ reader, key, source });
      };
      addReads(initial, 'initial');
      addReads(nullReaders, 'undecided');
      writers.forEach((writer, index) => {
        this.#writtenKeys[writer]!.add(key);
        addReads(readers[index]!, writer);
        for (const to of readers[index]!) {
          // A list also reveals the writers of its earlier elements.
          const earlier = listOrder.slice(0, listOrder.indexOf(writer));
          for (const from of [...earlier, writer])
            this.#visibilityEdges.push({ from, to, kind: 'wr' });
        }
      });
    });
  }

  check(): FoundAnomaly | 'ok' | 'unknown' {
    const first = this.#attempt(new Map());
    if (first.kind === 'unknown') return 'unknown';
    if (first.kind === 'conflict') return first.explain!();
    if (first.unresolved.length === 0) return 'ok';
    const verdict = this.#searchSources(first.unresolved);
    if (verdict !== 'violation') return verdict;
    const readers = [...new Set(first.unresolved.map(({ reader }) => reader))].slice(0, 50);
    const reason =
      'no-version-order: no choice of deletes explains the reads that found no value, ' +
      `such as that of ${this.#describe(readers[0]!)}`;
    return { anomaly: 'no-version-order', reason, operations: this.#operationsAt(readers) };
  }

  /**
   * Backtracks over the possible sources of the ambiguous reads. Choosing a source only adds
   * constraints, so no further choice can resolve a conflict.
   */
  #searchSources(unresolved: readonly Read[]): 'ok' | 'violation' | 'unknown' {
    const sources = new Map<Read, number>();
    const stack = [{ read: unresolved[0]!, untried: this.#deletesFor(unresolved[0]!) }];
    for (let top = stack.at(-1); top !== undefined; top = stack.at(-1)) {
      if (performance.now() > this.#search.untilMs) return 'unknown';
      const source = top.untried.shift();
      if (source === undefined) {
        sources.delete(top.read);
        stack.pop();
        continue;
      }
      const attempt = this.#attempt(sources.set(top.read, source));
      if (attempt.kind === 'unknown') return 'unknown';
      if (attempt.kind === 'conflict') continue;
      const [read] = attempt.unresolved;
      if (read === undefined) return 'ok';
      stack.push({ read, untried: this.#deletesFor(read) });
    }
    return 'violation';
  }

  /**
   * Returns the deletes that a read may have seen, likeliest first: the latest that was called
   * before the reader.
   */
  #deletesFor({ reader, key }: Read): number[] {
    const { transactions, keys } = this.#search.dependencies;
    const age = (index: number): number =>
      transactions[reader]!.invoke - transactions[index]!.invoke;
    return keys[key]!.deleters.filter((writer) => writer !== reader).sort(
      (a, b) => Number(age(a) < 0) - Number(age(b) < 0) || Math.abs(age(a)) - Math.abs(age(b)),
    );
  }

  #attempt(sources: Sources): Attempt {
    const { dependencies, level, untilMs } = this.#search;
    const size = this.#reads.length;
    const edges = [...this.#visibilityEdges];
    for (const [{ reader }, from] of sources) edges.push({ from, to: reader, kind: 'wr' });
    if (sources.size > 0 && shortestCycle(size, edges) !== undefined) return { kind: 'conflict' };
    const reads = this.#reads.map((own) =>
      own.map((read) => (sources.has(read) ? { ...read, source: sources.get(read)! } : read)),
    );
    const observations = { reads, edges, writtenKeys: this.#writtenKeys };
    const visible =
      level === 'causal'
        ? causallyVisible(observations, untilMs)
        : directlyVisible(observations, sessionsOf(dependencies.transactions));
    if (visible === undefined) return { kind: 'unknown' };
    const order: CommitEdge[] = edges.concat(
      dependencies.edges.filter(({ kind }) => kind === 'ww'),
    );
    const unresolved: Read[] = [];
    for (const cause of visible) {
      const { source } = cause.read;
      if (source === 'initial') {
        return { kind: 'conflict', explain: () => this.#buildAnomaly([cause], []) };
      }
      if (source === 'undecided') unresolved.push(cause.read);
      else order.push({ from: cause.writer, to: source, kind: 'ww', cause });
    }
    const cycle = shortestCycle(size, order);
    if (cycle === undefined) return { kind: 'consistent', unresolved };
    const causes = cycle.flatMap(({ cause }) => cause ?? []);
    return { kind: 'conflict', explain: () => this.#buildAnomaly(causes, cycle) };
  }

  #buildAnomaly(causes: readonly VisibleWrite[], cycle: readonly CommitEdge[]): FoundAnomaly {
    // Reversed, so that a path prefers a read to session order.
    const outgoing = adjacency(this.#reads.length, this.#visibilityEdges.toReversed());
    const paths = causes.map(({ writer, read }) =>
      pathBetween(writer, (each) => each === read.reader, outgoing)!,
    );
    const isDirect = paths.every((path) => path.length === 1 && path[0]!.kind === 'wr');
    const anomaly = isDirect ? 'fractured-read' : 'causality-violation';
    const sentences = causes.map(({ writer, read: { reader, key, source } }) => {
      const name = showValue(this.#search.dependencies.keys[key]!.key);
      const version =
        typeof source === 'number' ? `that of ${this.#describe(source)}` : 'the initial value';
      return `${this.#describe(reader)} depends on ${this.#describe(writer)}, but instead of its write to ${name} read ${version}`;
    });
    if (cycle.length > 0) sentences.push('no commit order makes the version read the newer one');
    const involved = [...cycle, ...paths.flat()].flatMap(({ from, to }) => [from, to]);
    const operations = this.#operationsAt([...new Set(involved)].sort((a, b) => a - b));
    return { anomaly, reason: `${anomaly}: ${sentences.join('; ')}`, operations };
  }

  #operationsAt(indexes: readonly number[]): Operation[] {
    return indexes.map((index) => this.#search.dependencies.transactions[index]!);
  }

  #describe(index: number): string {
    return operationText(this.#search.dependencies.transactions[index]!);
  }
}

/** A read of another transaction's write. Keys and transactions are identified by their indexes. */
interface Read {
  readonly reader: number;
  readonly key: number;
  /** `undecided` marks a null that is either the initial value or the result of a delete. */
  readonly source: number | 'initial' | 'undecided';
}

/** The reader has observed `writer`, which wrote the key but is not the source of the read. */
interface VisibleWrite {
  readonly read: Read;
  readonly writer: number;
}

interface Observations {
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
  const inDegree = incoming.map(({ length }) => length);
  const ready = [...reads.keys()].filter((each) => inDegree[each] === 0);
  for (const transaction of ready) {
    yield { transaction, incoming: incoming[transaction]!, outgoing: outgoing[transaction]! };
    for (const { to } of outgoing[transaction]!) if (--inDegree[to]! === 0) ready.push(to);
  }
}

const isSessionEdge = ({ kind }: Edge): boolean => kind === 'process';

/** Read atomic: a transaction observes those that it reads from, and its session's earlier ones. */
function directlyVisible(
  { reads, writtenKeys, edges }: Observations,
  sessions: readonly (readonly number[])[],
): VisibleWrite[] {
  const found: VisibleWrite[] = [];
  const sources = reads.map(() => new Set<number>());
  const hasSuccessor = new Set(edges.filter(isSessionEdge).map(({ from }) => from));
  for (const edge of edges) if (!isSessionEdge(edge)) sources[edge.to]!.add(edge.from);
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
  /**
   * False once the chain's session has ended. Another session may then extend the chain, which
   * keeps the vector clocks short.
   */
  isReserved: boolean;
}

/** 512 MB of vector clocks. */
const clockEntriesMax = 2 ** 27;

/**
 * Causal consistency: a transaction observes its whole causal past, tracked by vector clocks. Omits
 * writes that causally precede the read's source or a later visible write of the same chain.
 * Returns undefined if time or memory runs out.
 */
function causallyVisible(observations: Observations, untilMs: number): VisibleWrite[] | undefined {
  const found: VisibleWrite[] = [];
  const chains: Chain[] = [];
  const chainOf = new Int32Array(observations.reads.length);
  const position = new Int32Array(observations.reads.length);
  const clocks = new Map<number, { readonly clock: Int32Array; remainingUses: number }>();
  const writersByKeyAndChain = new Map<number, Map<number, number[]>>();
  let entries = 0;
  for (const { transaction, incoming, outgoing } of inTopologicalOrder(observations)) {
    if (entries > clockEntriesMax || performance.now() > untilMs) return undefined;
    const clock = new Int32Array(chains.length + 1);
    for (const { from } of incoming) mergeInto(clock, clocks.get(from)!.clock);
    for (const read of observations.reads[transaction]!) {
      const sourceClock = typeof read.source === 'number' ? clocks.get(read.source)!.clock : [];
      for (const [chain, writers] of writersByKeyAndChain.get(read.key) ?? []) {
        const writer = lastWriterUpTo(writers, position, clock[chain]!);
        if (writer !== undefined && position[writer]! > (sourceClock[chain] ?? 0)) {
          found.push({ read, writer });
        }
      }
    }
    const previous = incoming.find(isSessionEdge);
    const chain = extendChain(chains, clock, previous && chainOf[previous.from]);
    chains[chain]!.isReserved = outgoing.some(isSessionEdge);
    chainOf[transaction] = chain;
    position[transaction] = clock[chain] = chains[chain]!.length;
    for (const key of observations.writtenKeys[transaction]!) {
      if (!writersByKeyAndChain.has(key)) writersByKeyAndChain.set(key, new Map());
      pushTo(writersByKeyAndChain.get(key)!, chain, transaction);
    }
    for (const { from } of incoming) {
      const predecessor = clocks.get(from)!;
      if (--predecessor.remainingUses > 0) continue;
      clocks.delete(from);
      entries -= predecessor.clock.length;
    }
    if (outgoing.length === 0) continue;
    clocks.set(transaction, { clock, remainingUses: outgoing.length });
    entries += clock.length;
  }
  return found;
}

function mergeInto(clock: Int32Array, other: Int32Array): void {
  for (let index = 0; index < other.length; index += 1)
    clock[index] = Math.max(clock[index]!, other[index]!);
}

/** Extends a chain that lies entirely within `clock`, or starts one, and returns its index. */
function extendChain(chains: Chain[], clock: Int32Array, sessionChain: number | undefined): number {
  const index = chains.findIndex(
    ({ length, isReserved }, index) =>
      (index === sessionChain || !isReserved) && clock[index] === length,
  );
  if (sessionChain !== undefined) chains[sessionChain]!.isReserved = false;
  if (index === -1) return chains.push({ length: 1, isReserved: false }) - 1;
  chains[index]!.length += 1;
  return index;
}

function lastWriterUpTo(
  writers: readonly number[],
  position: Int32Array,
  bound: number,
): number | undefined {
  const count = partitionPoint(writers, (writer) => position[writer]! <= bound);
  return count === 0 ? undefined : writers[count - 1];
}
