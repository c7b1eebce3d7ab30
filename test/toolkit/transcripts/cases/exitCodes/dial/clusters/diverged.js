export default {
  name: 'idle',
  start: ({ name }) => name,
  receive() {},
  view: (name) => ({ commit: name }),
};
