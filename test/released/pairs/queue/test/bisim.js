const { assertOk, verify } = require('bisim');

it('bisim', async () => {
  assertOk(await verify());
});
