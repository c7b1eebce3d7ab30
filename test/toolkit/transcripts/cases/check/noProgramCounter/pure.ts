import { defineBinding } from 'bisim';

export default defineBinding<{ x: number }>({
  name: 'count',
  spec: 'Count.tla',
  hidden: ['pc'],
  init: () => ({ x: 0 }),
  view: (state) => state,
  actions: { Up: ({ x }) => (x < 3 ? { x: x + 1 } : undefined) },
});
