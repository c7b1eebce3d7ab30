/**
 * Tests which nodes report ready while one node is unreachable, from one other node or from all. A
 * node's `lacking` maps each group that it has not rejoined to the reason, where `unheard` means
 * that it cannot reach the group's leader.
 */
import { expect, it } from 'vitest';
import { repeatFault } from '../../simulation/faultTrial.ts';
import { storageNodes } from '../../simulation/simulatedRegion.ts';

const timeout = 180_000;

it('a node that is partitioned only from its leader is not ready', { timeout }, async () => {
  await repeatFault(1, async ({ region, context }) => {
    const { leader, network } = region;
    const follower = storageNodes.find((node) => node !== leader)!;
    const heals = [network.cut(leader, follower), network.cut(follower, leader)];
    const unreadyHosts = (): string[] => region.hosts.filter((host) => !region.machine(host).ready);
    await context.waitFor(
      () => unreadyHosts().length > 0,
      'all nodes stay ready',
      6 * context.leaseUs,
    );
    await context.runUntil(1.5 * context.leaseUs, () => unreadyHosts().join() !== follower);
    expect(unreadyHosts()).toEqual([follower]);
    expect([...region.machine(follower).healthContext!.lacking]).toEqual([[1, 'unheard']]);
    for (const heal of heals) heal();
  });
});

it(
  'the other nodes stay ready, and become ready after a restart, while one node is down',
  { tags: 'full', timeout },
  async () => {
    await repeatFault(1, async ({ region, context }) => {
      const { leader } = region;
      const followers = storageNodes.filter((node) => node !== leader);
      // A machine's `ready` also requires all three replicas, so check only that the node has no
      // group left to rejoin.
      const unreadyNodes = (): string[] =>
        followers.filter((node) => region.machine(node).healthContext?.lacking.size !== 0);
      const expectReadyFor = async (forUs: number): Promise<void> => {
        await context.runUntil(forUs, () => unreadyNodes().length > 0);
        expect(unreadyNodes()).toEqual([]);
      };
      region.powerOff(leader);
      await expectReadyFor(5 * context.leaseUs);
      context.forceElection();
      await expectReadyFor(2 * context.leaseUs);
      region.kill(followers[0]!);
      region.start(followers[0]!);
      await context.advance(context.leaseUs / 2);
      await context.waitFor(
        () => unreadyNodes().length === 0,
        'the restarted node does not become ready',
      );
      region.start(leader);
    });
  },
);
