// README: calls are "queued instead of rejected after capacity is exceeded", to run later.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

const { bulkhead } = await import(process.argv[2] ?? 'cockatiel');

const policy = bulkhead(1, 2);
const controller = new AbortController();
let started = false;
const first = policy.execute(() => sleep(10));
policy.execute(() => {}, controller.signal).catch(() => {});
policy.execute(() => (started = true));
controller.abort();
await first;
await sleep(200);

assert.ok(started, `a queued call still waits with ${policy.executionSlots} slot free`);
