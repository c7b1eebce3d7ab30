const { assertOk, verify } = require('bisim');

test('bisim', async () => {
  assertOk(await verify());
});
