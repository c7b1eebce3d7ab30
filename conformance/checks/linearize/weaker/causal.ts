/**
 * Checks causal consistency of registers whose values are unique per key, using the bad patterns of
 * Bouajjani, Enea, Guerraoui and Hamza, "On verifying causal consistency" (2017). A history
 * satisfies a level iff it contains none of that level's patterns, and each pattern can be found in
 * polynomial time. The causal order is the transitive closure of session order and reads-from.
 *
 * - causal: an operation observes its causal past. This forbids CyclicCO (the causal order has a
 *   cycle), ThinAirRead (the value was never written), WriteCOInitRead (a read returns the initial
 *   value although a write of its key causally precedes it) and WriteCORead (a read returns a value
 *   that was overwritten in its causal past).
 * - causal-convergence: in addition, all sessions agree on one order of conflicting writes. This
 *   forbids CyclicCF. If a read of v has another write of the key in its causal past, that write is
 *   ordered before the write of v. These conflict edges and the causal order must be acyclic.
 * - causal-memory: in addition, one order explains all the reads of each session. This forbids
 *   WriteHBInitRead and CyclicHB in the order that the session's reads force (`checkSessionView`).
 */
import { partitionPoint } from '../../../base/collections/partitionPoint.ts';
import { causalLevels, type CausalLevel } from '../consistency.ts';
import { withFindings } from '../evidence.ts';
import { withinMemory } from '../withinMemory.ts';
import type { CheckedHistory, HistoryResult } from '../linearizability.ts';
import { requireOneOf, type Operation } from '../../../project/binding/operation.ts';
import { shortestCycle } from '../transactions/transactionCycles.ts';
import { runSync, type Coroutine } from '../coroutine.ts';
import { operationText } from '../../../results/history/operationText.ts';
import { sessionAccounting, versionsOf, type Versions } from './versions.ts';

/** The memory limit for the vector clocks, in entries: operations times sessions. */
export const causalCellsMax = 400_000_000;

export interface CausalOptions {
  readonly limitMs?: number;
  /** The initial value of every key. Default: null. */
  readonly init?: unknown;
}

/**
 * Checks a register history for causal consistency. Unsuccessful `cas` operations are ignored.
 * @throws {@link HistoryError} unless written values are unique per key and differ from null and
 * `init`.
 */
export function searchCausal(
  history: readonly Operation[],
  level: CausalLevel = 'causal',
  options: CausalOptions = {},
): CheckedHistory {
  return runSync(searchCausalYielding(history, level, options));
}

export function* searchCausalYielding(
  history: readonly Operation[],
  level: CausalLevel,
  options: CausalOptions,
): Coroutine<CheckedHistory> {
  requireOneOf('causal level', level, causalLevels);
  const result = yield* withinMemory(history.length, findBadPattern(history, level, options));
  return yield* withFindings(result, history, sessionAccounting(level));
}

function* findBadPattern(
  history: readonly Operation[],
  level: CausalLevel,
  options: CausalOptions,
): Coroutine<HistoryResult> {
  const counts = { operations: history.length, steps: 0 };
  const deadlineMs = performance.now() + (options.limitMs ?? Infinity);
  // Matches each read with the write that it read from. `true` requires unique values.
  const versions = versionsOf(history, true, options.init);
  const graph = buildCausalGraph(versions);
  if (graph.size * graph.sessions.length > causalCellsMax) {
    const reason = `${graph.size} operations in ${graph.sessions.length} sessions exceed the memory limit`;
    return { verdict: 'unknown', ...counts, reason, spent: 'memory' };
  }
  yield;
  const toViolation = (found: BadPattern): HistoryResult => {
    return { verdict: 'violation', ...counts, ...describePattern(found, versions.operations) };
  };
  const order = yield* CausalOrder.fromEdges(graph, graph.edges);
  if (order === undefined) return toViolation(cyclePattern('CyclicCO', graph, graph.edges));
  const patterns = new CausalPatterns(versions, graph);
  const readPattern = yield* patterns.findBadRead(order);
  if (readPattern !== undefined) return toViolation(readPattern);
  if (level === 'causal-convergence') {
    const conflicts = yield* patterns.conflictEdges(order);
    const allEdges = [...graph.edges, ...conflicts];
    const convergedOrder = yield* CausalOrder.fromEdges(graph, allEdges);
    if (convergedOrder === undefined) return toViolation(cyclePattern('CyclicCF', graph, allEdges));
  }
  if (level === 'causal-memory') {
    for (let session = 0; session < graph.sessions.length; session += 1) {
      const found = yield* checkSessionView(patterns, order, session, deadlineMs);
      if (found === 'timeout') {
        const reason = `time limit reached after ${session} of ${graph.sessions.length} sessions`;
        return { verdict: 'unknown', ...counts, reason, spent: 'time' };
      }
      if (found === undefined) continue;
      return toViolation(Array.isArray(found) ? cyclePattern('CyclicHB', graph, found) : found);
    }
  }
  return { verdict: 'ok', ...counts };
}

function cyclePattern(
  name: BadPattern['name'],
  graph: CausalGraph,
  edges: readonly CausalEdge[],
): BadPattern {
  return { name, edges: shortestCycle(graph.size, edges) ?? [] };
}

const edgePhrases = {
  session: 'precedes, in its session,',
  'reads from': 'is read by',
  conflict: 'must come before',
} as const;

function describePattern(
  { name, edges, operations = [] }: BadPattern,
  history: readonly Operation[],
) {
  const formatOp = (op: number): string => operationText(history[op] as Operation);
  const steps = edges.map(
    ({ from, to, cause }) => `${formatOp(from)} ${edgePhrases[cause]} ${formatOp(to)}`,
  );
  const involved = new Set([...operations, ...edges.flatMap(({ from, to }) => [from, to])]);
  const operationsInvolved = [...involved]
    .sort((a, b) => a - b)
    .map((op) => history[op] as Operation);
  const sentences = [
    ...operations.slice(0, 1).map((op) => `${formatOp(op)} ${patternDescriptions[name]}`),
    ...steps,
  ];
  const key = operationsInvolved.at(-1)?.key;
  return { anomaly: name, key, reason: `${name}: ${sentences.join('; ')}`, operationsInvolved };
}

const patternDescriptions: Record<BadPattern['name'], string> = {
  CyclicCO: '',
  CyclicCF: '',
  CyclicHB: '',
  ThinAirRead: 'returns a value that was never written',
  WriteCOInitRead: 'returns the initial value, although a write causally precedes it',
  WriteCORead: 'returns a value that was overwritten in its causal past',
  WriteHBInitRead: 'returns the initial value, though its session must have seen a write',
};

/**
 * Checks that one order of the writes in a session's causal past explains all its reads. Returns a
 * bad pattern, the edges of a cyclic order, `timeout`, or undefined on success.
 *
 * The reads force an order, which is computed as a least fixed point. It starts as the causal order
 * up to the session's last operation. Whenever a write w precedes a read that returned another
 * write v of the same key, the edge from w to v is added. Only the last operation's past is
 * examined, because it forces every edge that an earlier operation's past does.
 */
function* checkSessionView(
  patterns: CausalPatterns,
  causalOrder: CausalOrder,
  session: number,
  deadlineMs: number,
): Coroutine<BadPattern | CausalEdge[] | 'timeout' | undefined> {
  const { graph, versions } = patterns;
  const members = graph.sessions[session] as readonly number[];
  const lastOp = members.at(-1);
  if (lastOp === undefined) return undefined;
  const reads = members.filter((op) => versions.source[op] !== undefined);
  const edges = graph.edges.filter(({ to }) => to === lastOp || causalOrder.precedes(to, lastOp));
  for (;;) {
    const order = yield* CausalOrder.fromEdges(graph, edges);
    if (order === undefined) return edges;
    let hasGrown = false;
    for (const read of reads) {
      const source = versions.source[read] as number;
      for (const write of patterns.latestVisibleWrites(order, read)) {
        if (source === -1) {
          return { name: 'WriteHBInitRead', edges: [], operations: [read, write] };
        }
        if (write === source || order.precedes(write, source)) continue;
        edges.push({ from: write, to: source, cause: 'conflict' });
        hasGrown = true;
      }
    }
    if (!hasGrown) return undefined;
    if (performance.now() > deadlineMs) return 'timeout';
    yield;
  }
}

export interface CausalEdge {
  readonly from: number;
  readonly to: number;
  readonly cause: 'session' | 'reads from' | 'conflict';
}

/**
 * The operations that took effect, as sessions, and the edges between them. An operation of unknown
 * outcome is omitted unless its write was read. It then forms its own session, which follows the
 * earlier operations of its process and precedes only its readers.
 */
export interface CausalGraph {
  readonly size: number;
  readonly sessions: readonly (readonly number[])[];
  /** Each operation's session and position in it; -1 if it is omitted. */
  readonly session: Int32Array;
  readonly indexInSession: Int32Array;
  readonly edges: readonly CausalEdge[];
}

function buildCausalGraph({
  operations,
  sessions: processSessions,
  source,
}: Versions): CausalGraph {
  const observedWrites = new Set(source);
  const sessions: number[][] = [];
  const edges: CausalEdge[] = [];
  for (const members of processSessions) {
    const mainSession: number[] = [];
    sessions.push(mainSession);
    for (const op of members) {
      const hasSucceeded = operations[op]?.status === 'ok';
      if (!hasSucceeded && !observedWrites.has(op)) continue;
      const from = mainSession.at(-1);
      if (from !== undefined) edges.push({ from, to: op, cause: 'session' });
      if (hasSucceeded) mainSession.push(op);
      else sessions.push([op]);
    }
  }
  source.forEach((from, to) => {
    if (from !== undefined && from >= 0) edges.push({ from, to, cause: 'reads from' });
  });
  const session = new Int32Array(operations.length).fill(-1);
  const indexInSession = new Int32Array(operations.length);
  sessions.forEach((members, sessionId) => {
    members.forEach((op, index) => {
      session[op] = sessionId;
      indexInSession[op] = index;
    });
  });
  return { size: operations.length, sessions, session, indexInSession, edges };
}

/**
 * The transitive closure of session order and reads-from, as a vector clock for each operation. One
 * pass in topological order computes it; if there is no such order, the relation is cyclic.
 */
export class CausalOrder {
  readonly #graph: CausalGraph;
  readonly #sessionCount: number;
  /** One row per operation: the number of operations of each session that precede it. */
  readonly #clocks: Int32Array;

  private constructor(graph: CausalGraph) {
    this.#graph = graph;
    this.#sessionCount = graph.sessions.length;
    this.#clocks = new Int32Array(graph.size * this.#sessionCount);
  }

  /** Returns the transitive closure of the edges, or undefined if they are cyclic. */
  static *fromEdges(
    graph: CausalGraph,
    edges: readonly CausalEdge[],
  ): Coroutine<CausalOrder | undefined> {
    const order = new CausalOrder(graph);
    const { size } = graph;
    const inDegree = new Int32Array(size);
    const successors: number[][] = Array.from({ length: size }, () => []);
    for (const { from, to } of edges) {
      (successors[from] as number[]).push(to);
      inDegree[to] = (inDegree[to] as number) + 1;
    }
    const sorted: number[] = [];
    for (let op = 0; op < size; op += 1) if (inDegree[op] === 0) sorted.push(op);
    let entriesSinceYield = 0;
    for (const op of sorted) {
      for (const to of successors[op] as number[]) {
        order.#mergeClock(to, op);
        inDegree[to] = (inDegree[to] as number) - 1;
        if (inDegree[to] === 0) sorted.push(to);
        entriesSinceYield += order.#sessionCount;
        if (entriesSinceYield > 1_000_000) {
          entriesSinceYield = 0;
          yield;
        }
      }
    }
    return sorted.length < size ? undefined : order;
  }

  precedes(one: number, other: number): boolean {
    const { session, indexInSession } = this.#graph;
    return this.countBefore(other, session[one] as number) > (indexInSession[one] as number);
  }

  /** The number of operations of `session` that precede the operation `op`. */
  countBefore(op: number, session: number): number {
    return this.#clocks[op * this.#sessionCount + session] as number;
  }

  #mergeClock(to: number, from: number): void {
    const clocks = this.#clocks;
    const [target, origin] = [to * this.#sessionCount, from * this.#sessionCount];
    for (let s = 0; s < this.#sessionCount; s += 1) {
      const sourceCount = clocks[origin + s] as number;
      if (sourceCount > (clocks[target + s] as number)) clocks[target + s] = sourceCount;
    }
    const sourceEntry = target + (this.#graph.session[from] as number);
    const countIncludingFrom = (this.#graph.indexInSession[from] as number) + 1;
    if (countIncludingFrom > (clocks[sourceEntry] as number))
      clocks[sourceEntry] = countIncludingFrom;
  }
}

interface BadPattern {
  readonly name:
    | 'CyclicCO'
    | 'CyclicCF'
    | 'CyclicHB'
    | 'ThinAirRead'
    | 'WriteCOInitRead'
    | 'WriteCORead'
    | 'WriteHBInitRead';
  /** A cycle, or the steps from one operation to the next. */
  readonly edges: readonly CausalEdge[];
  /** The offending read, followed by the writes involved. */
  readonly operations?: readonly number[];
}

interface SessionWrites {
  readonly session: number;
  /** The writes of one key, in order. */
  readonly writes: number[];
}

/**
 * Finds the bad patterns of single reads, and the conflicts that reads force. Only each session's
 * last write of the key before the read is examined, because any pattern with an earlier write also
 * occurs with that one.
 */
class CausalPatterns {
  readonly versions: Versions;
  readonly graph: CausalGraph;
  readonly #byKey = new Map<number, SessionWrites[]>();

  constructor(versions: Versions, graph: CausalGraph) {
    this.versions = versions;
    this.graph = graph;
    graph.sessions.forEach((members, session) => {
      for (const op of members) {
        if (versions.writes[op] !== true) continue;
        const key = versions.keys[op] as number;
        const keyWrites = this.#byKey.get(key) ?? [];
        this.#byKey.set(key, keyWrites);
        const lastSessionWrites = keyWrites.at(-1);
        if (lastSessionWrites?.session === session) lastSessionWrites.writes.push(op);
        else keyWrites.push({ session, writes: [op] });
      }
    });
  }

  /**
   * Finds the first ThinAirRead, WriteCOInitRead or WriteCORead. A read's `source` is the write
   * that it read from, or -1 if it returned the initial value, or -2 if no write produced its
   * value.
   */
  *findBadRead(order: CausalOrder): Coroutine<BadPattern | undefined> {
    const { source } = this.versions;
    for (let read = 0; read < source.length; read += 1) {
      if (read % 1024 === 0) yield;
      const from = source[read];
      if (from === undefined) continue;
      if (from === -2) return { name: 'ThinAirRead', edges: [], operations: [read] };
      for (const write of this.latestVisibleWrites(order, read)) {
        if (from === -1) {
          return { name: 'WriteCOInitRead', edges: [], operations: [read, write] };
        }
        if (write === from || !order.precedes(from, write)) continue;
        return { name: 'WriteCORead', edges: [], operations: [read, from, write] };
      }
    }
    return undefined;
  }

  /**
   * Returns the conflict edges: any other write of the key in a read's causal past must precede the
   * write that the read returned.
   */
  *conflictEdges(order: CausalOrder): Coroutine<CausalEdge[]> {
    const { source } = this.versions;
    const edges: CausalEdge[] = [];
    for (let read = 0; read < source.length; read += 1) {
      if (read % 1024 === 0) yield;
      const to = source[read];
      if (to === undefined || to < 0) continue;
      for (const from of this.latestVisibleWrites(order, read)) {
        if (from !== to && !order.precedes(from, to)) edges.push({ from, to, cause: 'conflict' });
      }
    }
    return edges;
  }

  /** Each session's last write of the read's key that precedes the read. */
  *latestVisibleWrites(order: CausalOrder, read: number): Iterable<number> {
    const { indexInSession } = this.graph;
    const key = this.versions.keys[read] as number;
    for (const { session, writes } of this.#byKey.get(key) ?? []) {
      const count = order.countBefore(read, session);
      const visibleCount = partitionPoint(writes, (write) => indexInSession[write]! < count);
      if (visibleCount > 0) yield writes[visibleCount - 1]!;
    }
  }
}
