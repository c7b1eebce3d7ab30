// README: `intervalCap` is "the max number of runs in the given interval of time". A fixed window
// allows a burst at its boundary, but two windows allow four runs, not six.
// The bug needs a timer to fire in the very millisecond that a window ends, so many queues try.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

const { default: PQueue } = await import(process.argv[2] ?? 'p-queue');

const interval = 300;

/** The times at which tasks start during a queue's first two windows. */
async function starts(delay) {
  await sleep(delay);
  const queue = new PQueue({ intervalCap: 2, interval });
  const begin = Date.now();
  const times = [];
  const add = () => queue.add(() => times.push(Date.now() - begin));
  await Promise.all([add(), add()]);
  await sleep(100);
  await Promise.all([add(), add(), add(), add()]);
  return times.filter((time) => time < 1.5 * interval);
}

const rounds = await Promise.all(Array.from({ length: 100 }, (_, i) => starts(i * 7)));
const excess = rounds.find((times) => times.length > 4);

assert.ok(
  !excess,
  `with 2 runs allowed per ${interval} ms, tasks started at ${excess?.join(', ')} ms`,
);
