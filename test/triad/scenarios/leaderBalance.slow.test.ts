/** The control plane spreads leaders again after restarts have concentrated them. */
import { expect, it } from 'vitest';
import { faultFreeTimes, withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import { storageNodes } from '../../simulation/simulatedRegion.ts';

/** The table metadata adds an eighth group, so the three nodes should lead 2, 3 and 3 groups. */
const groups = 7;

const replicasOn = ({ region }: RegionFixture, node: string) => [
  ...region.machine(node).node!.replicas.values(),
];
const leaderCounts = (fixture: RegionFixture): number[] =>
  storageNodes.map((node) => replicasOn(fixture, node).filter(({ serving }) => serving).length);
const ballots = (fixture: RegionFixture) =>
  replicasOn(fixture, 'n1').map(({ stateWithoutLeases }) => stateWithoutLeases.promised);

/**
 * Writes `keyCount` keys at a time for a while. Returns the duration of the slowest round of writes.
 */
async function measureLongestWriteMs(
  { region, seconds }: RegionFixture,
  forSeconds: number,
  keyCount: number,
): Promise<number> {
  const { client } = region.clientOn('writer', 20_000);
  const untilUs = region.events.nowUs + forSeconds * 1_000_000;
  let longestUs = 0;
  for (let round = 0; region.events.nowUs < untilUs; round += 1) {
    const startUs = region.events.nowUs;
    await Promise.all(Array.from({ length: keyCount }, (_, i) => client.put(`k${i}`, `${round}`)));
    longestUs = Math.max(longestUs, region.events.nowUs - startUs);
    await seconds(0.1);
  }
  client.close();
  return longestUs / 1_000;
}

it('leaders spread after a rolling restart, even with two control planes', { tags: 'full' }, () => {
  const work = async (fixture: RegionFixture): Promise<void> => {
    const { region, seconds } = fixture;
    await seconds(5);
    for (const node of storageNodes) {
      region.close(node);
      await seconds(0.5);
      region.start(node);
      await seconds(4);
    }
    await seconds(22);
    expect(leaderCounts(fixture)[2], 'a node that has just returned').toBe(0);
    // A write would take longer if another follower campaigned before the chosen successor, or if
    // the successor waited for a lease to expire.
    expect(await measureLongestWriteMs(fixture, 20, 12)).toBeLessThan(250);
    expect(leaderCounts(fixture).sort((a, b) => a - b)).toEqual([2, 3, 3]);
    const settledBallots = ballots(fixture);
    await seconds(40);
    expect(ballots(fixture)).toEqual(settledBallots);
  };
  // Each entry of `healers` starts one control plane.
  const healers = [...faultFreeTimes.healers, ...faultFreeTimes.healers];
  return withRegionFixture(work, undefined, 1, { ...faultFreeTimes, groups, healers });
});

it('a leader does not hand over to a follower that is behind', () =>
  withRegionFixture(
    async (fixture) => {
      const { region, seconds } = fixture;
      await seconds(5);
      const [leader] = replicasOn(fixture, region.leader);
      const { id, storage } = leader!.stateWithoutLeases.group;
      const [upToDateMember, laggingMember] = storage.filter((member) => member !== id) as [
        string,
        string,
      ];
      region.kill(laggingMember.split('-')[0]!);
      await measureLongestWriteMs(fixture, 0.9, 20);
      expect(leader!.handOver(id, laggingMember)).toBe(false);
      expect(leader!.handOver(id, upToDateMember)).toBe(true);
    },
    undefined,
    1,
    { ...faultFreeTimes, healers: [] },
  ));
