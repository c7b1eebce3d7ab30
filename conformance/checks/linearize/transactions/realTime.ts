/**
 * Computes the edges that order transactions by time: one ended before the other began, either
 * globally or within one process. Transitively implied edges are omitted by tracking a frontier of
 * the latest completed transactions, which yields a few edges per transaction instead of all pairs.
 */
import { pushTo } from '../../../base/collections/groupBy.ts';
import type { Operation, ProcessName } from '../../../project/binding/operation.ts';
import type { IsolationLevel } from '../consistency.ts';
import { Interner } from '../interner.ts';
import type { Edge } from './transactionEdges.ts';

/**
 * Returns the real-time or session edges that the level requires in addition to data dependencies.
 */
export function timeEdges(transactions: readonly Operation[], level: IsolationLevel): Edge[] {
  switch (level) {
    case 'strict-serializable':
    case 'strong-snapshot-isolation':
      return frontierEdges(transactions, [...transactions.keys()]);
    case 'serializable-and-per-item-linearizable':
      return perKeyRealTimeEdges(transactions);
    case 'causal':
    case 'strong-session-read-atomic':
    case 'strong-session-serializable':
    case 'strong-session-snapshot-isolation':
      return sessionEdges(transactions);
    default:
      return [];
  }
}

/** Whether the level enforces real-time order, at least between transactions that share a key. */
export function respectsRealTimePerKey(level: IsolationLevel): boolean {
  return (
    level === 'strict-serializable' ||
    level === 'strong-snapshot-isolation' ||
    level === 'serializable-and-per-item-linearizable'
  );
}

/**
 * Orders the transactions of each process. A transaction with an unknown outcome may take effect
 * later, so it precedes none of the others.
 */
function sessionEdges(transactions: readonly Operation[]): Edge[] {
  const lastByProcess = new Map<ProcessName, number>();
  const callTime = (index: number): number => (transactions[index] as Operation).invoke;
  const edges: Edge[] = [];
  for (const to of [...transactions.keys()].sort((a, b) => callTime(a) - callTime(b))) {
    const { process, return: end } = transactions[to] as Operation;
    const from = lastByProcess.get(process);
    if (from !== undefined) edges.push({ from, to, kind: 'process' });
    if (end !== null) lastByProcess.set(process, to);
  }
  return edges;
}

/** Groups the indexes of transactions by process, in call order. */
export function sessionsOf(transactions: readonly Operation[]): number[][] {
  const sessions = Map.groupBy(transactions.keys(), (index) => transactions[index]!.process);
  const byCall = (a: number, b: number): number =>
    transactions[a]!.invoke - transactions[b]!.invoke;
  return [...sessions.values()].map((session) => session.sort(byCall));
}

/** Returns real-time edges only between transactions that access a common key. */
function perKeyRealTimeEdges(transactions: readonly Operation[]): Edge[] {
  const table = new Interner();
  const byKey = new Map<number, number[]>();
  transactions.forEach((transaction, index) => {
    const keys = (transaction.value as [string, unknown, unknown][]).map(([, key]) => {
      return table.intern(key);
    });
    for (const key of new Set(keys)) pushTo(byKey, key, index);
  });
  return [...byKey.values()].flatMap((members) => frontierEdges(transactions, members));
}

function frontierEdges(transactions: readonly Operation[], members: readonly number[]): Edge[] {
  const callTime = (index: number): number => (transactions[index] as Operation).invoke;
  const returnTime = (index: number): number =>
    (transactions[index] as Operation).return ?? Infinity;
  const byCall = [...members].sort((a, b) => callTime(a) - callTime(b));
  const byEnd = [...members].sort((a, b) => returnTime(a) - returnTime(b));
  const edges: Edge[] = [];
  let frontier: number[] = [];
  let completedCount = 0;
  for (const to of byCall) {
    while (
      completedCount < byEnd.length &&
      returnTime(byEnd[completedCount] as number) < callTime(to)
    ) {
      const completed = byEnd[completedCount] as number;
      // Remove the transactions that ended before `completed` began: their edges to later
      // transactions follow transitively through `completed`.
      frontier = frontier.filter((index) => returnTime(index) >= callTime(completed));
      frontier.push(completed);
      completedCount += 1;
    }
    for (const from of frontier) edges.push({ from, to, kind: 'realtime' });
  }
  return edges;
}
