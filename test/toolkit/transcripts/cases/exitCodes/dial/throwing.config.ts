export default { rooms: [{ specs: 'dial', binding: 'test/throwing.ts' }], parallel: 1 };
