/**
 * Expands the `:drain` of Jepsen's queue workloads, in which a client dequeues until the queue is
 * empty and returns the list of elements. It is not atomic, so it becomes one dequeue for each
 * element, and a last one that finds the queue empty.
 */
import { HistoryError } from '../../../../base/errors/historyError.ts';
import type { Fields } from './adapter.ts';

export interface Drain {
  readonly process: unknown;
  readonly key: unknown;
  readonly from: number;
  readonly to: number;
  /** Whether no other event lies between `from` and `to`. */
  readonly isUninterrupted: boolean;
}

export const unfinishedDrain =
  'a drain has an unknown outcome, so it may have removed any elements: record its dequeues instead';

/**
 * Older clients log their own dequeues, and return only a word such as `:exhausted`.
 * @throws {@link HistoryError} if the value is something else.
 */
export function drainedElements(value: unknown): readonly unknown[] {
  if (Array.isArray(value)) return value;
  if (value === null || value === undefined || typeof value === 'string') return [];
  throw new HistoryError('field "value": expected the list of elements that drain returned');
}

/**
 * An uninterrupted drain is divided evenly among its dequeues, which keeps their order and assumes
 * nothing about other operations. Otherwise their times are unknown, so each spans the whole drain.
 * That holds for the last one too, as the client may have found the queue empty in a call that it logged.
 */
export function drainEvents(drain: Drain, elements: readonly unknown[]): Fields[] {
  const { key, from, to, isUninterrupted } = drain;
  const step = (to - from) / (2 * elements.length + 1);
  return [...elements, null].flatMap((result, at) => {
    const isLast = at === elements.length;
    const process = isUninterrupted ? drain.process : `${String(drain.process)}/${at}`;
    const invoke = isUninterrupted ? from + 2 * at * step : from;
    const end = isUninterrupted && !isLast ? invoke + step : to;
    return [
      { type: 'invoke', process, op: 'dequeue', key, value: null, time: invoke },
      { type: 'return', process, status: 'ok', result, time: end },
    ];
  });
}
