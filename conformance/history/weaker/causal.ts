/**
 * Causal consistency of registers whose values are written once to a key, by bad patterns: after
 * Bouajjani, Enea, Guerraoui and Hamza, "On verifying causal consistency" (2017). A history obeys
 * a level iff none of the level's patterns is in it; each is found in polynomial time. The causal
 * order (causalOrder.ts) is session order with reads-from.
 *
 * - causal: what caused an operation is seen before it. Forbidden: CyclicCO (something causes
 *   itself), ThinAirRead (nobody wrote it), WriteCOInitRead (the initial value, though a write of
 *   the key came causally before), WriteCORead (a value that was causally written over).
 * - causal-convergence: besides, all agree on one order of conflicting writes. Forbidden:
 *   CyclicCF. A read of v by an operation that knows another write of the key puts that write
 *   before the write of v; these conflicts and the causal order must have no cycle.
 * - causal-memory: besides, each session can explain all its reads in one order. Forbidden:
 *   WriteHBInitRead and CyclicHB, in the order that the reads of one session force (sessionView).
 */
import type { CausalLevel } from '../consistency.ts';
import type { HistoryResult } from '../linearizability.ts';
import type { Operation } from '../operation.ts';
import { shortestCycle } from '../transactions/transactionCycles.ts';
import { inOneGo, type Turns } from '../turns.ts';
import { operationText } from '../why/operationText.ts';
import { causalEdges, CausalOrder, type CausalEdge, type CausalEdges } from './causalOrder.ts';
import { CausalPatterns, type BadPattern } from './causalPatterns.ts';
import { versionsOf } from './versions.ts';

/** Beyond this many numbers the causal order does not fit: operations times sessions. */
export const causalCellsMax = 400_000_000;

export interface CausalOptions {
  readonly limitMs?: number;
  /** What every key begins with; null if it is left out. */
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
  const steps = edges.map(({ from, to, because }) => `${text(from)} ${words[because]} ${text(to)}`);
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
 * Checks that one order of the writes that a session knows explains all its reads. Returns a
 * pattern, the edges of a cycle, `late` on timeout, or undefined.
 *
 * The forced order is the least fixed point that contains the causal order before the session's
 * last operation, and puts a write before another write of its key whenever it precedes a read of
 * that write. The last operation forces all that earlier ones do, so only it is examined.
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
        edges.push({ from: write, to: source, because: 'conflict' });
        grown = true;
      }
    }
    if (!grown) return undefined;
    if (performance.now() > untilMs) return 'late';
    yield;
  }
}
