export default { rooms: [{ specs: 'dial', binding: 'test/bad.js' }], parallel: 1 };
