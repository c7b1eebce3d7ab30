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
  if (level === 'read-uncommitted') return writesAreOrdered(history, []);
  if (level === 'causal' || level.endsWith('read-atomic'))
    return viewsExist(history, level, new Map());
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
function writesAreOrdered(history: readonly Operation[], log: readonly Operation[]): boolean {
  const rest = history.filter((each) => each.status === 'ok' && !log.includes(each));
  if (rest.length > 0) return rest.some((next) => writesAreOrdered(history, [...log, next]));
  const aborted = history.filter(({ status }) => status !== 'ok').flatMap(writesOf);
  return log.every((transaction, index) =>
    readsOf(transaction).every(({ key, ownWrites, result }) => {
      const isDirty = (value: unknown): boolean =>
        aborted.some((part) => part[1] === key && part[2] === value);
      if (ownWrites.length === 0 && isDirty(result)) return true;
      if (Array.isArray(result) && new Set(result).size < result.length) return false;
      const committed = Array.isArray(result) ? result.filter((each) => !isDirty(each)) : undefined;
      const read = {
        key,
        ownWrites,
        result: committed?.length === 0 ? null : (committed ?? result),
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
  const rest = history.filter((each) => each.status !== 'fail' && !views.has(each));
  if (rest.every(({ status }) => status === 'info')) return true;
  const subsets = Array.from({ length: 2 ** log.length }, (_, bits) =>
    log.filter((_each, at) => (bits >> at) % 2 === 1),
  );
  const includes = (view: readonly Operation[], part: readonly Operation[]): boolean =>
    part.every((each) => view.includes(each));
  return rest.some((next) => {
    if (!canCommit(next, log, 0, 'read-committed')) return false;
    const valid = subsets.filter(
      (view) =>
        includes(view, predecessors(history, next, level)) &&
        (level !== 'causal' || view.every((each) => includes(view, views.get(each)!))) &&
        readsOf(next).every((read) => readMatches(read, view.flatMap(partsOf))),
    );
    // Only minimal views are tried, because a larger view only constrains later transactions
    // further.
    const minimal = valid.filter(
      (view) => !valid.some((each) => each !== view && includes(view, each)),
    );
    return minimal.some((view) => viewsExist(history, level, new Map(views).set(next, view)));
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
 * database after the first n of them, and `oldest` is the earliest state that the transaction may
 * read.
 */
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
