/**
 * Transactions as atomic steps on a map of registers. Linearizability under this model is strict
 * serializability. The search is slower than a dependency graph, but needs no unique values.
 */
import { sameValue, Interner } from '../interner.ts';
import type { Model } from '../model.ts';
import { withBigInts } from './bigInts.ts';
import { transactionUse } from './transactionModel.ts';
import { initialValue } from './initByKey.ts';

type MicroOperation = readonly [kind: 'r' | 'w', key: unknown, value: unknown];

export function multiRegister(init: unknown): Model<ReadonlyMap<unknown, unknown>> {
  const keyInterner = new Interner();
  return {
    name: 'transactions',
    operations: ['txn'],
    init: new Map(),
    resultUse: transactionUse,
    pure: ({ value }) => (value as MicroOperation[]).every(([kind]) => kind === 'r'),
    step: (state, { value: microOperations, result, status }) => {
      const next = new Map(state);
      let readIndex = 0;
      for (const [kind, rawKey, value] of microOperations as MicroOperation[]) {
        // Interning gives equal keys one object, because a Map compares structured keys by
        // identity.
        const key = keyInterner.value(keyInterner.intern(rawKey));
        const current = next.has(key) ? next.get(key) : withBigInts(initialValue(init, rawKey));
        if (kind === 'w') next.set(key, value);
        else if (status === 'ok' && !sameValue(current, (result as unknown[])[readIndex++])) {
          return undefined;
        }
      }
      return next;
    },
  };
}
