/**
 * The item store and the log of one node. After a crash, the items must not be ahead of the log.
 */
import { describe, expect, it } from 'vitest';
import { memoryEngine } from '../../../../src/storage/items/memoryEngine.ts';
import { ItemStore } from '../../../../src/storage/items/itemStore.ts';
import type { ItemWrite } from '../../../../src/storage/items/itemStore.ts';
import { LogFile } from '../../../../src/storage/log/logFile.ts';
import { checksum } from '../../../../src/storage/log/record.ts';
import { SimulatedDisk } from '../../../simulation/disk.ts';

const options = { pendingBytesMax: 1 << 20 };
const write = (key: string, value: string): ItemWrite => ({
  key: Buffer.from(key),
  value: Buffer.from(value),
});

/** Returns whether items become durable before the log has synced their slot. */
async function itemsOvertakeLog(waitsForLog: boolean): Promise<boolean> {
  const disk = new SimulatedDisk();
  const log = await LogFile.open(disk, { segmentBytesMax: 1 << 20, pendingMax: 9 });
  const engine = await memoryEngine();
  let appended: Promise<unknown> = Promise.resolve();
  const logOptions = waitsForLog ? { waitForLog: () => appended } : {};
  const store = await ItemStore.open(engine, { ...options, ...logOptions });
  const body = Buffer.from('a');
  appended = log.append({ group: 1, kind: 1, slot: 1, body, sum: checksum(body) });
  store.apply(1, { first: 1, last: 1, writes: [write('a', '1')] });
  let hasOvertaken = false;
  // The hook runs before the log's fsync completes. By then the items have been written, unless the
  // store waits for the log.
  disk.hook = (operation) => {
    if (operation.startsWith('sync')) hasOvertaken ||= store.durable(1) > 0;
  };
  await Promise.all([store.commit(), appended]);
  expect(store.durable(1)).toBe(1);
  await Promise.all([store.close(), log.close()]);
  return hasOvertaken;
}

describe('the item store and the log', () => {
  // Otherwise, after a power failure, a replica would treat slots as chosen that its log lacks or
  // holds with other commands.
  it('make no item durable before its slot is durable in the log', async () => {
    expect([await itemsOvertakeLog(true), await itemsOvertakeLog(false)]).toEqual([false, true]);
  });

  it.each([
    ['succeeds', 20],
    ['fails', 'the log is full'],
  ])('share one commit among all waiting callers, if it %s', async (outcome, expected) => {
    let commits = 0;
    const applyNext = (): void => {
      const slot = store.applied(1) + 1;
      store.apply(1, { first: slot, last: slot, writes: [write('a', `${slot}`)] });
    };
    // Like a busy node, this one has a new write by the end of every commit.
    const waitForLog = (): Promise<void> => {
      commits += 1;
      if (commits > 1 && outcome === 'fails') return Promise.reject(new Error('the log is full'));
      applyNext();
      return Promise.resolve();
    };
    const store = await ItemStore.open(await memoryEngine(), { ...options, waitForLog });
    const results = Array.from({ length: 19 }, () => {
      applyNext();
      return store.commit().then(
        () => store.durable(1),
        ({ message }: Error) => message,
      );
    });
    expect(await Promise.all(results)).toEqual([1, ...Array.from({ length: 18 }, () => expected)]);
    expect(commits).toBe(2);
  });

  it('keep uncommitted items readable in memory when the log accepts no more writes', async () => {
    const failingLogOptions = { waitForLog: () => Promise.reject(new Error('the log is full')) };
    const store = await ItemStore.open(await memoryEngine(), { ...options, ...failingLogOptions });
    store.apply(1, { first: 1, last: 1, writes: [write('a', '1'), write('b', '1')] });
    const commit = store.commit();
    store.apply(1, { first: 2, last: 2, writes: [write('b', '2')] });
    await expect(commit).rejects.toThrow('the log is full');
    store.apply(1, { first: 3, last: 3, writes: [write('c', '3')] });
    const read = ['a', 'b', 'c'].map((key) => store.get(1, Buffer.from(key)));
    expect(read.map((value) => value && Buffer.from(value).toString())).toEqual(['1', '2', '3']);
    expect([store.applied(1), store.durable(1)]).toEqual([3, 0]);
  });
});
