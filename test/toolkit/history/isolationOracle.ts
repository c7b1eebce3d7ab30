/**
 * Isolation levels by brute force over database states. A history is allowed if some commit order
 * yields a sequence of states from which every transaction can read as its level requires. Unlike
 * the checker, this builds no dependency graph.
 */
import type { IsolationLevel, Operation } from '../../../conformance/history.ts';
import type { Part } from './transactionOracle.ts';

const partsOf = (transaction: Operation): Part[] => transaction.value as Part[];
const writesOf = (transaction: Operation): Part[] =>
  partsOf(transaction).filter(([kind]) => kind !== 'r');
const shareKey = (one: readonly Part[], other: readonly Part[]): boolean =>
  one.some(([, key]) => other.some((part) => part[1] === key));

/** The value of `key` after applying `parts` to an empty database. */
export function valueAfter(parts: readonly Part[], key: string): unknown {
  const writes = parts.filter((part) => part[0] !== 'r' && part[1] === key);
  const values = writes.map(([, , value]) => value);
  return writes[0]?.[0] === 'append' ? values : (values.at(-1) ?? null);
}

/** The transactions of each process must appear in `history` in program order. */
export function isolationHolds(history: readonly Operation[], level: IsolationLevel): boolean {
  const extend = (log: readonly Operation[], rest: readonly Operation[]): boolean =>
    rest.every(({ status }) => status === 'info') ||
    rest.some((next) => {
      const required = predecessors(history, next, level).map((each) => log.indexOf(each));
      if (required.includes(-1)) return false;
      const others = rest.filter((each) => each !== next);
      const oldest = Math.max(-1, ...required) + 1;
      return canCommit(next, log, oldest, level) && extend([...log, next], others);
    });
  const candidates = history.filter(({ status }) => status !== 'fail');
  return extend([], candidates);
}

/** The transactions whose effects `later` must see. */
function predecessors(
  history: readonly Operation[],
  later: Operation,
  level: IsolationLevel,
): Operation[] {
  return history.filter((earlier, index) => {
    if (earlier.status !== 'ok') return false;
    const endedBefore = (earlier.return as number) < later.invoke;
    switch (level) {
      case 'strict-serializable':
      case 'strong-snapshot-isolation':
        return endedBefore;
      case 'serializable-and-per-item-linearizable':
        return endedBefore && shareKey(partsOf(earlier), partsOf(later));
      case 'strong-session-serializable':
      case 'strong-session-snapshot-isolation':
        return earlier.process === later.process && index < history.indexOf(later);
      default:
        return false;
    }
  });
}

/** State n is the database after the first n transactions of `log`; `oldest` is the first readable one. */
function canCommit(
  transaction: Operation,
  log: readonly Operation[],
  oldest: number,
  level: IsolationLevel,
): boolean {
  if (transaction.status === 'info') return true;
  const parts = partsOf(transaction);
  const reads = [...parts.keys()].filter((index) => parts[index]![0] === 'r');
  const states = [...log.keys(), log.length].slice(oldest);
  const explains = (state: number, read: number): boolean => {
    const applied = [...log.slice(0, state).flatMap(partsOf), ...parts.slice(0, read)];
    const result = (transaction.result as unknown[])[reads.indexOf(read)];
    return JSON.stringify(valueAfter(applied, parts[read]![1])) === JSON.stringify(result);
  };
  if (level === 'read-committed') {
    return reads.every((read) => {
      // Dirty writes are forbidden, so an append extends the version that precedes its commit.
      const followsOwnAppend = Array.isArray(valueAfter(parts.slice(0, read), parts[read]![1]));
      return (followsOwnAppend ? [log.length] : states).some((state) => explains(state, read));
    });
  }
  const snapshots = level.endsWith('snapshot-isolation') ? states : [log.length];
  return snapshots.some(
    (state) =>
      reads.every((read) => explains(state, read)) &&
      !shareKey(writesOf(transaction), log.slice(state).flatMap(writesOf)),
  );
}
