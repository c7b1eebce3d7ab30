import { test } from 'node:test';
import { assertOk, replayBinding } from 'bisim';

await test('the client recovers from a failed request', async () => {
  assertOk(await replayBinding('races.ts', { from: import.meta.dirname, steps: 500 }));
});
