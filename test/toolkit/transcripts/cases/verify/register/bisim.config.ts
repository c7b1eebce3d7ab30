export default {
  rooms: [{ specs: 'specs', binding: 'test/register.ts' }],
  libraries: [],
  parallel: 1,
};
