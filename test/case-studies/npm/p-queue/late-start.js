// README: `interval` is "the length of time in milliseconds before the interval count resets".
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

const { default: PQueue } = await import(process.argv[2] ?? 'p-queue-9.3.2');

const queue = new PQueue({ intervalCap: 2, interval: 1000 });
await queue.add(() => {});
await sleep(600);
await queue.add(() => {});
await sleep(500);
let started = false;
queue.add(() => (started = true));

assert.ok(started, 'the first task of the second interval has to wait');
