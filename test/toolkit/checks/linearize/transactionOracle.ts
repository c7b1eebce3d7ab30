/**
 * Brute-force checkers of isolation levels, for a handful of transactions. They try every order on
 * a simulated store that implements the level. They are slow, but simple enough to trust.
 */
import type { Operation } from '../../../../conformance/history.ts';

/** One read or write within a transaction. */
export type Part = [kind: 'r' | 'w' | 'append', key: string, value: unknown];

type Store = ReadonlyMap<string, unknown>;

const partsOf = (transaction: Operation): Part[] => transaction.value as Part[];

/**
 * The store after the transaction runs alone on `store`, or undefined if one of its reads does not
 * match.
 */
function runOn(store: Store, transaction: Operation): Map<string, unknown> | undefined {
  const nextStore = new Map(store);
  let readIndex = 0;
  for (const [kind, key, value] of partsOf(transaction)) {
    if (kind !== 'r') {
      nextStore.set(key, applyWrite(nextStore.get(key), kind, value));
      continue;
    }
    const readValue = (transaction.result as unknown[])[readIndex] ?? null;
    readIndex += 1;
    if (!isSame(nextStore.get(key) ?? null, readValue)) return undefined;
  }
  return nextStore;
}

const applyWrite = (oldValue: unknown, kind: Part[0], value: unknown): unknown =>
  kind === 'w' ? value : [...((oldValue ?? []) as unknown[]), value];

/** Compares lists by their elements. Null equals the empty list. */
const isSame = (one: unknown, other: unknown): boolean =>
  Array.isArray(one) || Array.isArray(other)
    ? ((one ?? []) as unknown[]).join() === ((other ?? []) as unknown[]).join()
    : one === other;

/**
 * Whether some serial order explains all reads. `before` says which transactions must precede
 * which.
 */
export function serialOrderExists(
  history: readonly Operation[],
  mustPrecede: (one: Operation, other: Operation) => boolean = () => false,
): boolean {
  const canComplete = (remaining: readonly Operation[], store: Store): boolean => {
    if (remaining.length === 0) return true;
    return remaining.some((transaction) => {
      if (remaining.some((other) => other !== transaction && mustPrecede(other, transaction)))
        return false;
      const nextStore = runOn(store, transaction);
      const rest = remaining.filter((other) => other !== transaction);
      return nextStore !== undefined && canComplete(rest, nextStore);
    });
  };
  return canComplete(history, new Map());
}

export const endedBefore = (one: Operation, other: Operation): boolean =>
  (one.return as number) < other.invoke;

export const endedBeforeOnAKey = (one: Operation, other: Operation): boolean =>
  endedBefore(one, other) &&
  partsOf(one).some(([, key]) => partsOf(other).some(([, k]) => k === key));

interface RunningTransaction {
  readonly transaction: Operation;
  readonly snapshot: Store;
  /** The keys that other transactions have committed since this one started. */
  readonly changedKeys: ReadonlySet<string>;
}

/**
 * Whether some schedule under snapshot isolation explains all reads. A transaction starts on a
 * snapshot of the committed state and commits atomically, unless another has since committed a
 * write to a key that it writes.
 */
export function snapshotOrderExists(history: readonly Operation[]): boolean {
  const canComplete = (
    waiting: readonly Operation[],
    running: readonly RunningTransaction[],
    committed: Store,
  ): boolean => {
    if (waiting.length === 0 && running.length === 0) return true;
    const succeedsAfterStart = waiting.some((transaction) => {
      const started = { transaction, snapshot: committed, changedKeys: new Set<string>() };
      return canComplete(
        waiting.filter((other) => other !== transaction),
        [...running, started],
        committed,
      );
    });
    if (succeedsAfterStart) return true;
    return running.some(({ transaction, snapshot, changedKeys }) => {
      if (runOn(snapshot, transaction) === undefined) return false;
      const writes = partsOf(transaction).filter(([kind]) => kind !== 'r');
      if (writes.some(([, key]) => changedKeys.has(key))) return false;
      const nextStore = new Map(committed);
      for (const [kind, key, value] of writes)
        nextStore.set(key, applyWrite(nextStore.get(key), kind, value));
      const others = running
        .filter((each) => each.transaction !== transaction)
        .map((each) => ({
          ...each,
          changedKeys: new Set([...each.changedKeys, ...writes.map(([, key]) => key)]),
        }));
      return canComplete(waiting, others, nextStore);
    });
  };
  return canComplete(history, [], new Map());
}
