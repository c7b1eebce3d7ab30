import { defineBinding } from 'bisim';

/** Under Jest, `structuredClone` returns sets and maps of another context. */
function withLease(state, client, isHeld) {
  const next = structuredClone(state);
  next.holders[isHeld ? 'add' : 'delete'](client);
  next.lease.set(client, { isHeld });
  return next;
}

export default defineBinding({
  name: 'leases',
  spec: 'Leases.tla',
  init: ({ Clients }) => ({
    holders: new Set(),
    lease: new Map([...Clients].map((client) => [client, { isHeld: false }])),
  }),
  view: (state) => state,
  actions: {
    Take: (state, { c }) => (state.holders.size === 0 ? withLease(state, c, true) : undefined),
    Release: (state, { c }) => (state.holders.has(c) ? withLease(state, c, false) : undefined),
  },
});
