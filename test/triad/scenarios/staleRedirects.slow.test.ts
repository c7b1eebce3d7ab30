/** A removed member that hears no peer goes on naming the last leader that it knew. */
import { expect, it } from 'vitest';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import { cutBoth } from '../../simulation/recoveryFaults.ts';

it('a client finds the leader although another node names a failed one', () =>
  withRegionFixture(async ({ region, seconds }) => {
    await seconds(5);
    const { leader, config, memberNodes, hosts } = region;
    cutBoth(
      region,
      memberNodes.find((node) => node !== leader)!,
      [...hosts, 'control'],
    );
    await seconds(15);
    region.kill(leader);
    await seconds(10);
    // The order of the nodes decides where a search begins, and how it goes on.
    for (const order of [config.nodes, config.nodes.toReversed()])
      for (const first of order.keys()) {
        const nodes = [...order.slice(first), ...order.slice(0, first)];
        const { client } = region.clientOn('c0', 2_000, { ...config, nodes });
        expect(await client.get('k')).toBeNull();
      }
  }));
