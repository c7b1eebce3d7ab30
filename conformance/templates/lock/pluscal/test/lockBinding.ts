/** Maps the code's functions to the labels of specs/Lock.tla, and its state to the variables. */
import { defineBinding } from 'bisim';
import { ask, enter, free, leave, type Lock } from '../src/lock.ts';

type Client = { self: string };

export const lock = defineBinding<Lock>({
  name: 'lock',
  spec: 'specs/Lock.tla',
  model: 'specs/Lock.cfg',
  hidden: ['pc'], // the code has no program counter: its state determines which steps are enabled
  init: () => free,
  view: ({ holder, line }) => ({ holder: holder ?? 'nobody', line }),
  actions: {
    Ask: (state, { self }: Client) => ask(state, self),
    Enter: (state, { self }: Client) => enter(state, self),
    Leave: (state, { self }: Client) => leave(state, self),
  },
});
