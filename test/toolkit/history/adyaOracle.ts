/**
 * A brute-force checker of isolation levels by Adya's definitions ("Weak Consistency", 1999), for a
 * handful of transactions. A history is allowed iff some version order of every key leaves its
 * dependency graph without the cycles that the level proscribes. The checker tries all version
 * orders, both outcomes of each transaction in doubt, and every version that a read of null could
 * have seen. It is slow, but simple enough to trust.
 */
import type { IsolationLevel, Operation } from '../../../conformance/history.ts';
import { endedBefore, endedBeforeOnAKey } from './transactionOracle.ts';
import type { Part } from './transactionOracle.ts';

/**
 * A read and the transaction that wrote the version that it saw. Writer -1 is the initial version.
 */
interface Read {
  readonly reader: number;
  readonly key: string;
  readonly writer: number;
}

type Arc = readonly [from: number, to: number];

export function adyaAllows(history: readonly Operation[], level: IsolationLevel): boolean {
  const sure = history.filter(({ status }) => status === 'ok');
  const open = history.filter(({ status }) => status === 'info');
  return subsets(open).some((took) => allowedAsCommitted([...sure, ...took], level));
}

function allowedAsCommitted(committed: readonly Operation[], level: IsolationLevel): boolean {
  const choices = committed.flatMap((_, reader) => readsOf(committed, reader));
  return oneOfEach(choices).some((reads) => allowedAsRead(committed, reads, level));
}

function allowedAsRead(
  committed: readonly Operation[],
  reads: readonly Read[],
  level: IsolationLevel,
): boolean {
  const keys = new Set(committed.flatMap((o) => writesOf(o).map(([, key]) => key)));
  const orders = [...keys].map((key): [string, number[][]] => {
    const writers = [...committed.keys()].filter(
      (at) => finalWrite(committed[at], key) !== undefined,
    );
    return [key, permutations(writers)];
  });
  const before = timeOf(committed, level);
  const tried = (left: typeof orders, versions: ReadonlyMap<string, number[]>): boolean => {
    const [first, ...rest] = left;
    if (first === undefined) return !proscribed(committed.length, reads, versions, before, level);
    return first[1].some((order) => tried(rest, new Map(versions).set(first[0], order)));
  };
  return tried(orders, new Map());
}

const partsOf = (o: Operation): Part[] => o.value as Part[];
const writesOf = (o: Operation): Part[] => partsOf(o).filter(([kind]) => kind === 'w');

function finalWrite(o: Operation | undefined, key: string): Part | undefined {
  return o && writesOf(o).findLast((part) => part[1] === key);
}

/**
 * The candidate writers of each external read. A read has no candidates if it contradicts the
 * transaction's own last write, or if its value is no other transaction's final write.
 */
function readsOf(committed: readonly Operation[], reader: number): Read[][] {
  const o = committed[reader] as Operation;
  if (o.status !== 'ok') return [];
  const own = new Map<string, unknown>();
  const reads: Read[][] = [];
  let read = 0;
  for (const [kind, key, value] of partsOf(o)) {
    if (kind === 'w') {
      own.set(key, value);
      continue;
    }
    const seen = (o.result as unknown[])[read] ?? null;
    read += 1;
    if (own.has(key)) {
      if (own.get(key) !== seen) return [[]];
      continue;
    }
    const writers = [...committed.keys()].filter(
      (at) => at !== reader && finalWrite(committed[at], key)?.[2] === seen,
    );
    if (seen === null) writers.push(-1);
    reads.push(writers.map((writer) => ({ reader, key, writer })));
  }
  return reads;
}

function proscribed(
  size: number,
  reads: readonly Read[],
  versions: ReadonlyMap<string, readonly number[]>,
  time: readonly Arc[],
  level: IsolationLevel,
): boolean {
  const ww = [...versions.values()].flatMap((order) =>
    order.slice(1).map((to, at): Arc => [order[at] as number, to]),
  );
  const wr = reads.flatMap(({ writer, reader }): Arc[] =>
    writer === -1 ? [] : [[writer, reader]],
  );
  const rw = reads.flatMap(({ reader, key, writer }): Arc[] => {
    const order = versions.get(key) ?? [];
    const next = order[order.indexOf(writer) + 1];
    return next === undefined || next === reader ? [] : [[reader, next]];
  });
  const calm = [...ww, ...wr, ...time];
  if (level === 'read-committed') return hasCycle(size, calm);
  if (!level.includes('snapshot')) return hasCycle(size, [...calm, ...rw]);
  // Snapshot isolation allows only cycles with two consecutive rw edges (Cerone and Gotsman, 2016).
  const through = calm.flatMap(([from, middle]): Arc[] =>
    rw.flatMap(([a, to]): Arc[] => (a === middle ? [[from, to]] : [])),
  );
  return hasCycle(size, [...calm, ...through]);
}

/**
 * A process is sequential, so a call at the same timestamp as its previous return comes after it.
 */
const endedBeforeInItsProcess = (one: Operation, other: Operation): boolean =>
  one.process === other.process && (one.return as number) <= other.invoke;

function timeOf(committed: readonly Operation[], level: IsolationLevel): Arc[] {
  const all = committed.flatMap((_, from) => committed.map((_other, to): Arc => [from, to]));
  const before = {
    'strict-serializable': endedBefore,
    'strong-snapshot-isolation': endedBefore,
    'serializable-and-per-item-linearizable': endedBeforeOnAKey,
    'strong-session-serializable': endedBeforeInItsProcess,
    'strong-session-snapshot-isolation': endedBeforeInItsProcess,
  }[level as string];
  if (before === undefined) return [];
  return all.filter(([a, b]) => {
    const [one, other] = [committed[a] as Operation, committed[b] as Operation];
    return a !== b && one.return !== null && before(one, other);
  });
}

function hasCycle(size: number, arcs: readonly Arc[]): boolean {
  let left = Array.from({ length: size }, (_, at) => at);
  for (;;) {
    const free = left.filter((at) => !arcs.some(([from, to]) => to === at && left.includes(from)));
    if (free.length === 0) return left.length > 0;
    left = left.filter((at) => !free.includes(at));
  }
}

function oneOfEach<T>(all: readonly (readonly T[])[]): T[][] {
  const [first, ...rest] = all;
  if (first === undefined) return [[]];
  return oneOfEach(rest).flatMap((others) => first.map((one) => [one, ...others]));
}

function subsets<T>(all: readonly T[]): T[][] {
  const [first, ...rest] = all;
  if (first === undefined) return [[]];
  return subsets(rest).flatMap((some) => [some, [first, ...some]]);
}

function permutations(all: readonly number[]): number[][] {
  if (all.length === 0) return [[]];
  return all.flatMap((first) =>
    permutations(all.filter((other) => other !== first)).map((rest) => [first, ...rest]),
  );
}
