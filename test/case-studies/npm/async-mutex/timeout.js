// README: `acquire` resolves "as soon as the semaphore is available".
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

const { Semaphore, withTimeout } = await import(process.argv[2] ?? 'async-mutex');

const semaphore = new Semaphore(2);
await semaphore.acquire(1);
await withTimeout(semaphore, 10)
  .acquire(2)
  .catch(() => {});
let acquired = false;
semaphore.acquire(1).then(() => (acquired = true));
await sleep(200);

assert.ok(
  acquired,
  `acquire(1) waits with ${semaphore.getValue()} permit free and no other waiter`,
);
