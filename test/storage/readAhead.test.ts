/**
 * Prefetching: the next value of an iterator is read while the consumer processes the current one.
 */
import { setImmediate as turn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { readAhead } from '../../src/storage/readAhead.ts';

/**
 * Yields 1 to 3, each after a turn of the event loop. Throws instead of yielding the value `fails`.
 */
async function* counted(log: string[], fails = 0): AsyncGenerator<number> {
  try {
    for (const each of [1, 2, 3]) {
      await turn();
      if (each === fails) throw new Error(`no ${each}`);
      log.push(`read ${each}`);
      yield each;
    }
  } finally {
    log.push('closed');
  }
}

async function work(log: string[], each: number): Promise<void> {
  for (let turns = 0; turns < 5; turns += 1) await turn();
  log.push(`done ${each}`);
}

it('reads exactly one value ahead', async () => {
  const log: string[] = [];
  for await (const each of readAhead(counted(log))) await work(log, each);
  expect(log.join()).toBe('read 1,read 2,done 1,read 3,done 2,closed,done 3');
});

it('throws a failure only after the earlier values have been consumed', async () => {
  const log: string[] = [];
  const all = async (): Promise<void> => {
    for await (const each of readAhead(counted(log, 2))) await work(log, each);
  };
  await expect(all()).rejects.toThrow('no 2');
  expect(log.at(-1)).toBe('done 1');
});

it.each([
  [0, 'read 1,read 2,closed'],
  [2, 'read 1,closed'],
])('leaves no read in flight once the consumer has stopped (failing at value %i)', async (fails, happened) => {
  const log: string[] = [];
  for await (const _ of readAhead(counted(log, fails))) break;
  expect(log.join()).toBe(happened);
});
