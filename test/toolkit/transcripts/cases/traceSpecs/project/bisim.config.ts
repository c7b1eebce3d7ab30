export default { rooms: [{ specs: '.' }], parallel: 1, gaps: { strict: '0.4' } };
