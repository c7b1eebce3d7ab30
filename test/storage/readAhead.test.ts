/** What is read while its reader works on the one before. */
import { setImmediate as turn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { readAhead } from '../../src/storage/readAhead.ts';

/** 1 to 3, each after a turn of the event loop; the one that `fails` is not there. */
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

it('is one ahead, and no more', async () => {
  const log: string[] = [];
  for await (const each of readAhead(counted(log))) await work(log, each);
  expect(log.join()).toBe('read 1,read 2,done 1,read 3,done 2,closed,done 3');
});

it('tells a failure in its turn', async () => {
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
])('has nothing under way once its reader has left, failing at %i', async (fails, happened) => {
  const log: string[] = [];
  for await (const _ of readAhead(counted(log, fails))) break;
  expect(log.join()).toBe(happened);
});
