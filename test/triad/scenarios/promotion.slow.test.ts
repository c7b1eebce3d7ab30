/** A log member whose node has become a storage node becomes a storage replica in place. */
import { expect, it } from 'vitest';
import { defaultLimits } from '../../../src/services/replica/limits.ts';
import type { Replica } from '../../../src/services/replica/replica.ts';
import { faultFreeTimes, withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';

const keys = Array.from({ length: 8 }, (_, i) => `key ${i}`);

const leaderOf = ({ region }: RegionFixture): Replica =>
  ['n1', 'n2', 'l1'].map((id) => region.machine(id).replica(1)!).find(({ serving }) => serving)!;

/** Writes the keys, lets l1 replace n3, and restarts l1 as a storage node. */
async function prepare({ region, seconds }: RegionFixture): Promise<void> {
  const { client } = region.clientOn('c0', 10_000);
  await seconds(5);
  for (const key of keys) await client.put(key, key);
  await seconds(15);
  region.kill('n3');
  await seconds(15);
  const nodes = region.config.nodes.map((node) => ({ ...node, role: 'storage' as const }));
  region.machine('l1').config = { ...region.config, nodes };
  region.kill('l1');
  region.start('l1');
  await seconds(4);
}

it.each([
  { isTruncated: false, restarts: false },
  { isTruncated: false, restarts: true },
  { isTruncated: true, restarts: false },
  { isTruncated: true, restarts: true },
])('gets the items under its own name, and can lead: %o', ({ isTruncated, restarts }) => {
  const limits = isTruncated ? { ...defaultLimits, truncateAfterSlots: 2 } : defaultLimits;
  const run = async (fixture: RegionFixture): Promise<void> => {
    const { region, seconds } = fixture;
    await prepare(fixture);
    const promoted = (): Replica => region.machine('l1').replica(1)!;
    const { epoch, log, group } = promoted().state;
    const { id, members } = group;
    expect([epoch, promoted().hasItems, log.base > 0]).toEqual([2, false, isTruncated]);

    expect(leaderOf(fixture).reconfigure({ epoch, members, storage: members })).toBe(true);
    while (promoted().state.epoch === epoch) await seconds(0.001);
    expect(promoted().hasItems).toBe(!isTruncated);
    if (isTruncated) {
      promoted().campaign();
      expect(promoted().state.phase).toBe('follower');
    }
    if (restarts) {
      await seconds(0.01);
      region.kill('l1');
      region.start('l1');
    }
    await seconds(10);

    const leader = leaderOf(fixture).state.group.id;
    for (const node of ['l1', 'n1', 'n2']) region.machine(node).replica(1)!.handOver(leader, id);
    await seconds(2);
    expect([promoted().serving, promoted().state.epoch]).toEqual([true, epoch + 1]);
    const { client } = region.clientOn('c1', 10_000);
    expect(await Promise.all(keys.map((key) => client.get(key)))).toEqual(keys);
    // It must not take a retry of a write that it has skipped for a new write.
    expect(promoted().calls.tokens.forgotten >= keys.length).toBe(isTruncated);
  };
  return withRegionFixture(run, 200_000_000, 1, { ...faultFreeTimes, limits });
});
