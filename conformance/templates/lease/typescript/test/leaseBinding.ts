/** Maps the actions of specs/Lease.tla to the functions of src/lease.ts. */
import { defineRunningBinding, type Runtime } from 'bisim';
import { acquire, holderOf, release } from '../src/lease.ts';
import { Store } from '../src/store.ts';

const tickMs = 1_000;

export const lease = defineRunningBinding<{ store: Store; ttlMs: number; runtime: Runtime }>({
  name: 'lease',
  spec: 'specs/Lease.tla',
  model: 'specs/Lease.cfg',
  // The code sees a virtual clock, so every run can be repeated exactly.
  deterministic: true,
  overlap: {
    caller: 'c', // Each client makes one call at a time. The calls of different clients overlap.
    faults: 1, // In each schedule, one store call may fail, or the process may crash.
    recovers: true, // After a store call has failed, the code must serve the next call.
    waits: ['Tick'], // This action only passes time.
  },
  start: ({ Ttl }, _initial, runtime) => ({
    // Bisim can pause a call at each method of the store, run other calls, or make the method fail.
    store: runtime.interleave(new Store()),
    ttlMs: Number(Ttl) * tickMs,
    runtime,
  }),
  // An action returns false if the code refuses it.
  actions: {
    Acquire: ({ store, ttlMs }, { c }: { c: string }) => acquire(store, c, ttlMs),
    Release: ({ store }, { c }: { c: string }) => release(store, c),
    Tick: ({ runtime }) => runtime.advance(tickMs),
  },
  observe: ({ store: { row } }) => ({
    holder: holderOf(row) ?? 'nobody',
    left: Math.max(0, row.expiresAtMs - Date.now()) / tickMs,
  }),
});
