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
 *   WriteHBInitRead and CyclicHB in the order that the session's reads force (`sessionView`).
 */
import { partitionPoint } from '../../value/partitionPoint.ts';
import type { CausalLevel } from '../consistency.ts';
import type { HistoryResult } from '../linearizability.ts';
import type { Operation } from '../operation.ts';
import { shortestCycle } from '../transactions/transactionCycles.ts';
import { inOneGo, type Turns } from '../turns.ts';
import { operationText } from '../why/operationText.ts';
import { versionsOf, type Versions } from './versions.ts';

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
export function checkCausal(
  history: readonly Operation[],
  level: CausalLevel = 'causal',
  options: CausalOptions = {},
): HistoryResult {
  return inOneGo(causalTurns(history, level, options));
}

export function* causalTurns(
  history: readonly Operation[],
  level: CausalLevel,
  options: CausalOptions,
): Turns<HistoryResult> {
  const counts = { operations: history.length, steps: 0 };
  const untilMs = performance.now() + (options.limitMs ?? Infinity);
  const versions = versionsOf(history, true, options.init);
  const graph = causalEdges(versions);
  if (graph.size * graph.sessions.length > causalCellsMax) {
    const reason = `${graph.size} operations in ${graph.sessions.length} sessions exceed the memory limit`;
    return { verdict: 'unknown', ...counts, reason, spent: 'memory' };
  }
  yield;
  const judge = (found: BadPattern): HistoryResult => {
    return { verdict: 'violation', ...counts, ...told(found, versions.operations) };
  };
  const order = yield* CausalOrder.of(graph, graph.edges);
  if (order === undefined) return judge(cycle('CyclicCO', graph, graph.edges));
  const patterns = new CausalPatterns(versions, graph);
  const direct = yield* patterns.reads(order);
  if (direct !== undefined) return judge(direct);
  if (level === 'causal-convergence') {
    const conflicts = yield* patterns.conflicts(order);
    const all = [...graph.edges, ...conflicts];
    const agreed = yield* CausalOrder.of(graph, all);
    if (agreed === undefined) return judge(cycle('CyclicCF', graph, all));
  }
  if (level === 'causal-memory') {
    for (let session = 0; session < graph.sessions.length; session += 1) {
      const found = yield* sessionView(patterns, order, session, untilMs);
      if (found === 'late') {
        const reason = `time limit reached after ${session} of ${graph.sessions.length} sessions`;
        return { verdict: 'unknown', ...counts, reason, spent: 'time' };
      }
      if (found === undefined) continue;
      return judge(Array.isArray(found) ? cycle('CyclicHB', graph, found) : found);
    }
  }
  return { verdict: 'ok', ...counts };
}

function cycle(
  name: BadPattern['name'],
  graph: CausalEdges,
  edges: readonly CausalEdge[],
): BadPattern {
  return { name, edges: shortestCycle(graph.size, edges) ?? [] };
}

const words = {
  session: 'precedes, in its session,',
  'reads from': 'is read by',
  conflict: 'must come before',
} as const;

function told({ name, edges, operations = [] }: BadPattern, all: readonly Operation[]) {
  const text = (at: number): string => operationText(all[at] as Operation);
  const steps = edges.map(({ from, to, cause }) => `${text(from)} ${words[cause]} ${text(to)}`);
  const involved = new Set([...operations, ...edges.flatMap(({ from, to }) => [from, to])]);
  const operationsInvolved = [...involved].sort((a, b) => a - b).map((at) => all[at] as Operation);
  const why = [...operations.slice(0, 1).map((at) => `${text(at)} ${meaning[name]}`), ...steps];
  const key = operationsInvolved.at(-1)?.key;
  return { anomaly: name, key, reason: `${name}: ${why.join('; ')}`, operationsInvolved };
}

const meaning: Record<BadPattern['name'], string> = {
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
 * bad pattern, the edges of a cyclic order, `late` on timeout, or undefined on success.
 *
 * The forced order is the least fixed point that contains the causal order before the session's
 * last operation, and puts a write before another write of its key whenever it precedes a read of
 * that write. The last operation forces every edge that the earlier ones do, so only it is
 * examined.
 */
function* sessionView(
  patterns: CausalPatterns,
  causal: CausalOrder,
  session: number,
  untilMs: number,
): Turns<BadPattern | CausalEdge[] | 'late' | undefined> {
  const { graph, versions } = patterns;
  const members = graph.sessions[session] as readonly number[];
  const last = members.at(-1);
  if (last === undefined) return undefined;
  const reads = members.filter((at) => versions.source[at] !== undefined);
  const edges = graph.edges.filter(({ to }) => to === last || causal.before(to, last));
  for (;;) {
    const order = yield* CausalOrder.of(graph, edges);
    if (order === undefined) return edges;
    let grown = false;
    for (const read of reads) {
      const source = versions.source[read] as number;
      for (const write of patterns.known(order, read)) {
        if (source === -1) {
          return { name: 'WriteHBInitRead', edges: [], operations: [read, write] };
        }
        if (write === source || order.before(write, source)) continue;
        edges.push({ from: write, to: source, cause: 'conflict' });
        grown = true;
      }
    }
    if (!grown) return undefined;
    if (performance.now() > untilMs) return 'late';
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
export interface CausalEdges {
  readonly size: number;
  readonly sessions: readonly (readonly number[])[];
  /** Each operation's session and position in it; -1 if it is omitted. */
  readonly session: Int32Array;
  readonly place: Int32Array;
  readonly edges: readonly CausalEdge[];
}

function causalEdges({ operations, sessions: all, source }: Versions): CausalEdges {
  const read = new Set(source);
  const sessions: number[][] = [];
  const edges: CausalEdge[] = [];
  for (const members of all) {
    const own: number[] = [];
    sessions.push(own);
    for (const at of members) {
      const known = operations[at]?.status === 'ok';
      if (!known && !read.has(at)) continue;
      const from = own.at(-1);
      if (from !== undefined) edges.push({ from, to: at, cause: 'session' });
      if (known) own.push(at);
      else sessions.push([at]);
    }
  }
  source.forEach((from, to) => {
    if (from !== undefined && from >= 0) edges.push({ from, to, cause: 'reads from' });
  });
  const session = new Int32Array(operations.length).fill(-1);
  const place = new Int32Array(operations.length);
  sessions.forEach((members, name) => {
    members.forEach((at, index) => {
      session[at] = name;
      place[at] = index;
    });
  });
  return { size: operations.length, sessions, session, place, edges };
}

/**
 * The transitive closure of session order and reads-from, as a vector clock for each operation. One
 * pass in topological order computes it; if there is no such order, the relation is cyclic.
 */
export class CausalOrder {
  readonly #graph: CausalEdges;
  readonly #width: number;
  /** One row per operation: the number of operations of each session that precede it. */
  readonly #past: Int32Array;

  private constructor(graph: CausalEdges) {
    this.#graph = graph;
    this.#width = graph.sessions.length;
    this.#past = new Int32Array(graph.size * this.#width);
  }

  /** Returns the transitive closure of the edges, or undefined if they are cyclic. */
  static *of(graph: CausalEdges, edges: readonly CausalEdge[]): Turns<CausalOrder | undefined> {
    const order = new CausalOrder(graph);
    const { size } = graph;
    const waits = new Int32Array(size);
    const out: number[][] = Array.from({ length: size }, () => []);
    for (const { from, to } of edges) {
      (out[from] as number[]).push(to);
      waits[to] = (waits[to] as number) + 1;
    }
    const sorted: number[] = [];
    for (let at = 0; at < size; at += 1) if (waits[at] === 0) sorted.push(at);
    let joined = 0;
    for (const at of sorted) {
      for (const to of out[at] as number[]) {
        order.#join(to, at);
        waits[to] = (waits[to] as number) - 1;
        if (waits[to] === 0) sorted.push(to);
        joined += order.#width;
        if (joined > 1_000_000) {
          joined = 0;
          yield;
        }
      }
    }
    return sorted.length < size ? undefined : order;
  }

  /** Whether `one` precedes `other` in this order. */
  before(one: number, other: number): boolean {
    const { session, place } = this.#graph;
    return this.count(other, session[one] as number) > (place[one] as number);
  }

  /** The number of operations of `session` that precede the operation `at`. */
  count(at: number, session: number): number {
    return this.#past[at * this.#width + session] as number;
  }

  #join(to: number, from: number): void {
    const past = this.#past;
    const [target, origin] = [to * this.#width, from * this.#width];
    for (let s = 0; s < this.#width; s += 1) {
      const there = past[origin + s] as number;
      if (there > (past[target + s] as number)) past[target + s] = there;
    }
    const mine = target + (this.#graph.session[from] as number);
    const reached = (this.#graph.place[from] as number) + 1;
    if (reached > (past[mine] as number)) past[mine] = reached;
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
  /** The read, then the writes. */
  readonly operations?: readonly number[];
}

interface SessionWrites {
  readonly session: number;
  /** The writes of one key, in order. */
  readonly writes: number[];
}

/**
 * Finds the bad patterns of single reads, and the conflicts that reads force. Only each session's
 * last write of the key before the read matters: it shows whatever an earlier one would.
 */
class CausalPatterns {
  readonly versions: Versions;
  readonly graph: CausalEdges;
  readonly #byKey = new Map<number, SessionWrites[]>();

  constructor(versions: Versions, graph: CausalEdges) {
    this.versions = versions;
    this.graph = graph;
    graph.sessions.forEach((members, session) => {
      for (const at of members) {
        if (versions.writes[at] !== true) continue;
        const key = versions.keys[at] as number;
        const there = this.#byKey.get(key) ?? [];
        this.#byKey.set(key, there);
        const last = there.at(-1);
        if (last?.session === session) last.writes.push(at);
        else there.push({ session, writes: [at] });
      }
    });
  }

  /** Finds the first ThinAirRead, WriteCOInitRead or WriteCORead. */
  *reads(order: CausalOrder): Turns<BadPattern | undefined> {
    const { source } = this.versions;
    for (let read = 0; read < source.length; read += 1) {
      if (read % 1024 === 0) yield;
      const from = source[read];
      if (from === undefined) continue;
      if (from === -2) return { name: 'ThinAirRead', edges: [], operations: [read] };
      for (const write of this.known(order, read)) {
        if (from === -1) {
          return { name: 'WriteCOInitRead', edges: [], operations: [read, write] };
        }
        if (write === from || !order.before(from, write)) continue;
        return { name: 'WriteCORead', edges: [], operations: [read, from, write] };
      }
    }
    return undefined;
  }

  /**
   * Returns the conflict edges: any other write of the key in a read's causal past must precede the
   * write that the read returned.
   */
  *conflicts(order: CausalOrder): Turns<CausalEdge[]> {
    const { source } = this.versions;
    const edges: CausalEdge[] = [];
    for (let read = 0; read < source.length; read += 1) {
      if (read % 1024 === 0) yield;
      const to = source[read];
      if (to === undefined || to < 0) continue;
      for (const from of this.known(order, read)) {
        if (from !== to && !order.before(from, to)) edges.push({ from, to, cause: 'conflict' });
      }
    }
    return edges;
  }

  /** Each session's last write of the read's key that precedes the read. */
  *known(order: CausalOrder, read: number): Iterable<number> {
    const { place } = this.graph;
    const key = this.versions.keys[read] as number;
    for (const { session, writes } of this.#byKey.get(key) ?? []) {
      const count = order.count(read, session);
      const visibleCount = partitionPoint(writes, (write) => place[write]! < count);
      if (visibleCount > 0) yield writes[visibleCount - 1]!;
    }
  }
}
