import { defineBinding } from 'bisim';
import { closed, fail, reset, succeed, type Breaker } from '../src/breaker.ts';

export const breaker = defineBinding<Breaker>({
  name: 'breaker',
  spec: 'specs/Breaker.tla',
  model: 'specs/Breaker.cfg',
  init: () => closed,
  view: ({ failures, open }) => ({ failures, open }),
  actions: { Succeed: succeed, Fail: fail, Reset: reset },
});
