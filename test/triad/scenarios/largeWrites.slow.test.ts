/** Replication of large items, where a few log slots contain many bytes. */
import { expect, it } from 'vitest';
import { withRegionFixture } from '../../simulation/calmRegion.ts';

const largeValue = 'x'.repeat(300_000);

it('a follower that missed a few large writes catches up after the next election', () =>
  withRegionFixture(async ({ region, seconds }) => {
    const { client } = region.clientOn('c0', 10_000);
    const replicaOn = (node: string) => region.machine(node).node!.replicas.get(1)!;
    await client.put('key', 'first');
    await seconds(1);
    const { leader } = region;
    const follower = leader === 'n3' ? 'n2' : 'n3';
    region.kill(follower);
    for (let i = 0; i < 10; i += 1) await client.put('key', largeValue);
    replicaOn(leader).relinquish();
    await client.put('key', 'last');
    region.start(follower);
    await seconds(4);
    const { commit } = replicaOn(region.leader).stateWithoutLeases;
    expect(replicaOn(follower).stateWithoutLeases).toMatchObject({ epoch: 1, commit });
  }));

it(
  'resumes writes when a follower that missed a few large writes is needed for the quorum',
  { tags: 'full' },
  () =>
    withRegionFixture(async ({ region, seconds }) => {
      const { client } = region.clientOn('c0', 10_000);
      await client.put('key', 'first');
      await seconds(1);
      const { leader } = region;
      const follower = leader === 'n3' ? 'n2' : 'n3';
      region.kill(follower);
      for (let i = 0; i < 10; i += 1) await client.put('key', largeValue);
      region.kill(leader);
      region.start(follower);
      await client.put('key', 'last');
      expect(region.machine(region.leader).node!.replicas.get(1)!.serving).toBe(true);
    }),
);
