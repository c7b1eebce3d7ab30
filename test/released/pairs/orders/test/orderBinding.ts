import { defineBinding } from 'bisim';
import { cancel, Order, pay, ship, Status } from '../src';

export const order = defineBinding<Order>({
  name: 'order',
  spec: 'specs/Order.tla',
  model: 'specs/Order.cfg',
  init: () => ({ status: Status.New, charged: false }),
  view: ({ status, charged }) => ({ status, charged }),
  actions: { Pay: pay, Ship: ship, Cancel: cancel },
});
