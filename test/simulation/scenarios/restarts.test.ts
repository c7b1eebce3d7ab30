/** A restarted node catches up starting from the items that it already has. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { defaultLimits } from '../../../src/services/replica/limits.ts';
import { ItemStore } from '../../../src/storage/items/itemStore.ts';
import { bodyBytesMax } from '../../../src/storage/log/record.ts';
import { calmTimes, inCalmRegion } from '../calmRegion.ts';
import type { CalmRegion } from '../calmRegion.ts';
import { storageNodes } from '../simulatedRegion.ts';

/** Logs are truncated after a few writes, so a replica that starts empty has to copy items. */
const times = { ...calmTimes, limits: { ...defaultLimits, cutSlots: 4 } };
const keyCount = 20;

function stateOn({ region }: CalmRegion, node: string) {
  return region.machine(node).node?.replicas.get(1)?.stateWithoutLeases;
}

async function write({ region }: CalmRegion, value: string, count = keyCount): Promise<void> {
  const { client } = region.clientOn('writer', 20_000);
  for (let i = 0; i < count; i += 1) await client.put(`k${i % keyCount}`, value);
  client.close();
}

/** Restarts n2 once a log replica has replaced it. Returns how often items were copied. */
async function restart(calm: CalmRegion, whileDown: () => Promise<void>): Promise<number> {
  const { region, seconds } = calm;
  await write(calm, 'before');
  await seconds(20);
  expect(stateOn(calm, 'n1')!.log.base).toBeGreaterThan(0);
  const install = vi.spyOn(ItemStore.prototype, 'install');
  onTestFinished(() => install.mockRestore());
  region.close('n2');
  await seconds(10);
  expect(stateOn(calm, 'n1')!.group.members.join()).toContain('l1-');
  await whileDown();
  region.start('n2');
  await seconds(15);
  expect(stateOn(calm, 'n1')!.group.storage).toHaveLength(3);
  return install.mock.calls.length;
}

function valuesOn({ region }: CalmRegion, node: string): readonly (string | null)[] {
  const { calls } = region.machine(node).node!.replicas.get(1)!;
  const values: (string | null)[] = [];
  for (let i = 0; i < keyCount; i += 1)
    calls.read(`k${i}`, true, ({ value }) => values.push(value));
  return values;
}

const repeated = (value: string): readonly string[] =>
  Array.from({ length: keyCount }, () => value);

it.each([
  ['', false],
  [', though its zone has a spare node', true],
])('a restart of 60 s without writes copies no items%s', (_, isWide) => {
  const work = async (calm: CalmRegion): Promise<void> => {
    expect(await restart(calm, () => calm.seconds(50))).toBe(0);
    expect(valuesOn(calm, 'n2')).toEqual(repeated('before'));
    expect(storageNodes.map((node) => calm.region.machine(node).ready)).toEqual([true, true, true]);
  };
  return inCalmRegion(work, undefined, 1, { ...times, isWide });
});

it.each([
  ['a few writes come from the retained log', keyCount, 0],
  ['more writes than the log retains are copied as items', 10 * keyCount, 1],
])('during a restart, %s', (_, writes, copies) => {
  const work = async (calm: CalmRegion): Promise<void> => {
    const whileDown = async (): Promise<void> => {
      await write(calm, 'during', writes);
      await calm.seconds(30);
    };
    expect(await restart(calm, whileDown)).toBe(copies);
    expect(valuesOn(calm, 'n2')).toEqual(repeated('during'));
  };
  return inCalmRegion(work, undefined, 1, times);
});

it('a node resumes from a log that is larger than one record', () => {
  const work = async (calm: CalmRegion): Promise<void> => {
    const { region, seconds } = calm;
    await seconds(1);
    // Without an archive, the log is never truncated.
    region.objects.times = { ...times.objects, failing: 1 };
    await write(calm, 'x'.repeat(bodyBytesMax / 10), 11);
    region.close('n2');
    await seconds(10);
    region.start('n2');
    await seconds(5);
    expect(stateOn(calm, 'n2')!.commit).toBe(stateOn(calm, 'n1')!.commit);
    expect(stateOn(calm, 'n1')!.group.storage).toHaveLength(3);
  };
  return inCalmRegion(work, undefined, 1, times);
});

it('a node that stays down is replaced by the spare node, and the log is truncated again', () => {
  const work = async (calm: CalmRegion): Promise<void> => {
    await write(calm, 'before');
    calm.region.kill('n2');
    await calm.seconds(10);
    await write(calm, 'during');
    await calm.seconds(130);
    expect(valuesOn(calm, 'n4')).toEqual(repeated('during'));
    const { group, log } = stateOn(calm, 'n1')!;
    expect(group.storage).toHaveLength(3);
    expect(log.base).toBeGreaterThan(2 * keyCount - times.limits.cutSlots);
  };
  return inCalmRegion(work, undefined, 1, { ...times, isWide: true });
});
