/**
 * Tests the simulator's storage checks (`StorageWatch`). They must pass a correct region, and
 * detect injected bugs that no client would notice.
 */
import { afterEach, expect, it, vi } from 'vitest';
import { ImageReader } from '../../../src/services/replica/imageReader.ts';
import { recordKinds } from '../../../src/services/replica/groupRecords.ts';
import { defaultLimits } from '../../../src/services/replica/limits.ts';
import { StorageNode } from '../../../src/services/node/storageNode.ts';
import { ItemStore } from '../../../src/storage/items/itemStore.ts';
import { Overlay } from '../../../src/storage/items/overlay.ts';
import { faultFreeTimes, withRegionFixture } from '../../simulation/calmRegion.ts';
import { mixUpDrills } from '../../simulation/drills/mixUpDrills.ts';
import { FaultTrial } from '../../simulation/faultTrial.ts';
import { StorageWatch } from '../../simulation/storage/storageWatch.ts';

const limits = { ...defaultLimits, truncateAfterSlots: 1, floorMs: 100, commitMs: 200 };

/** Writes to a region for a while, and returns the first violation that the checks report. */
function firstViolation(): Promise<string | undefined> {
  return withRegionFixture(
    async ({ region, seconds }) => {
      const watch = new StorageWatch(region, 1);
      region.events.afterEach = () => void watch.check();
      try {
        const { client } = region.clientOn('c0', 10_000);
        for (let index = 0; index < 60 && watch.check() === undefined; index += 1) {
          await client.put(`key${index}`, 'value');
          await seconds(0.03);
        }
        return watch.check();
      } finally {
        watch.stop();
      }
    },
    undefined,
    1,
    { ...faultFreeTimes, limits },
  );
}

afterEach(() => void vi.restoreAllMocks());

it('the storage checks find no violation in a correct region', async () => {
  expect(await firstViolation()).toBeUndefined();
});

it('the storage checks ignore a second region whose groups have the same numbers', async () => {
  const trial = new FaultTrial(1, {});
  const watch = new StorageWatch(trial.region, 1);
  try {
    await trial.start();
    await mixUpDrills.foreignArchive(trial.context);
    expect(watch.check()).toBeUndefined();
    const checksBefore = watch.counts['item commits checked']!;
    await trial.context.advance(3_000_000);
    expect(watch.check()).toBeUndefined();
    expect(watch.counts['item commits checked']).toBeGreaterThan(checksBefore);
  } finally {
    watch.stop();
    trial.region.dispose();
  }
});

it('finds a write that is missing from a commit', async () => {
  const { apply } = ItemStore.prototype;
  vi.spyOn(ItemStore.prototype, 'apply').mockImplementation(function (
    this: ItemStore,
    group,
    applied,
  ) {
    apply.call(this, group, {
      ...applied,
      writes: applied.writes.filter(({ key }) => key !== 'key0'),
    });
  });
  expect(await firstViolation()).toMatch(/"key0" (is not|wrongly)/);
});

it('finds a scan that omits uncommitted items', async () => {
  vi.spyOn(Overlay.prototype, 'remaining').mockImplementation(function* () {});
  expect(await firstViolation()).toMatch(/a scan of group 1/);
});

it('finds a slot that is reported as durable too early', async () => {
  vi.spyOn(ItemStore.prototype, 'durable').mockImplementation(function (this: ItemStore, group) {
    return this.applied(group);
  });
  expect(await firstViolation()).toMatch(/called durable before it is synced/);
});

it('finds, without restarting a node, a log that recovery would read wrongly', async () => {
  const { add } = ImageReader.prototype;
  vi.spyOn(ImageReader.prototype, 'add').mockImplementation(function (this: ImageReader, record) {
    if (record.kind !== recordKinds.append) add.call(this, record);
  });
  expect(await firstViolation()).toMatch(/would restart group 1 with/);
});

it('finds a truncation of slots that are not archived', async () => {
  vi.spyOn(StorageNode.prototype, 'archivedOf').mockReturnValue(Infinity);
  expect(await firstViolation()).toMatch(/though the archive ends at/);
});
