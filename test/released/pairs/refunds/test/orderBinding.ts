import { defineBinding } from 'bisim';
import { initial, pay, refund, type Order } from '../src/order.ts';

export const order = defineBinding<Order>({
  name: 'order',
  spec: 'specs/Order.tla',
  model: 'specs/Order.cfg',
  init: () => initial,
  view: ({ paid, refunded }) => ({ paid, refunded }),
  actions: { Pay: pay, Refund: refund },
});
