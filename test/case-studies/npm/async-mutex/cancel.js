// README: `waitForUnlock(weight)` resolves "as soon as it is possible to acquire the semaphore".
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

const { Semaphore } = await import(process.argv[2] ?? 'async-mutex');

const semaphore = new Semaphore(2);
await semaphore.acquire(1);
semaphore.acquire(2).catch(() => {});
let resolved = false;
semaphore.waitForUnlock(1).then(() => (resolved = true));
semaphore.cancel();
await sleep(200);
await semaphore.acquire(1);

assert.ok(resolved, 'waitForUnlock(1) still waits although acquire(1) succeeds');
