import { test } from '@jest/globals';
import { assertOk, replayBinding } from 'bisim';

test('a revoked key stops working at once', async () => {
  assertOk(await replayBinding('test/races.ts', { steps: 300 }));
});
