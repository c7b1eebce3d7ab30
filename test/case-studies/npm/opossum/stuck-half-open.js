// README: the trial call of a half-open breaker either closes it or opens it again.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

const { default: Breaker } = await import(process.argv[2] ?? 'opossum-4.2.1');

async function request(status) {
  if (status !== 200) throw Object.assign(new Error('the request failed'), { status });
  return 'ok';
}
const errorFilter = (error) => error.status === 404;
const breaker = new Breaker(request, { resetTimeout: 20, errorFilter });
await breaker.fire(500).catch(() => {});
await sleep(50);
await breaker.fire(404).catch(() => {});
await sleep(200);
const result = await breaker.fire(200).catch((error) => error.message);

assert.ok(result === 'ok', `long after a filtered error in the trial call: ${result}`);
