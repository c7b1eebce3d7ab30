export default { rooms: [{ specs: 'dial', binding: 'test/good.js' }], parallel: 1 };
