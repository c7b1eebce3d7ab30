// README: the lock makes a critical section exclusive. A job that exceeds `maxExecutionTime` loses
// the lock, but the two jobs that overlap here are both within their time.
import assert from 'node:assert/strict';
import { setImmediate as turn } from 'node:timers/promises';

const { default: AsyncLock } = await import(process.argv[2] ?? 'async-lock');

const lock = new AsyncLock();
let finishSlow;
const slow = () => new Promise((resolve) => (finishSlow = resolve));
await lock.acquire('key', slow, { maxExecutionTime: 10 }).catch(() => {});

const holders = [];
const hold = (name) => lock.acquire('key', () => new Promise(() => holders.push(name)));
hold('b');
finishSlow();
await turn();
hold('c');
await turn();

assert.ok(holders.length === 1, `${holders.join(' and ')} hold the same lock`);
