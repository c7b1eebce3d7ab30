import { test } from 'node:test';
import { assertOk, verify } from 'bisim';

await test('bisim', async () => {
  assertOk(await verify());
});
