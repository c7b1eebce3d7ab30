import { raise, reset } from '../src/throwing.ts';

export default {
  name: 'dial',
  spec: 'dial/Dial.tla',
  model: 'dial/Dial.cfg',
  init: () => 0,
  view: (level) => ({ level }),
  actions: { Raise: (state) => raise(state), Reset: (state) => reset(state, 2) },
};
