import { defineBinding } from 'bisim';
import { down, up } from './src/dial.ts';

export const dial = defineBinding<number>({
  name: 'dial',
  spec: 'specs/Dial.tla',
  model: 'specs/Dial.cfg',
  init: () => 0,
  view: (level) => ({ level }),
  actions: {
    Up: (level) => up(level),
    Down: (level) => down(level),
  },
});
