/** A counter that makes one call at a time. Its binding does not say whether it recovers from a fault. */
import { defineRunningBinding } from 'bisim';

class Store {
  count = 0;

  async add(): Promise<void> {
    this.count += 1;
  }
}

class Counter {
  readonly #store: Store;
  #turn: Promise<unknown> = Promise.resolve();

  constructor(store: Store) {
    this.#store = store;
  }

  increment(): Promise<void> {
    const done = this.#turn.then(() => this.#store.add());
    this.#turn = done.catch(() => undefined);
    return done;
  }
}

export const counter = defineRunningBinding<{ store: Store; counter: Counter }>({
  name: 'counter',
  deterministic: true,
  overlap: { faults: 1 },
  start(_constants, _initial, runtime) {
    const store = new Store();
    return { store, counter: new Counter(runtime.interleave(store)) };
  },
  actions: { Increment: ({ counter }) => counter.increment() },
  observe: ({ store }) => ({ count: store.count }),
});
