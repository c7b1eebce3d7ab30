import { defineBinding } from 'bisim';

export const dial = defineBinding<number>({
  name: 'dial',
  spec: 'specs/Dial.tla',
  model: 'specs/Dial.cfg',
  init: () => 0,
  view: (level) => ({ level }),
  actions: {
    Up: (level) => (level < 2 ? level + 1 : undefined),
    Down: (level) => (level > 0 ? level - 1 : undefined),
  },
});
