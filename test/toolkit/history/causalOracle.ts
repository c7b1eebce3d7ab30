/**
 * A brute-force checker of the causal consistency levels, for reads and uniquely valued writes. It
 * tries every serialization, but only one causal order: the transitive closure of program order and
 * reads-from. That is the smallest one, and a larger one only adds constraints. It therefore
 * handles longer histories than a checker that enumerates partial orders.
 */
import type { CausalLevel, Operation } from '../../../conformance/history.ts';

type Order = readonly Operation[];

const readsFrom = (read: Operation, write: Operation): boolean =>
  read.op === 'get' && write.op === 'put' && read.key === write.key && read.result === write.value;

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

/** The operations of each process must appear in `all` in program order. */
export function causalityHolds(all: Order, level: CausalLevel): boolean {
  const history = all.filter(
    ({ op, status }) => status === 'ok' || (status === 'info' && op === 'put'),
  );
  const pasts = new Map(history.map((each) => [each, causalPast(history, each)]));
  const precedes = (one: Operation, other: Operation): boolean => pasts.get(other)!.has(one);
  const serializes = (rest: Order, isLegal: typeof isLegalAfter, order: Order = []): boolean =>
    rest.length === 0 ||
    rest.some((next) => {
      if (rest.some((each) => precedes(each, next)) || !isLegal(order, next)) return false;
      const others = rest.filter((each) => each !== next);
      return serializes(others, isLegal, [...order, next]);
    });
  if (level === 'causal-convergence') {
    return serializes(history, (order, next) => {
      const visible = order.filter((each) => precedes(each, next));
      return isLegalAfter(visible, next);
    });
  }
  return history.every((last) =>
    serializes([...pasts.get(last)!, last], (order, next) => {
      const mustBeLegal = level === 'causal' ? next === last : next.process === last.process;
      return !mustBeLegal || isLegalAfter(order, next);
    }),
  );
}
