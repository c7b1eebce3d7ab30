// README: calls are "queued instead of rejected after capacity is exceeded", to run later.
// Two calls that arrive just as a slot is freed take that slot and the waiter's place in the queue.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

const { bulkhead } = await import(process.argv[2] ?? 'cockatiel-4.0.0');

const policy = bulkhead(1, 1);
const work = sleep(5);
void policy.execute(() => work);
const waiter = policy.execute(() => {});
await work;
policy.execute(() => sleep(5)).catch(() => {});
policy.execute(() => sleep(5)).catch(() => {});

await assert.doesNotReject(waiter, 'a call was rejected after it had been queued');
