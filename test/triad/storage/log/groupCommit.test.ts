/** Entries appended by separate callbacks of one event loop turn share an fsync. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { LogFile } from '../../../../src/storage/log/logFile.ts';
import { checksum } from '../../../../src/storage/log/record.ts';
import { memoryDisk } from '../../../../src/platform/memoryDisk.ts';

it('writes all entries that are appended while beforeWrite is pending as one batch', async () => {
  const resolveBeforeWrite: (() => void)[] = [];
  const log = await LogFile.open(memoryDisk(), {
    segmentBytesMax: 1 << 20,
    pendingMax: 10,
    beforeWrite: () => new Promise((resolve) => resolveBeforeWrite.push(resolve)),
  });
  const body = Buffer.from('entry');
  const durableWhenAcknowledged: Promise<number>[] = [];
  for (const group of [1, 2, 3]) {
    const appended = log.append({ group, kind: 1, body, sum: checksum(body) });
    durableWhenAcknowledged.push(appended.then(() => log.durable));
    await nextTurn();
  }
  const closed = log.close();
  expect(log.durable).toBe(0);

  resolveBeforeWrite[0]!();

  expect(await Promise.all(durableWhenAcknowledged)).toEqual([3, 3, 3]);
  await closed;
  expect(resolveBeforeWrite).toHaveLength(1);
});
