/**
 * Checks the isolation levels read atomic and transactional causal consistency. Both require a
 * commit order in which every read returns the latest write that is visible to its transaction.
 * They differ in which transactions are visible:
 *
 * - Read atomic: those that the reader read anything from and, at the strong-session level, the
 *   earlier ones of its session.
 * - Causal: the reader's whole causal past.
 *
 * The source of a read is the transaction that wrote the value that it returned. If another writer
 * of that key is visible, that writer must commit before the source. Visibility does not depend on
 * the commit order, so each read forces such edges, and the level holds if they form no cycle. Only
 * a read of null on a deleted key needs a search. It is ambiguous, because its source may be the
 * initial value or any delete.
 *
 * Edge kinds: `wr` leads from a writer to its reader, `ww` from a writer to a later writer of the
 * key, and `process` to the next transaction of a session.
 */
import { adjacency } from '../../../base/collections/components.ts';
import { pushTo } from '../../../base/collections/groupBy.ts';
import { partitionPoint } from '../../../base/collections/partitionPoint.ts';
import type { IsolationLevel } from '../consistency.ts';
import { showValue } from '../../../base/text/showValue.ts';
import type { Operation } from '../../../project/binding/operation.ts';
import { operationText } from '../../../results/history/operationText.ts';
import type { OrderSearchInput } from './transactionOrder.ts';
import { sessionsOf } from './realTime.ts';
import { pathBetween, shortestCycle } from './transactionCycles.ts';
import type { Edge } from './transactionEdges.ts';
import type { FoundAnomaly } from './transactions.ts';

/** An edge of the commit order; `cause` is set if a read forces it. */
interface CommitEdge extends Edge {
  readonly cause?: VisibleWrite;
}

/** Maps each ambiguous read to the delete that it is assumed to have read from. */
type AssumedSources = ReadonlyMap<Read, number>;

type AttemptResult =
  | { readonly kind: 'unknown' }
  | { readonly kind: 'conflict'; readonly explain?: () => FoundAnomaly }
  /**
   * `unresolved` holds the ambiguous reads that cannot have read the initial value, and for which
   * no delete has been chosen yet.
   */
  | { readonly kind: 'consistent'; readonly unresolved: readonly Read[] };

export function isAtomicVisibility(level: IsolationLevel): boolean {
  return level === 'causal' || level.endsWith('read-atomic');
}

/**
 * The checker. The caller must already have checked that the history satisfies read committed and
 * that its reads are repeatable.
 */
export class AtomicVisibility {
  readonly #input: OrderSearchInput;
  readonly #reads: Read[][];
  readonly #writtenKeys: Set<number>[];
  readonly #visibilityEdges: Edge[];

  constructor(input: OrderSearchInput) {
    const { transactions, keys } = input.dependencies;
    this.#input = input;
    this.#reads = transactions.map(() => []);
    this.#writtenKeys = transactions.map(() => new Set());
    this.#visibilityEdges = [...input.timeOrderEdges];
    keys.forEach(({ writers, readers, initial, nullReaders, orderedWriters: listOrder }, key) => {
      const addReads = (readerIndexes: readonly number[], source: Read['source']): void => {
        for (const reader of readerIndexes) this.#reads[reader]!.push({ reader, key, source });
      };
      addReads(initial, 'initial');
      addReads(nullReaders, 'ambiguous');
      writers.forEach((writer, index) => {
        this.#writtenKeys[writer]!.add(key);
        addReads(readers[index]!, writer);
        for (const to of readers[index]!) {
          // A read of a list also observes the writers of the list's earlier elements.
          const earlierWriters = listOrder.slice(0, listOrder.indexOf(writer));
          for (const from of [...earlierWriters, writer])
            this.#visibilityEdges.push({ from, to, kind: 'wr' });
        }
      });
    });
  }

  check(): FoundAnomaly | 'ok' | 'unknown' {
    const firstAttempt = this.#checkAssuming(new Map());
    if (firstAttempt.kind === 'unknown') return 'unknown';
    if (firstAttempt.kind === 'conflict') return firstAttempt.explain!();
    if (firstAttempt.unresolved.length === 0) return 'ok';
    const verdict = this.#searchSources(firstAttempt.unresolved);
    if (verdict !== 'violation') return verdict;
    const readers = [...new Set(firstAttempt.unresolved.map(({ reader }) => reader))].slice(0, 50);
    const reason =
      'no-version-order: some reads returned null and can only have read from a delete, ' +
      'but whichever deletes they read from, no commit order is valid; ' +
      `one such read is in ${this.#formatTransaction(readers[0]!)}`;
    return { anomaly: 'no-version-order', reason, operations: this.#operationsAt(readers) };
  }

  /**
   * Backtracks over the deletes that the ambiguous reads may have read from. Choosing a source only
   * adds constraints, so no further choice can resolve a conflict.
   */
  #searchSources(unresolved: readonly Read[]): 'ok' | 'violation' | 'unknown' {
    const sources = new Map<Read, number>();
    const stack = [{ read: unresolved[0]!, untried: this.#deletesFor(unresolved[0]!) }];
    for (let top = stack.at(-1); top !== undefined; top = stack.at(-1)) {
      if (performance.now() > this.#input.deadlineMs) return 'unknown';
      const source = top.untried.shift();
      if (source === undefined) {
        sources.delete(top.read);
        stack.pop();
        continue;
      }
      const attempt = this.#checkAssuming(sources.set(top.read, source));
      if (attempt.kind === 'unknown') return 'unknown';
      if (attempt.kind === 'conflict') continue;
      const [read] = attempt.unresolved;
      if (read === undefined) return 'ok';
      stack.push({ read, untried: this.#deletesFor(read) });
    }
    return 'violation';
  }

  /**
   * Returns the deletes that a read may have read from, likeliest first: those called before the
   * reader, latest first, and then those called after it, earliest first.
   */
  #deletesFor({ reader, key }: Read): number[] {
    const { transactions, keys } = this.#input.dependencies;
    const age = (index: number): number =>
      transactions[reader]!.invoke - transactions[index]!.invoke;
    return keys[key]!.deleters.filter((writer) => writer !== reader).sort(
      (a, b) => Number(age(a) < 0) - Number(age(b) < 0) || Math.abs(age(a)) - Math.abs(age(b)),
    );
  }

  /** Checks the level, assuming that the ambiguous reads in `sources` read from those deletes. */
  #checkAssuming(sources: AssumedSources): AttemptResult {
    const { dependencies, level, deadlineMs } = this.#input;
    const size = this.#reads.length;
    const edges = [...this.#visibilityEdges];
    for (const [{ reader }, from] of sources) edges.push({ from, to: reader, kind: 'wr' });
    if (sources.size > 0 && shortestCycle(size, edges) !== undefined) return { kind: 'conflict' };
    const reads = this.#reads.map((transactionReads) =>
      transactionReads.map((read) =>
        sources.has(read) ? { ...read, source: sources.get(read)! } : read,
      ),
    );
    const observations = { reads, edges, writtenKeys: this.#writtenKeys };
    const visibleWrites =
      level === 'causal'
        ? findCausallyVisibleWrites(observations, deadlineMs)
        : findDirectlyVisibleWrites(observations, sessionsOf(dependencies.transactions));
    if (visibleWrites === undefined) return { kind: 'unknown' };
    const commitEdges: CommitEdge[] = edges.concat(
      dependencies.edges.filter(({ kind }) => kind === 'ww'),
    );
    const unresolved: Read[] = [];
    for (const cause of visibleWrites) {
      const { source } = cause.read;
      if (source === 'initial') {
        return { kind: 'conflict', explain: () => this.#buildAnomaly([cause], []) };
      }
      if (source === 'ambiguous') unresolved.push(cause.read);
      else commitEdges.push({ from: cause.writer, to: source, kind: 'ww', cause });
    }
    const cycle = shortestCycle(size, commitEdges);
    if (cycle === undefined) return { kind: 'consistent', unresolved };
    const causes = cycle.flatMap(({ cause }) => cause ?? []);
    return { kind: 'conflict', explain: () => this.#buildAnomaly(causes, cycle) };
  }

  #buildAnomaly(causes: readonly VisibleWrite[], cycle: readonly CommitEdge[]): FoundAnomaly {
    // The edges are reversed so that, of two equally short paths, the one through a read is
    // preferred to the one through session order.
    const outgoing = adjacency(this.#reads.length, this.#visibilityEdges.toReversed());
    const paths = causes.map(({ writer, read }) =>
      pathBetween(writer, (each) => each === read.reader, outgoing)!,
    );
    const isVisibleByDirectRead = paths.every(
      (path) => path.length === 1 && path[0]!.kind === 'wr',
    );
    const anomaly = isVisibleByDirectRead ? 'fractured-read' : 'causality-violation';
    const sentences = causes.map(({ writer, read: { reader, key, source } }) => {
      const keyText = showValue(this.#input.dependencies.keys[key]!.key);
      const valueReadText =
        typeof source === 'number'
          ? `the value of ${keyText} that was written by ${this.#formatTransaction(source)}`
          : `the initial value of ${keyText}`;
      return `${this.#formatTransaction(writer)} wrote ${keyText} and is visible to ${this.#formatTransaction(reader)}, which nevertheless read ${valueReadText}`;
    });
    if (cycle.length > 0)
      sentences.push(
        'that is allowed only if each value that was read is newer than the visible write, which is impossible in any commit order',
      );
    const involved = [...cycle, ...paths.flat()].flatMap(({ from, to }) => [from, to]);
    const operations = this.#operationsAt([...new Set(involved)].sort((a, b) => a - b));
    return { anomaly, reason: `${anomaly}: ${sentences.join('; ')}`, operations };
  }

  #operationsAt(indexes: readonly number[]): Operation[] {
    return indexes.map((index) => this.#input.dependencies.transactions[index]!);
  }

  #formatTransaction(index: number): string {
    return operationText(this.#input.dependencies.transactions[index]!);
  }
}

/** A read of another transaction's write. Keys and transactions are identified by their indexes. */
interface Read {
  readonly reader: number;
  readonly key: number;
  /**
   * The transaction that wrote the value. `ambiguous` marks a null that is either the initial value
   * or the result of a delete.
   */
  readonly source: number | 'initial' | 'ambiguous';
}

/**
 * A write that a read did not return, although `writer` wrote the same key and is visible to the
 * reader.
 */
interface VisibleWrite {
  readonly read: Read;
  readonly writer: number;
}

interface Observations {
  /** The reads of each transaction. */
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
  const readyTransactions = [...reads.keys()].filter((each) => inDegree[each] === 0);
  for (const transaction of readyTransactions) {
    yield { transaction, incoming: incoming[transaction]!, outgoing: outgoing[transaction]! };
    for (const { to } of outgoing[transaction]!)
      if (--inDegree[to]! === 0) readyTransactions.push(to);
  }
}

const isSessionEdge = ({ kind }: Edge): boolean => kind === 'process';

/**
 * Finds the visible writes under read atomic. A transaction observes the transactions that it reads
 * from and, if there are session edges, the earlier transactions of its session.
 */
function findDirectlyVisibleWrites(
  { reads, writtenKeys, edges }: Observations,
  sessions: readonly (readonly number[])[],
): VisibleWrite[] {
  const visibleWrites: VisibleWrite[] = [];
  const sources = reads.map(() => new Set<number>());
  const hasSuccessor = new Set(edges.filter(isSessionEdge).map(({ from }) => from));
  for (const edge of edges) if (!isSessionEdge(edge)) sources[edge.to]!.add(edge.from);
  for (const session of sessions) {
    const lastWriter = new Map<number, number>();
    for (const transaction of session) {
      for (const read of reads[transaction]!) {
        for (const writer of [...sources[transaction]!, lastWriter.get(read.key)]) {
          if (writer === undefined || writer === read.source) continue;
          if (writtenKeys[writer]!.has(read.key)) visibleWrites.push({ read, writer });
        }
      }
      if (!hasSuccessor.has(transaction)) continue;
      for (const key of writtenKeys[transaction]!) lastWriter.set(key, transaction);
    }
  }
  return visibleWrites;
}

/** A sequence of transactions, each in the causal past of the next. */
interface Chain {
  length: number;
  /**
   * True while the chain's last transaction has a successor in its session. Otherwise another
   * session may extend the chain, which keeps the vector clocks short.
   */
  isReserved: boolean;
}

/** The memory limit for vector clocks, in entries. It amounts to 512 MB. */
const clockEntriesMax = 2 ** 27;

/**
 * Finds the visible writes under causal consistency. A transaction observes its whole causal past,
 * which is tracked by vector clocks with one entry per chain. Omits writes that causally precede
 * the read's source or a later visible write of the same chain. Returns undefined if time or memory
 * runs out.
 */
function findCausallyVisibleWrites(
  observations: Observations,
  deadlineMs: number,
): VisibleWrite[] | undefined {
  const visibleWrites: VisibleWrite[] = [];
  const chains: Chain[] = [];
  const chainOf = new Int32Array(observations.reads.length);
  const positionInChain = new Int32Array(observations.reads.length);
  const clocks = new Map<number, { readonly clock: Int32Array; remainingUses: number }>();
  const writersByKeyAndChain = new Map<number, Map<number, number[]>>();
  let clockEntryCount = 0;
  for (const { transaction, incoming, outgoing } of inTopologicalOrder(observations)) {
    if (clockEntryCount > clockEntriesMax || performance.now() > deadlineMs) return undefined;
    const clock = new Int32Array(chains.length + 1);
    for (const { from } of incoming) mergeInto(clock, clocks.get(from)!.clock);
    for (const read of observations.reads[transaction]!) {
      const sourceClock = typeof read.source === 'number' ? clocks.get(read.source)!.clock : [];
      for (const [chain, writers] of writersByKeyAndChain.get(read.key) ?? []) {
        const writer = lastWriterUpTo(writers, positionInChain, clock[chain]!);
        if (writer !== undefined && positionInChain[writer]! > (sourceClock[chain] ?? 0)) {
          visibleWrites.push({ read, writer });
        }
      }
    }
    const sessionEdge = incoming.find(isSessionEdge);
    const chain = extendChain(chains, clock, sessionEdge && chainOf[sessionEdge.from]);
    chains[chain]!.isReserved = outgoing.some(isSessionEdge);
    chainOf[transaction] = chain;
    positionInChain[transaction] = clock[chain] = chains[chain]!.length;
    for (const key of observations.writtenKeys[transaction]!) {
      if (!writersByKeyAndChain.has(key)) writersByKeyAndChain.set(key, new Map());
      pushTo(writersByKeyAndChain.get(key)!, chain, transaction);
    }
    for (const { from } of incoming) {
      const predecessor = clocks.get(from)!;
      if (--predecessor.remainingUses > 0) continue;
      clocks.delete(from);
      clockEntryCount -= predecessor.clock.length;
    }
    if (outgoing.length === 0) continue;
    clocks.set(transaction, { clock, remainingUses: outgoing.length });
    clockEntryCount += clock.length;
  }
  return visibleWrites;
}

function mergeInto(clock: Int32Array, other: Int32Array): void {
  for (let index = 0; index < other.length; index += 1)
    clock[index] = Math.max(clock[index]!, other[index]!);
}

/**
 * Appends a transaction to a chain that lies entirely in its causal past (`clock`), or else starts
 * a new chain. Returns the chain's index.
 */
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
  positionInChain: Int32Array,
  bound: number,
): number | undefined {
  const count = partitionPoint(writers, (writer) => positionInChain[writer]! <= bound);
  return count === 0 ? undefined : writers[count - 1];
}
