/** The control plane spreads leaders again after restarts have concentrated them. */
import { expect, it } from 'vitest';
import { calmTimes, inCalmRegion } from '../calmRegion.ts';
import type { CalmRegion } from '../calmRegion.ts';
import { storageNodes } from '../simulatedRegion.ts';

/** The table metadata adds an eighth group. */
const groups = 7;

const replicasOn = ({ region }: CalmRegion, node: string) => [
  ...region.machine(node).node!.replicas.values(),
];
const leaderCounts = (calm: CalmRegion): number[] =>
  storageNodes.map((node) => replicasOn(calm, node).filter(({ serving }) => serving).length);
const ballots = (calm: CalmRegion) =>
  replicasOn(calm, 'n1').map(({ stateWithoutLeases }) => stateWithoutLeases.promised);

/** Writes to all groups for a while. Returns the longest write in milliseconds. */
async function write(
  { region, seconds }: CalmRegion,
  forSeconds: number,
  keys: number,
): Promise<number> {
  const { client } = region.clientOn('writer', 20_000);
  const untilUs = region.events.nowUs + forSeconds * 1_000_000;
  let longestUs = 0;
  for (let round = 0; region.events.nowUs < untilUs; round += 1) {
    const startUs = region.events.nowUs;
    await Promise.all(Array.from({ length: keys }, (_, i) => client.put(`k${i}`, `${round}`)));
    longestUs = Math.max(longestUs, region.events.nowUs - startUs);
    await seconds(0.1);
  }
  client.close();
  return longestUs / 1_000;
}

it('leaders spread after a rolling restart, even with two control planes', () => {
  const work = async (calm: CalmRegion): Promise<void> => {
    const { region, seconds } = calm;
    await seconds(5);
    for (const node of storageNodes) {
      region.close(node);
      await seconds(0.5);
      region.start(node);
      await seconds(4);
    }
    await seconds(22);
    expect(leaderCounts(calm)[2], 'a node that has just returned').toBe(0);
    // A successor that campaigned second, or waited for a lease to expire, would take longer.
    expect(await write(calm, 20, 12)).toBeLessThan(250);
    expect(leaderCounts(calm).sort()).toEqual([2, 3, 3]);
    const settled = ballots(calm);
    await seconds(40);
    expect(ballots(calm)).toEqual(settled);
  };
  const healers = [...calmTimes.healers, ...calmTimes.healers];
  return inCalmRegion(work, undefined, 1, { ...calmTimes, groups, healers });
});

it('a leader does not hand over to a follower that is behind', () =>
  inCalmRegion(
    async (calm) => {
      const { region, seconds } = calm;
      await seconds(5);
      const [leader] = replicasOn(calm, region.leader);
      const { id, storage } = leader!.stateWithoutLeases.group;
      const [current, behind] = storage.filter((member) => member !== id) as [string, string];
      region.kill(behind.split('-')[0]!);
      await write(calm, 0.9, 20);
      expect(leader!.handOver(id, behind)).toBe(false);
      expect(leader!.handOver(id, current)).toBe(true);
    },
    undefined,
    1,
    { ...calmTimes, healers: [] },
  ));
