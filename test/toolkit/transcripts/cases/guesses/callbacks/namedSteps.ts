import { defineRunningBinding } from 'bisim';

const add = (n: number): number | undefined => (n < 2 ? n + 1 : undefined);
const clear = (n: number): number | undefined => (n > 0 ? 0 : undefined);

/** Runs only the functions that it knows, and so does not accept a wrapper of one. */
class Store {
  count = 0;

  async apply(step: typeof add): Promise<boolean> {
    if (step !== add && step !== clear) throw new Error('unknown step');
    const count = step(this.count);
    this.count = count ?? this.count;
    return count !== undefined;
  }
}

export const steps = defineRunningBinding<{ store: Store; wrapped: Store }>({
  name: 'steps',
  spec: 'Count.tla',
  model: 'Count.cfg',
  deterministic: true,
  overlap: { caller: [] },
  start(_constants, _initial, runtime) {
    const store = new Store();
    return { store, wrapped: runtime.interleave(store) };
  },
  actions: {
    Add: ({ wrapped }) => wrapped.apply(add),
    Clear: ({ wrapped }) => wrapped.apply(clear),
  },
  observe: ({ store }) => ({ n: store.count }),
});
