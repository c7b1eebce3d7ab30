/**
 * Tests recovery from a network partition. As on real networks, the old connections stay silent for
 * a long time after the partition heals, which `blackholeLinks` simulates.
 */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { SteppedRegion } from '../../replica/steppedRegion.ts';

const leaseMs = 2_000;
const partitionMs = 60_000;
const isolatedNode = 'n1';
const nodeIds = ['n1', 'n2', 'n3'];

describe('a node that was cut off by a network partition', () => {
  let region: SteppedRegion;
  beforeEach(async () => {
    region = await SteppedRegion.start(3, leaseMs);
    await region.advance(10_000);
  });
  afterEach(() => region.close());

  const countLinks = (node: string): number => region.nodes.get(node)!.connectedPeers.length;

  it(
    'knows that it is isolated, and reconnects within a second after the partition heals',
    { tags: 'slow' },
    async () => {
      region.cut(isolatedNode);
      region.blackholeLinks(isolatedNode);
      await region.advance(leaseMs + 2_000);
      const linksWhileCut = nodeIds.map(countLinks);
      await region.advance(partitionMs);
      region.healNetwork();
      await region.advance(1_000);
      expect([linksWhileCut, nodeIds.map(countLinks)]).toEqual([
        [0, 1, 1],
        [2, 2, 2],
      ]);
      await region.advance(leaseMs);
      const commits = [1, 2, 3].map((group) => {
        return region.replicasOf(group).map(({ state, leader }) => [state.commit, leader]);
      });
      for (const [first, ...others] of commits) expect(others).toEqual([first, first]);
    },
  );

  it('is reached over a new connection by a client whose old one stays silent', async () => {
    const client = region.client('user', 30_000);
    const timeWrite = async (value: string): Promise<number> => {
      let isDone = false;
      const pendingWrite = client.put('k', value).finally(() => (isDone = true));
      let ms = 0;
      for (; !isDone; ms += 100) await region.advance(100);
      await pendingWrite;
      return ms;
    };
    await timeWrite('before');
    region.blackholeLinks('user');
    expect(await timeWrite('after')).toBeLessThan(8_000);
    client.close();
  });
});
