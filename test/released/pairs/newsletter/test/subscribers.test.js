const { assertOk, replayBinding } = require('bisim');
const { subscribe } = require('../lib/subscribers');

test('rejects an invalid address', async () => {
  expect(await subscribe('ann')).toBe('invalid');
});

test('has no races', async () => {
  assertOk(await replayBinding('test/races.ts', { steps: 300 }));
});
