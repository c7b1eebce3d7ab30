/**
 * Brute-force checkers of sequential and causal consistency, for a handful of operations on
 * registers. They follow the definitions and try every total order and every causal order. They are
 * slow, but simple enough to trust.
 */
import type { Operation } from '../../../../conformance/history.ts';

const keyOf = (operation: Operation): string => JSON.stringify(operation.key);

/** Whether some total order of the operations is legal and preserves the order of each process. */
export function sequentialOrderExists(history: readonly Operation[]): boolean {
  const canComplete = (
    remaining: readonly Operation[],
    store: ReadonlyMap<string, unknown>,
  ): boolean =>
    remaining.every((operation) => operation.status === 'info') ||
    remaining.some((operation, index) => {
      const isBlocked = remaining
        .slice(0, index)
        .some((other) => other.process === operation.process && other.status === 'ok');
      if (isBlocked) return false;
      const current = store.get(keyOf(operation)) ?? null;
      if (operation.op === 'get' && operation.status === 'ok' && current !== operation.result)
        return false;
      const nextStore =
        operation.op === 'put' ? new Map(store).set(keyOf(operation), operation.value) : store;
      return canComplete(
        remaining.filter((other) => other !== operation),
        nextStore,
      );
    });
  return canComplete(history, new Map());
}

/** `relation[a][b]` is true if a precedes b. */
type Relation = readonly (readonly boolean[])[];

/** All strict partial orders on `size` elements, as transitively closed relations. */
export function* partialOrders(size: number): Iterable<Relation> {
  if (size === 0) {
    yield [];
    return;
  }
  // Extends each smaller order by one element. Each base-3 digit of `pattern` says whether an
  // existing element is unrelated to the new one (0), before it (1) or after it (2).
  const last = size - 1;
  for (const smaller of partialOrders(last)) {
    for (let pattern = 0; pattern < 3 ** last; pattern += 1) {
      const extended = smaller.map((row) => [...row, false]);
      extended.push(Array.from({ length: size }, () => false));
      for (let index = 0, rest = pattern; index < last; index += 1, rest = Math.floor(rest / 3)) {
        if (rest % 3 === 1) (extended[index] as boolean[])[last] = true;
        if (rest % 3 === 2) (extended[last] as boolean[])[index] = true;
      }
      if (isStrictPartialOrder(extended)) yield extended;
    }
  }
}

function isStrictPartialOrder(relation: Relation): boolean {
  return relation.every((row, a) =>
    row.every((ab, b) => {
      if (!ab) return true;
      if (a === b || relation[b]?.[a] === true) return false;
      return relation[b]?.every((bc, c) => !bc || relation[a]?.[c] === true);
    }),
  );
}

/**
 * Whether some causal order contains program order and satisfies `level`:
 * - causal: each operation's own result is legal in some serialization of its causal past.
 * - causal-memory: the earlier results of the same process must be legal in that serialization too.
 * - causal-convergence: all operations use the same total order.
 */
export function causalOrderExists(
  history: readonly Operation[],
  level: 'causal' | 'causal-convergence' | 'causal-memory',
  orders: readonly Relation[],
): boolean {
  const inProgramOrder = (a: number, b: number): boolean =>
    a < b && history[a]?.process === history[b]?.process;
  const indexes = [...history.keys()];
  return orders.some((before) => {
    const containsProgramOrder = indexes.every((a) =>
      indexes.every((b) => !inProgramOrder(a, b) || before[a]?.[b] === true),
    );
    if (!containsProgramOrder) return false;
    const isLegal = (index: number, totalOrder?: readonly number[]): boolean => {
      const past = indexes.filter((other) => other === index || before[other]?.[index] === true);
      const mustBeLegal = (other: number): boolean =>
        other === index || (level === 'causal-memory' && inProgramOrder(other, index));
      if (totalOrder === undefined) return hasLegalOrder(history, past, before, mustBeLegal);
      const order = totalOrder.filter((other) => past.includes(other));
      return isLegalInOrder(
        history,
        [...order.filter((other) => other !== index), index],
        mustBeLegal,
      );
    };
    if (level !== 'causal-convergence') return indexes.every((index) => isLegal(index));
    return linearExtensions(indexes, before).some((order) =>
      indexes.every((index) => isLegal(index, order)),
    );
  });
}

function linearExtensions(remaining: readonly number[], before: Relation): number[][] {
  if (remaining.length === 0) return [[]];
  return remaining.flatMap((index) => {
    if (remaining.some((other) => before[other]?.[index] === true)) return [];
    const rest = remaining.filter((other) => other !== index);
    return linearExtensions(rest, before).map((order) => [index, ...order]);
  });
}

function hasLegalOrder(
  history: readonly Operation[],
  past: readonly number[],
  before: Relation,
  mustBeLegal: (index: number) => boolean,
): boolean {
  return linearExtensions(past, before).some((order) =>
    isLegalInOrder(history, order, mustBeLegal),
  );
}

function isLegalInOrder(
  history: readonly Operation[],
  order: readonly number[],
  mustBeLegal: (index: number) => boolean,
): boolean {
  const store = new Map<string, unknown>();
  return order.every((index) => {
    const operation = history[index] as Operation;
    if (operation.op === 'put') store.set(keyOf(operation), operation.value);
    return (
      operation.op === 'put' ||
      !mustBeLegal(index) ||
      (store.get(keyOf(operation)) ?? null) === operation.result
    );
  });
}
