import { defineRunningBinding } from 'bisim';
import { Store, update } from './counter.ts';

export const counter = defineRunningBinding<{ store: Store; wrapped: Store }>({
  name: 'counter',
  spec: 'Count.tla',
  model: 'Count.cfg',
  deterministic: true,
  overlap: { caller: [] },
  start(_constants, _initial, runtime) {
    const store = new Store();
    return { store, wrapped: runtime.interleave(store) };
  },
  actions: {
    Add: ({ wrapped }) => update(wrapped, (n) => (n < 2 ? n + 1 : undefined)),
    Clear: ({ wrapped }) => update(wrapped, (n) => (n > 0 ? 0 : undefined)),
  },
  observe: ({ store }) => ({ n: store.count }),
});
