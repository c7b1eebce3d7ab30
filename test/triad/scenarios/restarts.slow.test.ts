/**
 * A restarted node catches up starting from the items that it already has. The storage nodes are n1
 * to n3, n4 is an optional spare, and l1 hosts the log replica that replaces a member while it is
 * down.
 */
import { expect, it, onTestFinished, vi } from 'vitest';
import { defaultLimits } from '../../../src/services/replica/limits.ts';
import { ItemStore } from '../../../src/storage/items/itemStore.ts';
import { bodyBytesMax } from '../../../src/storage/log/record.ts';
import { faultFreeTimes, withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import { storageNodes } from '../../simulation/simulatedRegion.ts';

/** Logs are truncated after a few writes, so a replica that starts empty has to copy items. */
const times = { ...faultFreeTimes, limits: { ...defaultLimits, truncateAfterSlots: 4 } };
const keyCount = 20;

function stateOn({ region }: RegionFixture, node: string) {
  return region.machine(node).node?.replicas.get(1)?.stateWithoutLeases;
}

async function write({ region }: RegionFixture, value: string, count = keyCount): Promise<void> {
  const { client } = region.clientOn('writer', 20_000);
  for (let i = 0; i < count; i += 1) await client.put(`k${i % keyCount}`, value);
  client.close();
}

/** Restarts n2 once a log replica has replaced it. Returns how often items were copied. */
async function restartAndCountCopies(
  fixture: RegionFixture,
  runWhileDown: () => Promise<void>,
): Promise<number> {
  const { region, seconds } = fixture;
  await write(fixture, 'before');
  await seconds(20);
  expect(stateOn(fixture, 'n1')!.log.base).toBeGreaterThan(0);
  const install = vi.spyOn(ItemStore.prototype, 'install');
  onTestFinished(() => install.mockRestore());
  region.close('n2');
  await seconds(10);
  expect(stateOn(fixture, 'n1')!.group.members.join()).toContain('l1-');
  await runWhileDown();
  region.start('n2');
  await seconds(15);
  expect(stateOn(fixture, 'n1')!.group.storage).toHaveLength(3);
  return install.mock.calls.length;
}

function valuesOn({ region }: RegionFixture, node: string): readonly (string | null)[] {
  const { calls: callTracker } = region.machine(node).node!.replicas.get(1)!;
  const values: (string | null)[] = [];
  for (let i = 0; i < keyCount; i += 1)
    callTracker.read(`k${i}`, true, ({ value }) => values.push(value));
  return values;
}

const valueForEveryKey = (value: string): readonly string[] =>
  Array.from({ length: keyCount }, () => value);

it.each([
  ['', false],
  [', though its zone has a spare node', true],
])('a restart of 60 s without writes copies no items%s', { tags: 'full' }, (_, hasSpareNode) => {
  const work = async (fixture: RegionFixture): Promise<void> => {
    expect(await restartAndCountCopies(fixture, () => fixture.seconds(50))).toBe(0);
    expect(valuesOn(fixture, 'n2')).toEqual(valueForEveryKey('before'));
    expect(storageNodes.map((node) => fixture.region.machine(node).ready)).toEqual([
      true,
      true,
      true,
    ]);
  };
  return withRegionFixture(work, undefined, 1, { ...times, hasSpareNode });
});

it.each([
  ['a few writes come from the retained log', keyCount, 0],
  ['more writes than the log retains are copied as items', 10 * keyCount, 1],
])('during a restart, %s', { tags: 'full' }, (_, writeCount, expectedCopyCount) => {
  const work = async (fixture: RegionFixture): Promise<void> => {
    const runWhileDown = async (): Promise<void> => {
      await write(fixture, 'during', writeCount);
      await fixture.seconds(30);
    };
    expect(await restartAndCountCopies(fixture, runWhileDown)).toBe(expectedCopyCount);
    expect(valuesOn(fixture, 'n2')).toEqual(valueForEveryKey('during'));
  };
  return withRegionFixture(work, undefined, 1, times);
});

it('a node resumes from a log that is larger than one record', { tags: 'full' }, () => {
  const work = async (fixture: RegionFixture): Promise<void> => {
    const { region, seconds } = fixture;
    await seconds(1);
    // Without an archive, the log is never truncated.
    region.objects.times = { ...times.objects, failureRate: 1 };
    await write(fixture, 'x'.repeat(bodyBytesMax / 10), 11);
    region.close('n2');
    await seconds(10);
    region.start('n2');
    await seconds(5);
    expect(stateOn(fixture, 'n2')!.commit).toBe(stateOn(fixture, 'n1')!.commit);
    expect(stateOn(fixture, 'n1')!.group.storage).toHaveLength(3);
  };
  return withRegionFixture(work, undefined, 1, times);
});

it('a node that stays down is replaced by the spare node, and the log is truncated again', () => {
  const work = async (fixture: RegionFixture): Promise<void> => {
    await write(fixture, 'before');
    fixture.region.kill('n2');
    await fixture.seconds(10);
    await write(fixture, 'during');
    await fixture.seconds(130);
    expect(valuesOn(fixture, 'n4')).toEqual(valueForEveryKey('during'));
    const { group, log } = stateOn(fixture, 'n1')!;
    expect(group.storage).toHaveLength(3);
    expect(log.base).toBeGreaterThan(2 * keyCount - times.limits.truncateAfterSlots);
  };
  return withRegionFixture(work, undefined, 1, { ...times, hasSpareNode: true });
});
