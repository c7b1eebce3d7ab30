export default {
  rooms: [{ specs: 'specs', binding: 'test/register.ts', harness: 'test/whole.js' }],
  libraries: [],
  parallel: 1,
};
