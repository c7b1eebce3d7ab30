import { defineRunningBinding } from 'bisim';

export default defineRunningBinding<{ x: number }>({
  name: 'count',
  spec: 'Count.tla',
  hidden: ['pc'],
  start: () => ({ x: 0 }),
  observe: ({ x }) => ({ x }),
  stop: () => undefined,
  actions: {
    Up(state) {
      const isEnabled = state.x < 3;
      if (isEnabled) state.x += 1;
      return isEnabled;
    },
  },
});
