import { defineBinding } from 'bisim';
import { add, clear } from './count.js';

export const count = defineBinding<number>({
  name: 'count',
  spec: 'specs/Count.tla',
  model: 'specs/Count.cfg',
  init: () => 0,
  view: (n) => ({ n }),
  actions: { Add: (n) => add(n), Clear: (n) => clear(n) },
});
