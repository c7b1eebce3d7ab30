export default { rooms: [{ specs: 'specs' }], parallel: 1 };
