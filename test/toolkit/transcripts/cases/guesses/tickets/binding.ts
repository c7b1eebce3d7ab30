import { defineRunningBinding } from 'bisim';
import { buyTicket, Store } from './shop.ts';

export const shop = defineRunningBinding<{ store: Store; wrapped: Store }>({
  name: 'shop',
  spec: 'Tickets.tla',
  model: 'Tickets.cfg',
  deterministic: true,
  overlap: { caller: [] },
  start(_constants, _initial, runtime) {
    const store = new Store();
    return { store, wrapped: runtime.interleave(store) };
  },
  actions: { BuyTicket: ({ wrapped }) => buyTicket(wrapped) },
  observe: ({ store }) => ({ sold: store.sold }),
});
