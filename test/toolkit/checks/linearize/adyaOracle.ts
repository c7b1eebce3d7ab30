/**
 * A brute-force checker of isolation levels by Adya's definitions ("Weak Consistency", 1999), for a
 * handful of transactions. A history is allowed iff some version order of every key leaves its
 * dependency graph without the cycles that the level proscribes. The checker tries all version
 * orders, both commit and abort for each transaction whose outcome is unknown (status 'info'), and
 * every version that a read of null could have seen. It is slow, but simple enough to trust.
 */
import type { IsolationLevel, Operation } from '../../../../conformance/history.ts';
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
  const committed = history.filter(({ status }) => status === 'ok');
  const unknownOutcome = history.filter(({ status }) => status === 'info');
  return subsets(unknownOutcome).some((applied) =>
    isAllowedWithCommitted([...committed, ...applied], level),
  );
}

function isAllowedWithCommitted(committed: readonly Operation[], level: IsolationLevel): boolean {
  const choices = committed.flatMap((_, reader) => candidateReads(committed, reader));
  return cartesianProduct(choices).some((reads) => isAllowedWithReads(committed, reads, level));
}

/** Whether some order of each key's writers avoids the cycles that `level` proscribes. */
function isAllowedWithReads(
  committed: readonly Operation[],
  reads: readonly Read[],
  level: IsolationLevel,
): boolean {
  const keys = new Set(
    committed.flatMap((transaction) => writesOf(transaction).map(([, key]) => key)),
  );
  const orders = [...keys].map((key): [string, number[][]] => {
    const writers = [...committed.keys()].filter(
      (index) => finalWrite(committed[index], key) !== undefined,
    );
    return [key, permutations(writers)];
  });
  const timeArcs = timeArcsOf(committed, level);
  const search = (
    remaining: typeof orders,
    versionOrders: ReadonlyMap<string, number[]>,
  ): boolean => {
    const [first, ...rest] = remaining;
    if (first === undefined)
      return !hasProscribedCycle(committed.length, reads, versionOrders, timeArcs, level);
    return first[1].some((order) => search(rest, new Map(versionOrders).set(first[0], order)));
  };
  return search(orders, new Map());
}

/** The reads and writes of a transaction, each as [kind, key, value]. */
const accessesOf = (transaction: Operation): Part[] => transaction.value as Part[];
const writesOf = (transaction: Operation): Part[] =>
  accessesOf(transaction).filter(([kind]) => kind === 'w');

function finalWrite(transaction: Operation | undefined, key: string): Part | undefined {
  return transaction && writesOf(transaction).findLast((access) => access[1] === key);
}

/**
 * The candidate writers of each read that does not follow the transaction's own write to that key.
 * A read has no candidates if it contradicts the transaction's own last write, or if no other
 * transaction wrote its value as a final write.
 */
function candidateReads(committed: readonly Operation[], reader: number): Read[][] {
  const transaction = committed[reader] as Operation;
  if (transaction.status !== 'ok') return [];
  const ownWrites = new Map<string, unknown>();
  const reads: Read[][] = [];
  let readIndex = 0;
  for (const [kind, key, value] of accessesOf(transaction)) {
    if (kind === 'w') {
      ownWrites.set(key, value);
      continue;
    }
    const readValue = (transaction.result as unknown[])[readIndex] ?? null;
    readIndex += 1;
    if (ownWrites.has(key)) {
      if (ownWrites.get(key) !== readValue) return [[]];
      continue;
    }
    const writers = [...committed.keys()].filter(
      (index) => index !== reader && finalWrite(committed[index], key)?.[2] === readValue,
    );
    if (readValue === null) writers.push(-1);
    reads.push(writers.map((writer) => ({ reader, key, writer })));
  }
  return reads;
}

function hasProscribedCycle(
  size: number,
  reads: readonly Read[],
  versionOrders: ReadonlyMap<string, readonly number[]>,
  timeArcs: readonly Arc[],
  level: IsolationLevel,
): boolean {
  // Adya's dependencies. In ww and wr, the target overwrites or reads the source's version. In rw,
  // the target overwrites the version that the source read.
  const ww = [...versionOrders.values()].flatMap((order) =>
    order.slice(1).map((to, index): Arc => [order[index] as number, to]),
  );
  const wr = reads.flatMap(({ writer, reader }): Arc[] =>
    writer === -1 ? [] : [[writer, reader]],
  );
  const rw = reads.flatMap(({ reader, key, writer }): Arc[] => {
    const order = versionOrders.get(key) ?? [];
    const next = order[order.indexOf(writer) + 1];
    return next === undefined || next === reader ? [] : [[reader, next]];
  });
  const nonRwArcs = [...ww, ...wr, ...timeArcs];
  if (level === 'read-committed') return hasCycle(size, nonRwArcs);
  if (!level.includes('snapshot')) return hasCycle(size, [...nonRwArcs, ...rw]);
  // Snapshot isolation allows only cycles with two consecutive rw edges (Cerone and Gotsman, 2016).
  const arcsEndingInRw = nonRwArcs.flatMap(([from, middle]): Arc[] =>
    rw.flatMap(([a, to]): Arc[] => (a === middle ? [[from, to]] : [])),
  );
  return hasCycle(size, [...nonRwArcs, ...arcsEndingInRw]);
}

/**
 * A process is sequential, so a call at the same timestamp as its previous return comes after it.
 */
const endedBeforeInItsProcess = (one: Operation, other: Operation): boolean =>
  one.process === other.process && (one.return as number) <= other.invoke;

/** The edges of real-time order or process order that `level` adds to the dependency graph. */
function timeArcsOf(committed: readonly Operation[], level: IsolationLevel): Arc[] {
  const allPairs = committed.flatMap((_, from) => committed.map((_other, to): Arc => [from, to]));
  const precedes = {
    'strict-serializable': endedBefore,
    'strong-snapshot-isolation': endedBefore,
    'serializable-and-per-item-linearizable': endedBeforeOnAKey,
    'strong-session-serializable': endedBeforeInItsProcess,
    'strong-session-snapshot-isolation': endedBeforeInItsProcess,
  }[level as string];
  if (precedes === undefined) return [];
  return allPairs.filter(([a, b]) => {
    const [one, other] = [committed[a] as Operation, committed[b] as Operation];
    return a !== b && one.return !== null && precedes(one, other);
  });
}

function hasCycle(size: number, arcs: readonly Arc[]): boolean {
  let remaining = Array.from({ length: size }, (_, index) => index);
  for (;;) {
    const sources = remaining.filter(
      (index) => !arcs.some(([from, to]) => to === index && remaining.includes(from)),
    );
    if (sources.length === 0) return remaining.length > 0;
    remaining = remaining.filter((index) => !sources.includes(index));
  }
}

function cartesianProduct<T>(all: readonly (readonly T[])[]): T[][] {
  const [first, ...rest] = all;
  if (first === undefined) return [[]];
  return cartesianProduct(rest).flatMap((others) => first.map((one) => [one, ...others]));
}

function subsets<T>(all: readonly T[]): T[][] {
  const [first, ...rest] = all;
  if (first === undefined) return [[]];
  return subsets(rest).flatMap((subset) => [subset, [first, ...subset]]);
}

function permutations(all: readonly number[]): number[][] {
  if (all.length === 0) return [[]];
  return all.flatMap((first) =>
    permutations(all.filter((other) => other !== first)).map((rest) => [first, ...rest]),
  );
}
