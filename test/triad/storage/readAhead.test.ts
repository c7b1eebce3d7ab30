/**
 * Prefetching: the next value of an iterator is read while the consumer processes the current one.
 */
import { setImmediate as turn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { readAhead } from '../../../src/storage/readAhead.ts';

/**
 * Yields 1 to 3, each after a turn of the event loop. Throws instead of yielding the value `failAt`.
 */
async function* countToThree(log: string[], failAt = 0): AsyncGenerator<number> {
  try {
    for (const value of [1, 2, 3]) {
      await turn();
      if (value === failAt) throw new Error(`no ${value}`);
      log.push(`read ${value}`);
      yield value;
    }
  } finally {
    log.push('closed');
  }
}

async function work(log: string[], value: number): Promise<void> {
  for (let turns = 0; turns < 5; turns += 1) await turn();
  log.push(`done ${value}`);
}

it('reads exactly one value ahead', async () => {
  const log: string[] = [];
  for await (const value of readAhead(countToThree(log))) await work(log, value);
  expect(log.join()).toBe('read 1,read 2,done 1,read 3,done 2,closed,done 3');
});

it('throws a failure only after the earlier values have been consumed', async () => {
  const log: string[] = [];
  const consumeAll = async (): Promise<void> => {
    for await (const value of readAhead(countToThree(log, 2))) await work(log, value);
  };
  await expect(consumeAll()).rejects.toThrow('no 2');
  expect(log.at(-1)).toBe('done 1');
});

it.each([
  [0, 'read 1,read 2,closed'],
  [2, 'read 1,closed'],
])(
  'leaves no read in flight once the consumer has stopped (failing at value %i)',
  async (failAt, expectedLog) => {
    const log: string[] = [];
    for await (const _ of readAhead(countToThree(log, failAt))) break;
    expect(log.join()).toBe(expectedLog);
  },
);
