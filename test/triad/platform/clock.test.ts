/**
 * Tests that periodic timers are coalesced, so that the process wakes up once for all that are due.
 */
import { expect, it } from 'vitest';
import { realClock } from '../../../src/platform/clock.ts';

it('runs timers that are due at about the same time in one batch, each at its own period', async () => {
  const batches: string[][] = [];
  let batch: string[] | undefined;
  const recordCall = (name: string) => () => {
    if (batch === undefined) {
      batches.push((batch = []));
      queueMicrotask(() => (batch = undefined));
    }
    batch.push(name);
  };
  const frequentTimer = realClock.every(50, recordCall('often'));
  const rareTimer = realClock.every(150, recordCall('rarely'));
  await expect.poll(() => batches.flat().filter((name) => name === 'rarely').length).toBe(3);
  await expect.poll(() => batches.some((names) => names.length === 1)).toBe(true);
  frequentTimer.cancel();
  rareTimer.cancel();
  const batchCountAtCancel = batches.length;
  const batchesWithRare = batches.filter((names) => names.includes('rarely'));
  expect(batchesWithRare).toEqual(batchesWithRare.map(() => ['often', 'rarely']));
  await new Promise((done) => realClock.after(120, () => done(undefined)));
  expect(batches.length).toBe(batchCountAtCancel);
});
