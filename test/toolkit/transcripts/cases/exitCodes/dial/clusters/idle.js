export default {
  name: 'idle',
  start: ({ name }) => name,
  receive() {},
  view: () => ({ commit: 0 }),
};
