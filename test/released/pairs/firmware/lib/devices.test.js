import { test } from 'node:test';
import { assertOk, replayBinding } from 'bisim';

await test('the recorded version never decreases', async () => {
  assertOk(await replayBinding('lib/binding.js', { steps: 300 }));
});
