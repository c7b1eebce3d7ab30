import { increment } from './counter.js';

/** Its transactions exclude each other, but not a call outside them. */
function fakeStore(row) {
  let last = Promise.resolve();
  const get = async () => row.n;
  const set = async (n) => void (row.n = n);
  const addBelow = async (max) => row.n < max && ++row.n > 0;
  const transaction = async (work) => (last = last.then(() => work({ get, set, addBelow })));
  return { addBelow, transaction };
}

export const counter = {
  name: 'counter',
  spec: 'Counter.tla',
  deterministic: true,
  overlap: { caller: [], faults: 0 },
  start(_constants, _initial, runtime) {
    const row = { n: 0 };
    return { row, store: runtime.interleave(fakeStore(row)) };
  },
  actions: {
    Increment: ({ store }) => increment(store, true),
    Add: ({ store }) => store.addBelow(3),
  },
  observe: ({ row }) => ({ ...row }),
};
