import { defineRunningBinding } from 'bisim';
import { enter, Store } from './seat.js';

export const binding = defineRunningBinding({
  name: 'seat',
  spec: 'Seat.tla',
  deterministic: true,
  start(_constants, _initial, runtime) {
    const rows = new Store();
    return { rows, store: runtime.interleave(rows) };
  },
  actions: {
    Enter: ({ store }, { g }) => enter(store, g),
    Leave: ({ store }, { g }) => store.remove(g),
  },
  observe: ({ rows }) => ({ seated: new Set(rows.seated) }),
});
