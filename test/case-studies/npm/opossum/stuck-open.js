// README: "When the resetTimeout expires, opossum will enter the halfOpen state."
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

const { default: Breaker } = await import(process.argv[2] ?? 'opossum-4.2.0');

const options = { resetTimeout: 20, errorThresholdPercentage: 10 };
const breaker = new Breaker(() => Promise.reject(new Error('down')), options);
await Promise.allSettled([breaker.fire(), breaker.fire()]);
await sleep(200);

assert.ok(breaker.halfOpen, 'the breaker is still open after ten times its resetTimeout');
