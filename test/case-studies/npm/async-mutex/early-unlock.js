// README: `waitForUnlock` resolves "once the mutex can be acquired again".
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

const { Mutex } = await import(process.argv[2] ?? 'async-mutex-0.3.2');

const mutex = new Mutex();
const release = await mutex.acquire();
mutex.acquire();
let resolved = false;
mutex.waitForUnlock().then(() => (resolved = true));
// The lock passes straight to the second caller, who never releases it.
release();
await sleep(50);

assert.ok(!resolved, 'waitForUnlock resolved although the mutex was never free');
