import { defineRunningBinding } from 'bisim';
import { join, Store } from './desk.ts';

export const races = defineRunningBinding<Store>({
  name: 'desk',
  overlap: { faults: 0 },
  start: (_constants, _initial, runtime) => runtime.interleave(new Store()),
  actions: { Join: (store, { name }: { name: string }) => join(store, name) },
  args: { Join: { name: ['ann', 'bob'] } },
  observe: (store) => ({ line: store.line }),
});
