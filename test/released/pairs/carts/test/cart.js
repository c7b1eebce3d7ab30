import { assertOk, replayBinding } from 'bisim';

describe('a cart', () => {
  it('has the right total', async () => {
    assertOk(await replayBinding('test/support/races.js', { steps: 300 }));
  });
});
