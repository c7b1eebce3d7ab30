/**
 * Transactions as atomic steps on a map of registers. Linearizability under this model is strict
 * serializability. The search is slower than a dependency graph, but needs no unique values.
 */
import { sameValue, Interner } from '../interner.ts';
import type { Model } from '../model.ts';
import { withBigInts } from './bigInts.ts';

type Part = readonly [kind: 'r' | 'w', key: unknown, value: unknown];

export function multiRegister(init: unknown): Model<ReadonlyMap<unknown, unknown>> {
  const keys = new Interner();
  return {
    name: 'transactions',
    operations: ['txn'],
    init: new Map(),
    pure: ({ value }) => (value as Part[]).every(([kind]) => kind === 'r'),
    step: (state, { value: parts, result, status }) => {
      const next = new Map(state);
      let reads = 0;
      for (const [kind, name, value] of parts as Part[]) {
        // A Map compares structured keys by identity.
        const key = keys.value(keys.intern(name));
        const current = next.has(key) ? next.get(key) : withBigInts(init);
        if (kind === 'w') next.set(key, value);
        else if (status === 'ok' && !sameValue(current, (result as unknown[])[reads++])) {
          return undefined;
        }
      }
      return next;
    },
  };
}
