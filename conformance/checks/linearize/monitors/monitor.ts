/**
 * Monitors decide one key of a queue or a set without a search over orders. Each first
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

export type Monitor = (columns: Columns, key: Partition, untilMs?: number) => Coroutine<Decision>;

const algorithms = {
  queue: { decide: decideQueue, isLinearization: isQueueLinearization },
  set: { decide: decideSet, isLinearization: isSetLinearization },
};

export function monitorOf({ shortcuts: { monitor } }: CompiledModel): Monitor | undefined {
  if (monitor === undefined) return undefined;
  const { decide, isLinearization } = algorithms[monitor];
  return function* (columns, partition, deadlineMs = Infinity) {
    const decision = yield* decide(columns, partition, deadlineMs);
    if (decision.verdict !== 'ok') return decision;
    const isLegal = yield* isLinearization(columns, partition, decision.order);
    return isLegal ? decision : { verdict: 'unknown', repeated: decision.repeated };
  };
}
