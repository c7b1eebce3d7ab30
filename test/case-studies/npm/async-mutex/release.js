// README: a mutex can be released by calling `release` on the mutex itself.
import assert from 'node:assert/strict';

const { Mutex } = await import(process.argv[2] ?? 'async-mutex-0.2.4');

const mutex = new Mutex();
await mutex.acquire();
const second = mutex.acquire();
mutex.release();
await second;
mutex.release();

assert.ok(!mutex.isLocked(), 'the mutex is still locked after two acquires and two releases');
