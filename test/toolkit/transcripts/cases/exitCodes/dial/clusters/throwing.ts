import { raise } from '../src/throwing.ts';

export default {
  name: 'idle',
  start: ({ name }) => name,
  receive() {},
  view: () => ({ commit: raise() }),
};
