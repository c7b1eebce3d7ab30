import { defineRunningBinding } from 'bisim';
import { Cell } from '#storage';
import { bid } from '../src/bids.js';

export const races = defineRunningBinding<{ direct: Cell<number>; price: Cell<number> }>({
  name: 'auction',
  start(_constants, _initial, runtime) {
    const direct = new Cell(10);
    return { direct, price: runtime.interleave(direct) };
  },
  actions: { Bid: ({ price }, { amount }: { amount: number }) => bid(price, amount) },
  args: { Bid: [{ amount: 20 }, { amount: 30 }] },
  observe: ({ direct }) => ({ price: direct.value }),
});
