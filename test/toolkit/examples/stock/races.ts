import { defineRunningBinding } from 'bisim';
import { buy } from './shop.ts';
import { Store } from './store.ts';

export const races = defineRunningBinding<Store>({
  name: 'shop',
  start: (_constants, _initial, runtime) => runtime.interleave(new Store(2)),
  actions: { Buy: (store, { count }: { count: number }) => buy(store, count) },
  args: { Buy: { count: [1, 2] } },
  observe: (store) => ({ units: store.units }),
  overlap: { caller: [], faults: 1, recovers: true },
});
