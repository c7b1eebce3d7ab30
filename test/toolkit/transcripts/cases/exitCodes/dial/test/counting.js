import { raise, reset } from '../src/counting.js';

export default {
  name: 'dial',
  spec: 'dial/Dial.tla',
  model: 'dial/Dial.cfg',
  init: () => ({ level: 0, raises: 0 }),
  view: ({ level }) => ({ level }),
  actions: { Raise: (state) => raise(state), Reset: (state) => reset(state, 2) },
};
