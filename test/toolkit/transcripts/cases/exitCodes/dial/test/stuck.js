import { raise, reset } from '../src/good.js';

export default {
  name: 'dial',
  spec: 'dial/Dial.tla',
  model: 'cfgs/Stuck.cfg',
  init: () => 0,
  view: (level) => ({ level }),
  actions: { Raise: (state) => raise(state), Reset: (state) => reset(state, 9) },
};
