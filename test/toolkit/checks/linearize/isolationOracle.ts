/**
 * A brute-force checker of isolation levels that enumerates database states. A history is allowed
 * if some commit order yields a sequence of states from which every transaction can read as its
 * level requires. Unlike the real checker, it builds no dependency graph.
 *
 * A `Part` is one read or write of a transaction, as [kind, key, value]. A transaction with status
 * 'info' has an unknown outcome: it may or may not have committed, and its reads are unknown.
 */
import type { IsolationLevel, Operation } from '../../../../conformance/history.ts';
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

/**
 * Whether the history satisfies `level`. The transactions of each process must appear in `history`
 * in program order.
 */
export function isolationHolds(history: readonly Operation[], level: IsolationLevel): boolean {
  if (level === 'read-uncommitted') return allowsReadUncommitted(history, []);
  if (level === 'causal' || level.endsWith('read-atomic'))
    return viewsExist(history, level, new Map());
  const canExtendOrder = (log: readonly Operation[], remaining: readonly Operation[]): boolean =>
    remaining.every(({ status }) => status === 'info') ||
    remaining.some((next) => {
      const predecessorIndexes = predecessors(history, next, level).map((each) =>
        log.indexOf(each),
      );
      if (predecessorIndexes.includes(-1)) return false;
      const others = remaining.filter((each) => each !== next);
      const oldestState = Math.max(-1, ...predecessorIndexes) + 1;
      return canCommit(next, log, oldestState, level) && canExtendOrder([...log, next], others);
    });
  const candidates = history.filter(({ status }) => status !== 'fail');
  return canExtendOrder([], candidates);
}

interface Read {
  readonly key: string;
  readonly result: unknown;
  /** The transaction's own writes to the key before this read. */
  readonly ownWrites: readonly Part[];
}

function readsOf(transaction: Operation): Read[] {
  if (transaction.status !== 'ok') return [];
  const results = [...(transaction.result as unknown[])];
  return partsOf(transaction).flatMap(([kind, key], index, parts) => {
    const ownWrites = parts.slice(0, index).filter((part) => part[0] !== 'r' && part[1] === key);
    return kind === 'r' ? [{ key, ownWrites, result: results.shift() }] : [];
  });
}

const readMatches = ({ key, ownWrites, result }: Read, parts: readonly Part[]): boolean =>
  JSON.stringify(valueAfter([...parts, ...ownWrites], key)) === JSON.stringify(result);

const prefixes = <T>(all: readonly T[]): T[][] => [[], ...all.map((_, at) => all.slice(0, at + 1))];

/**
 * Checks read uncommitted: the writes of committed transactions must have a serial order. A read
 * may see any prefix of those writes that ends before its own transaction's next write to the key,
 * and may also see aborted writes. `log` is the commit order chosen so far.
 */
function allowsReadUncommitted(history: readonly Operation[], log: readonly Operation[]): boolean {
  const remaining = history.filter((each) => each.status === 'ok' && !log.includes(each));
  if (remaining.length > 0)
    return remaining.some((next) => allowsReadUncommitted(history, [...log, next]));
  const uncommittedWrites = history.filter(({ status }) => status !== 'ok').flatMap(writesOf);
  return log.every((transaction, index) =>
    readsOf(transaction).every(({ key, ownWrites, result }) => {
      const isDirty = (value: unknown): boolean =>
        uncommittedWrites.some((part) => part[1] === key && part[2] === value);
      if (ownWrites.length === 0 && isDirty(result)) return true;
      if (Array.isArray(result) && new Set(result).size < result.length) return false;
      const committedElements = Array.isArray(result)
        ? result.filter((each) => !isDirty(each))
        : undefined;
      const read = {
        key,
        ownWrites,
        result: committedElements?.length === 0 ? null : (committedElements ?? result),
      };
      const writesKey = writesOf(transaction).some((part) => part[1] === key);
      const writes = (writesKey ? log.slice(0, index) : log).flatMap(writesOf);
      return (ownWrites.length > 0 ? [writes] : prefixes(writes)).some((parts) =>
        readMatches(read, parts),
      );
    }),
  );
}

/**
 * Checks read atomic and causal consistency. Each transaction reads from a view, which is a subset
 * of the earlier commits. A causal view also includes the views of its members. `views` maps the
 * transactions committed so far, in commit order, to their views.
 */
function viewsExist(
  history: readonly Operation[],
  level: IsolationLevel,
  views: ReadonlyMap<Operation, readonly Operation[]>,
): boolean {
  const log = [...views.keys()];
  const remaining = history.filter((each) => each.status !== 'fail' && !views.has(each));
  if (remaining.every(({ status }) => status === 'info')) return true;
  const subsets = Array.from({ length: 2 ** log.length }, (_, bits) =>
    log.filter((_each, at) => (bits >> at) % 2 === 1),
  );
  const isSuperset = (view: readonly Operation[], part: readonly Operation[]): boolean =>
    part.every((each) => view.includes(each));
  return remaining.some((next) => {
    if (!canCommit(next, log, 0, 'read-committed')) return false;
    const validViews = subsets.filter(
      (view) =>
        isSuperset(view, predecessors(history, next, level)) &&
        (level !== 'causal' || view.every((each) => isSuperset(view, views.get(each)!))) &&
        readsOf(next).every((read) => readMatches(read, view.flatMap(partsOf))),
    );
    // Only minimal views are tried, because a larger view only constrains later transactions
    // further.
    const minimalViews = validViews.filter(
      (view) => !validViews.some((each) => each !== view && isSuperset(view, each)),
    );
    return minimalViews.some((view) => viewsExist(history, level, new Map(views).set(next, view)));
  });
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
      case 'causal':
      case 'strong-session-read-atomic':
      case 'strong-session-serializable':
      case 'strong-session-snapshot-isolation':
        return earlier.process === later.process && index < history.indexOf(later);
      default:
        return false;
    }
  });
}

/**
 * Whether `transaction` can commit directly after the transactions in `log`. State n is the
 * database after the first n of them, and `oldestState` is the earliest state that the transaction may
 * read.
 */
function canCommit(
  transaction: Operation,
  log: readonly Operation[],
  oldestState: number,
  level: IsolationLevel,
): boolean {
  if (transaction.status === 'info') return true;
  const parts = partsOf(transaction);
  const readIndexes = [...parts.keys()].filter((index) => parts[index]![0] === 'r');
  const states = [...log.keys(), log.length].slice(oldestState);
  const readMatchesState = (state: number, readIndex: number): boolean => {
    const applied = [...log.slice(0, state).flatMap(partsOf), ...parts.slice(0, readIndex)];
    const result = (transaction.result as unknown[])[readIndexes.indexOf(readIndex)];
    return JSON.stringify(valueAfter(applied, parts[readIndex]![1])) === JSON.stringify(result);
  };
  if (level === 'read-committed') {
    return readIndexes.every((readIndex) => {
      // Dirty writes are forbidden, so an append extends the version that precedes its commit.
      const followsOwnAppend = Array.isArray(
        valueAfter(parts.slice(0, readIndex), parts[readIndex]![1]),
      );
      return (followsOwnAppend ? [log.length] : states).some((state) =>
        readMatchesState(state, readIndex),
      );
    });
  }
  const snapshots = level.endsWith('snapshot-isolation') ? states : [log.length];
  return snapshots.some(
    (state) =>
      readIndexes.every((readIndex) => readMatchesState(state, readIndex)) &&
      !shareKey(writesOf(transaction), log.slice(state).flatMap(writesOf)),
  );
}
