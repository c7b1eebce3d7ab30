/**
 * Checks whether the reads of multi-key transactions can be explained at an isolation level.
 * Partitioning by key would be unsound here. Instead, because written values are unique, the reads
 * reveal dependencies (transactionEdges.ts): a transaction overwrote another's write (`ww`), read
 * it (`wr`), or overwrote a version that the other read (`rw`). A forbidden cycle among them is an
 * anomaly, named after Adya's thesis as in Jepsen's checker Elle.
 *
 * A reported anomaly exists under every version order (the order of the writes to each key). The
 * verdict `ok` is proved, within a budget, by an order of transactions that explains every read
 * (findOrder.ts) or by a version order without cycles (versionOrder.ts).
 */
import { partitionPoint } from '../../../base/collections/partitionPoint.ts';
import { gap } from '../../../base/verdict/findings.ts';
import {
  dependsOnProcesses,
  dependsOnRealTime,
  isolationLevels,
  type IsolationLevel,
} from '../consistency.ts';
import { runSync } from '../coroutine.ts';
import { withFindings, type HistoryFindings } from '../evidence.ts';
import { showValue } from '../../../base/text/showValue.ts';
import { transactionUse } from '../models/transactionModel.ts';
import { requireOneOf, type Operation } from '../../../project/binding/operation.ts';
import { operationText } from '../../../results/history/operationText.ts';
import { AtomicVisibility, isAtomicVisibility } from './atomicVisibility.ts';
import { findAnyOrder, findOrderNearRealTime, type OrderSearchInput } from './transactionOrder.ts';
import { findForbiddenCycle, isSnapshot } from './isolation.ts';
import type { KeyWriters } from './keyWriters.ts';
import { respectsRealTimePerKey, timeEdges } from './realTime.ts';
import { repairVersionOrder, type Contradiction } from './versionOrder.ts';
import { likelyCommitOrder } from './serialOrder.ts';
import { DependencyReader, type DirectAnomaly, type Edge } from './transactionEdges.ts';

/**
 * `G0` has only ww edges, and `G1c` also wr edges. `G-single` has one rw edge. `G-nonadjacent` has
 * several, none of them adjacent, and `G2-item` has adjacent ones.
 */
type CycleName = 'G0' | 'G1c' | 'G-single' | 'G-nonadjacent' | 'G2-item';

/** A cycle that exists only with the session order of a process, or with real-time order. */
type TimedCycleName = `${CycleName}-process` | `${CycleName}-realtime`;

export type AnomalyName =
  | DirectAnomaly['anomaly']
  | CycleName
  | TimedCycleName
  | 'fractured-read'
  | 'causality-violation'
  | 'no-version-order';

/** An isolation anomaly, named as in Adya's thesis and Elle, and the transactions involved. */
export interface FoundAnomaly {
  readonly anomaly: AnomalyName;
  readonly reason: string;
  readonly operations: readonly Operation[];
}

/** The result of {@link checkTransactions}. */
export interface TransactionResult {
  readonly verdict: 'ok' | 'violation' | 'unknown';
  readonly level: IsolationLevel;
  readonly operations: number;
  readonly reason?: string;
  readonly operationsInvolved?: readonly Operation[];
  readonly anomalies: readonly FoundAnomaly[];
  /**
   * On `ok`, at repeatable read, snapshot isolation and above:
   * a valid commit order of the transactions that took effect.
   */
  readonly order?: readonly Operation[];
}

export interface TransactionOptions {
  /** The time limit for searching the version orders that the reads leave open. Default: 10 s. */
  readonly limitMs?: number;
  /** The initial value of every key. Default: null. */
  readonly init?: unknown;
}

/**
 * Checks a history of `txn` operations against an isolation level. The verdict is `unknown` if the
 * search for a version order is inconclusive within `limitMs`.
 * @throws {@link HistoryError} if a non-null value is written twice to one key.
 */
export function searchTransactions(
  history: readonly Operation[],
  level: IsolationLevel = 'strict-serializable',
  options: TransactionOptions = {},
): TransactionResult & HistoryFindings {
  requireOneOf('isolation level', level, [...isolationLevels, 'causal']);
  const consistency = { kind: 'transactions', level } as const;
  const result = decideLevel(history, level, options);
  const isTrivial =
    result.verdict === 'ok' &&
    history.some((each) => each.status === 'ok' && transactionUse(each).role === 'observation') &&
    history.every(({ value, status }) => status === 'fail' || (value as unknown[]).length <= 1);
  const next = 'Record transactions with several reads and writes, each as one "txn" operation.';
  const accounting = {
    consistency: level,
    useOf: transactionUse,
    isKeyed: false,
    usesRealTime: dependsOnRealTime(consistency),
    usesProcesses: dependsOnProcesses(consistency),
    gaps: isTrivial
      ? [gap('weak-workload', 'no transaction has more than one statement', { next })]
      : [],
  };
  return runSync(withFindings(result, history, accounting));
}

function decideLevel(
  history: readonly Operation[],
  level: IsolationLevel,
  { limitMs = 10_000, init = null }: TransactionOptions,
): TransactionResult {
  const deadlineMs = performance.now() + limitMs;
  const reader = new DependencyReader({ init, allowsDirtyReads: level === 'read-uncommitted' });
  const dependencies = reader.read(history.map(withoutIndeterminateReturn));
  const { transactions, edges, directAnomalies } = dependencies;
  const anomalies = directAnomalies.flatMap(
    ({ isAllowedAtReadCommitted, ...found }): FoundAnomaly[] =>
      isAllowed(found.anomaly, isAllowedAtReadCommitted, level) ? [] : [found],
  );
  const timeOrderEdges = timeEdges(transactions, level);
  const cycle = findMostSevereCycle(transactions.length, edges, timeOrderEdges, level);
  if (cycle !== undefined) anomalies.push(classifyCycle(cycle, transactions));
  const counts = { level, operations: history.length, anomalies };
  const [first] = anomalies;
  if (first !== undefined) return { verdict: 'violation', ...counts, ...violationFields(first) };
  // These levels need no search: any order that extends the ww and wr edges is a valid version
  // order.
  if (level === 'read-committed' || level === 'read-uncommitted')
    return { verdict: 'ok', ...counts };
  if (isAtomicVisibility(level) && !dependencies.isComplete && history.length > shortHistoryMax) {
    // Reads of null on deleted keys are ambiguous. The search for a stronger level resolves them
    // much faster and often succeeds, which proves this level too.
    const strongerLevel =
      level === 'read-atomic' ? 'snapshot-isolation' : 'strong-session-snapshot-isolation';
    const { verdict } = decideLevel(history, strongerLevel, { init, limitMs: limitMs / 2 });
    if (verdict === 'ok') return { verdict, ...counts };
  }
  const searchInput = { dependencies, timeOrderEdges, level, deadlineMs };
  const result = isAtomicVisibility(level)
    ? new AtomicVisibility(searchInput).check()
    : searchVersionOrder(searchInput);
  if (result === 'ok') return { verdict: 'ok', ...counts };
  if (result !== 'unknown') {
    if ('order' in result) return { verdict: 'ok', ...counts, ...result };
    return { verdict: 'violation', ...counts, ...violationFields(result), anomalies: [result] };
  }
  const reason = isAtomicVisibility(level)
    ? 'time or memory limit reached before an anomaly or a valid commit order was found'
    : 'neither an anomaly nor a valid order was found: the reads do not determine the version order';
  return { verdict: 'unknown', ...counts, reason };
}

const shortHistoryMax = 100;

/**
 * Whether the level allows an anomaly. `G1a` is an aborted read, and `G1b` an intermediate read.
 */
function isAllowed(
  anomaly: AnomalyName,
  isAllowedAtReadCommitted: boolean,
  level: IsolationLevel,
): boolean {
  if (level === 'read-uncommitted')
    return isAllowedAtReadCommitted || anomaly === 'G1a' || anomaly === 'G1b';
  if (level === 'read-committed') return isAllowedAtReadCommitted;
  return isAtomicVisibility(level) && anomaly === 'lost-update';
}

/**
 * Drops the return time of an operation with an unknown outcome, which may take effect at any time
 * after its client gave up.
 */
function withoutIndeterminateReturn(operation: Operation): Operation {
  const hasEnd = operation.status === 'info' && operation.return !== null;
  return hasEnd ? { ...operation, return: null } : operation;
}

function violationFields({ reason, operations }: FoundAnomaly) {
  return { reason, operationsInvolved: operations };
}

/**
 * Searches for a version order that the level allows, after the known dependencies showed no
 * anomaly.
 */
function searchVersionOrder(searchInput: OrderSearchInput): CommitOrder | 'unknown' | FoundAnomaly {
  const { dependencies, level } = searchInput;
  const { transactions, keys, isComplete } = dependencies;
  const lostWrite = respectsRealTimePerKey(level) ? findLostWrite(transactions, keys) : undefined;
  if (lostWrite !== undefined) {
    return {
      ...lostWrite,
      anomaly: 'no-version-order',
      reason: `no-version-order: ${lostWrite.reason}`,
    };
  }
  const nearRealTime = findOrderNearRealTime(searchInput);
  if (nearRealTime.outcome === 'found') return toCommitOrder(transactions, nearRealTime.events);
  const found = findAcyclicOrder(searchInput);
  // A contradiction is conclusive even if the dependencies are incomplete, but an order is not.
  if (found !== 'unknown' && !('events' in found))
    return contradictionAnomaly(found, transactions, level);
  if (found !== 'unknown' && isComplete) return toCommitOrder(transactions, found.events);
  const isFinalAttempt = isComplete || level === 'strict-serializable';
  const { outcome, events } = isFinalAttempt ? nearRealTime : findAnyOrder(searchInput);
  if (outcome === 'found') return toCommitOrder(transactions, events);
  return outcome === 'none' ? deadEndAnomaly(transactions, events, level) : outcome;
}

function findAcyclicOrder(searchInput: OrderSearchInput): ReturnType<typeof repairVersionOrder> {
  const { dependencies, timeOrderEdges, level, deadlineMs } = searchInput;
  const { transactions, edges, keys } = dependencies;
  const usesSnapshots = isSnapshot(level);
  const likelyPosition = usesSnapshots
    ? likelyCommitOrder(transactions, edges)
    : Float64Array.from(transactions, (transaction) => transaction.return ?? Infinity);
  const size = transactions.length;
  return repairVersionOrder({
    size,
    usesSnapshots,
    edges: [...edges, ...timeOrderEdges],
    keys,
    likelyPosition,
    deadlineMs,
  });
}

interface CommitOrder {
  readonly order: readonly Operation[];
}

/** Extracts the commit order from a sequence of begins (2n) and commits (2n + 1). */
function toCommitOrder(transactions: readonly Operation[], events: readonly number[]): CommitOrder {
  const commits = events.filter((event) => event % 2 === 1);
  return { order: commits.map((event) => transactions[event >> 1] as Operation) };
}

/**
 * Builds the anomaly for a search in which every allowed order reached a dead end. `events` is the
 * longest partial order.
 */
function deadEndAnomaly(
  transactions: readonly Operation[],
  events: readonly number[],
  level: IsolationLevel,
): FoundAnomaly {
  const committed = new Set(events.filter((event) => event % 2 === 1).map((event) => event >> 1));
  const unordered = transactions.filter((_, index) => !committed.has(index));
  const endTime = ({ return: end }: Operation): number => end ?? Number.MAX_VALUE;
  const first = unordered.reduce((one, other) => (endTime(other) < endTime(one) ? other : one));
  const operations = unordered
    .filter(({ invoke }) => invoke <= endTime(first))
    .slice(0, involvedMax);
  const qualifier = level === 'strict-serializable' ? 'in real time' : `that ${level} allows`;
  const reason =
    `no-version-order: no order ${qualifier} explains all reads; after ${committed.size} of ` +
    `${transactions.length} transactions are ordered, ${operationText(first)} cannot come next`;
  return { anomaly: 'no-version-order', reason, operations };
}

/**
 * Builds the anomaly for two writers that fit in neither order, or for several pairs of writers
 * that cannot be ordered together. In the first case, `sides` holds the edges that each of the two
 * orders would add.
 */
function contradictionAnomaly(
  { edges, sides }: Contradiction,
  transactions: readonly Operation[],
  level: IsolationLevel,
): FoundAnomaly {
  const cycles = (sides ?? []).flatMap((side) => {
    const sideEdges = [...edges, ...side];
    const dataEdges = sideEdges.filter((edge) => !isTimeEdge(edge));
    const cycle = findMostSevereCycle(
      transactions.length,
      dataEdges,
      sideEdges.filter(isTimeEdge),
      level,
    );
    return cycle === undefined ? [] : [classifyCycle(cycle, transactions)];
  });
  const [one, other] = cycles;
  if (one === undefined || other === undefined) {
    const operations = transactions.slice(0, involvedMax);
    const reason = `no-version-order: no order of the versions explains all reads`;
    return { anomaly: 'no-version-order', reason, operations };
  }
  const operations = [...new Set([...one.operations, ...other.operations])];
  return {
    ...one,
    reason: `${one.reason}; with the writes in the opposite order, ${other.reason}`,
    operations,
  };
}

/** The most operations to report when no smaller set is known. */
const involvedMax = 50;

const isTimeEdge = ({ kind }: Edge): boolean => kind === 'process' || kind === 'realtime';

/** Finds a forbidden cycle, preferring one that needs no session or real-time edges. */
function findMostSevereCycle(
  size: number,
  edges: readonly Edge[],
  timeOrderEdges: readonly Edge[],
  level: IsolationLevel,
): Edge[] | undefined {
  const cycle = findForbiddenCycle(size, edges, level);
  if (cycle !== undefined || timeOrderEdges.length === 0) return cycle;
  return findForbiddenCycle(size, [...edges, ...timeOrderEdges], level);
}

function classifyCycle(cycle: readonly Edge[], transactions: readonly Operation[]): FoundAnomaly {
  const count = (kind: Edge['kind']): number => cycle.filter((e) => e.kind === kind).length;
  const name: CycleName =
    count('rw') > 1
      ? hasNoAdjacentRw(cycle)
        ? 'G-nonadjacent'
        : 'G2-item'
      : count('rw') === 1
        ? 'G-single'
        : count('wr') > 0
          ? 'G1c'
          : 'G0';
  const operations = cycle.map(({ from }) => transactions[from] as Operation);
  const steps = cycle.map((edge) => {
    const one = operationText(transactions[edge.from] as Operation);
    const other = operationText(transactions[edge.to] as Operation);
    return `${one} ${describeEdge(edge)} ${other}`;
  });
  const suffix = count('realtime') > 0 ? '-realtime' : count('process') > 0 ? '-process' : '';
  const anomaly = `${name}${suffix}` as const;
  return { anomaly, reason: `${anomaly}: ${steps.join('; ')}`, operations };
}

/** Whether the cycle has no two adjacent rw edges, in which case snapshot isolation forbids it. */
function hasNoAdjacentRw(cycle: readonly Edge[]): boolean {
  return cycle.every(({ kind }, index) => kind !== 'rw' || cycle.at(index - 1)?.kind !== 'rw');
}

function describeEdge({ kind, key }: Edge): string {
  if (kind === 'realtime') return 'ended before';
  if (kind === 'process') return 'was followed in its process by';
  const keyText = showValue(key);
  if (kind === 'wr') return `wrote a version of ${keyText} that was read by`;
  return kind === 'ww'
    ? `wrote a version of ${keyText} that was overwritten by`
    : `read a version of ${keyText} that was overwritten by`;
}

interface LostWrite {
  readonly reason: string;
  readonly operations: readonly Operation[];
}

type TimeOf = (operation: Operation) => number;

const callTime: TimeOf = ({ invoke }) => invoke;
const returnTime: TimeOf = ({ return: end }) => end ?? Infinity;

/**
 * Finds a read of null after a completed write of its key, with no possible delete between them.
 * Only valid for levels that respect real time on each key.
 *
 * Such a read identifies no version, so it lies on no dependency cycle, and a search would have to
 * try every order to reject it.
 */
function findLostWrite(
  transactions: readonly Operation[],
  keys: readonly KeyWriters[],
): LostWrite | undefined {
  const operationsAt = (indexes: readonly number[]): Operation[] =>
    indexes.map((index) => transactions[index] as Operation);
  for (const { key, writers, deleters, nullReaders } of keys) {
    if (nullReaders.length === 0) continue;
    const deleterSet = new Set(deleters);
    const puts = operationsAt(writers.filter((writer) => !deleterSet.has(writer)));
    const lastPut = buildLatestLookup(puts, { sortedBy: returnTime, latestBy: callTime });
    const lastDelete = buildLatestLookup(operationsAt(deleters), {
      sortedBy: callTime,
      latestBy: returnTime,
    });
    for (const reader of operationsAt(nullReaders)) {
      const put = lastPut((each) => returnTime(each) < callTime(reader));
      const lastDeleteOp = lastDelete((each) => callTime(each) <= returnTime(reader));
      if (
        put === undefined ||
        (lastDeleteOp !== undefined && returnTime(lastDeleteOp) >= callTime(put))
      )
        continue;
      const reason =
        `${operationText(reader)} read the initial value of ${showValue(key)} after ${operationText(put)} ` +
        'had ended, and no delete can be ordered between them';
      return { reason, operations: [put, reader] };
    }
  }
  return undefined;
}

/**
 * Returns a lookup that finds, among the operations that satisfy `isEarly`, the one with the
 * greatest `latestBy` time. That predicate must hold for a prefix of the operations in `sortedBy`
 * order.
 */
function buildLatestLookup(
  operations: readonly Operation[],
  { sortedBy, latestBy }: { readonly sortedBy: TimeOf; readonly latestBy: TimeOf },
): (isEarly: (operation: Operation) => boolean) => Operation | undefined {
  const sorted = operations.toSorted((a, b) => sortedBy(a) - sortedBy(b) || 0);
  const latest: Operation[] = [];
  for (const each of sorted) {
    const before = latest.at(-1) ?? each;
    latest.push(latestBy(each) > latestBy(before) ? each : before);
  }
  return (isEarly) => latest[partitionPoint(sorted, isEarly) - 1];
}
