import { test } from 'node:test';
import { assertOk, replayBinding } from 'bisim';

await test('concurrent bids are not lost', async () => {
  assertOk(await replayBinding(new URL('races.ts', import.meta.url), { steps: 500 }));
});
