// Higher-order operators of TLA+, such as folds. They are implemented as loops, because their
// recursive definitions overflow the stack on a long sequence.

import { EvaluationError } from '../errors.ts';
import { spend } from './budget.ts';
import { apply, asFunction, asSequence, domainSet } from './functions.ts';
import { truth } from './logic.ts';
import { asSet, elements, sortedElements } from './sets.ts';
import { show, tuple, type TlcOrder, type Value } from './value.ts';

type Unary = (value: Value) => Value;
type Binary = (a: Value, b: Value) => Value;

function orderedElements(set: Value, order: TlcOrder): readonly Value[] {
  const items = sortedElements(asSet(set).materialize(), order);
  spend(items.length);
  return items;
}

function asInteger(value: Value): number {
  if (typeof value === 'number') return value;
  throw new EvaluationError(`${show(value)} is not an integer`);
}

export const setToSequence = (set: Value, order: TlcOrder): Value =>
  tuple(orderedElements(set, order));

export const foldSet = (op: Binary, base: Value, set: Value, order: TlcOrder): Value =>
  orderedElements(set, order).reduce((result, each) => op(each, result), base);

export const foldFunctionOnSet = (
  op: Binary,
  base: Value,
  fn: Value,
  keys: Value,
  order: TlcOrder,
): Value => foldSet((key, result) => op(apply(fn, key), result), base, keys, order);

export const foldFunction = (op: Binary, base: Value, fn: Value, order: TlcOrder): Value =>
  foldFunctionOnSet(op, base, fn, domainSet(fn), order);

export const foldLeft = (op: Binary, base: Value, sequence: Value, order: TlcOrder): Value =>
  foldFunction((each, result) => op(result, each), base, sequence, order);

export const foldRight = (op: Binary, sequence: Value, base: Value, order: TlcOrder): Value =>
  orderedElements(domainSet(sequence), order).reduceRight(
    (result, i) => op(apply(sequence, i), result),
    base,
  );

export function foldBag(op: Binary, base: Value, bag: Value, order: TlcOrder): Value {
  let result = base;
  for (const each of orderedElements(domainSet(bag), order)) {
    for (let copies = asInteger(apply(bag, each)); copies > 0; copies--) {
      spend(1);
      result = op(result, each);
    }
  }
  return result;
}

export function selectSequence(sequence: Value, test: Unary): Value {
  const { values } = asSequence(sequence);
  spend(values.length);
  return tuple(values.filter((each) => truth(test(each))));
}

const indexSearch =
  (step: 1 | -1) =>
  (sequence: Value, from: Value, to: Value, test: Unary): number => {
    const { values } = asSequence(sequence);
    const [low, high] = [asInteger(from), asInteger(to)];
    if (low <= high && (low < 1 || high > values.length))
      throw new EvaluationError(
        `the range ${low}..${high} is outside a sequence of ${values.length} elements`,
      );
    for (let i = step > 0 ? low : high; i >= low && i <= high; i += step) {
      spend(1);
      if (truth(test(values[i - 1]!))) return i;
    }
    return 0;
  };

export const firstIndexBetween = indexSearch(1);
export const lastIndexBetween = indexSearch(-1);

export const firstIndex = (sequence: Value, test: Unary): number =>
  firstIndexBetween(sequence, 1, asSequence(sequence).values.length, test);

export const lastIndex = (sequence: Value, test: Unary): number =>
  lastIndexBetween(sequence, 1, asSequence(sequence).values.length, test);

/**
 * Sorts a log by its vector clocks. The nodes are visited round-robin. An event whose clock has n
 * for another node waits for that node's n-th event.
 */
export function causalOrder(log: Value, clockOf: Unary, nodeOf: Unary, domainOf: Unary): Value {
  const events = asSequence(log).values.map((value) => {
    const [node, clock] = [nodeOf(value), asFunction(clockOf(value))];
    return { value, clock, node: show(node), time: asInteger(clock.apply(node)) };
  });
  const queues = new Map(
    events.map(({ node }) => [node, { events: [] as typeof events, done: 0 }]),
  );
  for (const event of events.toSorted((a, b) => a.time - b.time))
    queues.get(event.node)!.events.push(event);
  const isReady = ({ node, clock }: (typeof events)[number]): boolean =>
    elements(domainOf(clock)).every(
      (other) =>
        show(other) === node ||
        asInteger(clock.apply(other)) <= (queues.get(show(other))?.done ?? 0),
    );
  const sorted: Value[] = [];
  while (sorted.length < events.length) {
    const before = sorted.length;
    spend(queues.size);
    for (const queue of queues.values()) {
      const event = queue.events[queue.done];
      if (event === undefined || !isReady(event)) continue;
      sorted.push(event.value);
      queue.done++;
    }
    if (sorted.length === before)
      throw new EvaluationError(
        `CausalOrder: after ${before} events, the vector clocks form a cycle or refer to a missing event`,
      );
  }
  return tuple(sorted);
}
