/**
 * A brute-force checker of the causal consistency levels, for reads and uniquely valued writes. It
 * tries every serialization, but only one causal order: the transitive closure of program order and
 * reads-from. Any larger causal order would only add constraints. This checker therefore handles
 * longer histories than one that enumerates all partial orders.
 */
import type { CausalLevel, Operation } from '../../../../conformance/history.ts';

type Order = readonly Operation[];

const readsFrom = (read: Operation, write: Operation): boolean =>
  read.op === 'get' && write.op === 'put' && read.key === write.key && read.result === write.value;

/** Whether the operation is a put, or a get that returns the last value that `order` wrote. */
const isLegalAfter = (order: Order, { op, key, result }: Operation): boolean =>
  op === 'put' ||
  result === (order.findLast((each) => each.op === 'put' && each.key === key)?.value ?? null);

function causalPast(history: Order, operation: Operation): Set<Operation> {
  const causes = (later: Operation): Order =>
    history.filter(
      (each, index) =>
        readsFrom(later, each) ||
        (each.status === 'ok' && each.process === later.process && index < history.indexOf(later)),
    );
  const past = new Set(causes(operation));
  for (const each of past) for (const cause of causes(each)) past.add(cause);
  return past;
}

/**
 * Whether the operations satisfy `level`. The operations of each process must appear in
 * `operations` in program order. A put with an unknown outcome (status 'info') may have taken
 * effect.
 */
export function causalityHolds(operations: Order, level: CausalLevel): boolean {
  const history = operations.filter(
    ({ op, status }) => status === 'ok' || (status === 'info' && op === 'put'),
  );
  const pasts = new Map(history.map((each) => [each, causalPast(history, each)]));
  const precedes = (one: Operation, other: Operation): boolean => pasts.get(other)!.has(one);
  const canSerialize = (
    remaining: Order,
    isLegal: typeof isLegalAfter,
    order: Order = [],
  ): boolean =>
    remaining.length === 0 ||
    remaining.some((next) => {
      if (remaining.some((each) => precedes(each, next)) || !isLegal(order, next)) return false;
      const others = remaining.filter((each) => each !== next);
      return canSerialize(others, isLegal, [...order, next]);
    });
  if (level === 'causal-convergence') {
    return canSerialize(history, (order, next) => {
      const visible = order.filter((each) => precedes(each, next));
      return isLegalAfter(visible, next);
    });
  }
  return history.every((last) =>
    canSerialize([...pasts.get(last)!, last], (order, next) => {
      const mustBeLegal = level === 'causal' ? next === last : next.process === last.process;
      return !mustBeLegal || isLegalAfter(order, next);
    }),
  );
}
