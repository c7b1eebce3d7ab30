/**
 * Brute-force checkers of isolation levels, for a handful of transactions. They try every order on
 * a simulated store that implements the level. They are slow, but simple enough to trust.
 */
import type { Operation } from '../../../conformance/history.ts';

export type Part = [kind: 'r' | 'w' | 'append', key: string, value: unknown];

type Store = ReadonlyMap<string, unknown>;

const partsOf = (o: Operation): Part[] => o.value as Part[];

/**
 * The store after the transaction runs alone on `store`, or undefined if one of its reads does not
 * match.
 */
function runOn(store: Store, o: Operation): Map<string, unknown> | undefined {
  const after = new Map(store);
  let read = 0;
  for (const [kind, key, value] of partsOf(o)) {
    if (kind !== 'r') {
      after.set(key, changed(after.get(key), kind, value));
      continue;
    }
    const seen = (o.result as unknown[])[read] ?? null;
    read += 1;
    if (!isSame(after.get(key) ?? null, seen)) return undefined;
  }
  return after;
}

const changed = (before: unknown, kind: Part[0], value: unknown): unknown =>
  kind === 'w' ? value : [...((before ?? []) as unknown[]), value];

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
  before: (one: Operation, other: Operation) => boolean = () => false,
): boolean {
  const run = (left: readonly Operation[], store: Store): boolean => {
    if (left.length === 0) return true;
    return left.some((o) => {
      if (left.some((p) => p !== o && before(p, o))) return false;
      const after = runOn(store, o);
      const rest = left.filter((p) => p !== o);
      return after !== undefined && run(rest, after);
    });
  };
  return run(history, new Map());
}

export const endedBefore = (one: Operation, other: Operation): boolean =>
  (one.return as number) < other.invoke;

export const endedBeforeOnAKey = (one: Operation, other: Operation): boolean =>
  endedBefore(one, other) &&
  partsOf(one).some(([, key]) => partsOf(other).some(([, k]) => k === key));

interface Running {
  readonly o: Operation;
  readonly snapshot: Store;
  /** The keys that other transactions have committed since this one started. */
  readonly touched: ReadonlySet<string>;
}

/**
 * Whether some schedule under snapshot isolation explains all reads. A transaction starts on a
 * snapshot of the committed state and commits atomically, unless another has since committed a
 * write to a key that it writes.
 */
export function snapshotOrderExists(history: readonly Operation[]): boolean {
  const run = (waiting: readonly Operation[], running: readonly Running[], now: Store): boolean => {
    if (waiting.length === 0 && running.length === 0) return true;
    const begins = waiting.some((o) => {
      const begun = { o, snapshot: now, touched: new Set<string>() };
      return run(
        waiting.filter((p) => p !== o),
        [...running, begun],
        now,
      );
    });
    if (begins) return true;
    return running.some(({ o, snapshot, touched }) => {
      if (runOn(snapshot, o) === undefined) return false;
      const writes = partsOf(o).filter(([kind]) => kind !== 'r');
      if (writes.some(([, key]) => touched.has(key))) return false;
      const after = new Map(now);
      for (const [kind, key, value] of writes) after.set(key, changed(after.get(key), kind, value));
      const others = running
        .filter((each) => each.o !== o)
        .map((each) => ({
          ...each,
          touched: new Set([...each.touched, ...writes.map(([, key]) => key)]),
        }));
      return run(waiting, others, after);
    });
  };
  return run(history, [], new Map());
}
