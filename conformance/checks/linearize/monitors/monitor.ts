/**
 * Monitors decide one key of a queue or a set with unique values, without a search. Each first
 * looks for the few patterns that refute a history, and otherwise constructs a linearization.
 *
 * Invariant: a key passes only if its linearization has been replayed (replay.ts). A key that is
 * neither refuted nor replayed is left to the general search.
 */
import type { Columns } from '../columns.ts';
import type { Coroutine } from '../coroutine.ts';
import type { CompiledModel, Partition } from '../model.ts';
import type { Decision } from './decision.ts';
import { decideQueue } from './queue.ts';
import { isQueueLinearization, isSetLinearization } from './replay.ts';
import { decideSet } from './set.ts';

/** Returns undefined if the key needs the general search. */
export type Monitor = (columns: Columns, partition: Partition) => Coroutine<Decision | undefined>;

const algorithms = {
  queue: { decide: decideQueue, isLinearization: isQueueLinearization },
  set: { decide: decideSet, isLinearization: isSetLinearization },
};

export function monitorOf({ shortcuts: { monitor } }: CompiledModel): Monitor | undefined {
  if (monitor === undefined) return undefined;
  const { decide, isLinearization } = algorithms[monitor];
  return function* (columns, partition) {
    const decision = yield* decide(columns, partition);
    if (decision?.verdict !== 'ok') return decision;
    return (yield* isLinearization(columns, partition, decision.order)) ? decision : undefined;
  };
}
