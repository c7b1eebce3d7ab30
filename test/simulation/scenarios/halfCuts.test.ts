/** Which nodes report ready while a node is unreachable, from one other node or from all. */
import { expect, it } from 'vitest';
import { badDays } from '../badDay.ts';
import { storageNodes } from '../simulatedRegion.ts';

const timeout = 180_000;

it('a node that is partitioned only from its leader is not ready', { timeout }, async () => {
  await badDays(1, async ({ region, ground }) => {
    const { leader, network } = region;
    const other = storageNodes.find((node) => node !== leader)!;
    const heals = [network.cut(leader, other), network.cut(other, leader)];
    const unready = (): string[] => region.hosts.filter((host) => !region.machine(host).ready);
    await ground.reach(() => unready().length > 0, 'all nodes stay ready', 6 * ground.leaseUs);
    await ground.until(1.5 * ground.leaseUs, () => unready().join() !== other);
    expect(unready()).toEqual([other]);
    expect([...region.machine(other).around!.lacking]).toEqual([[1, 'unheard']]);
    for (const heal of heals) heal();
  });
});

it('the other nodes stay ready, and become ready after a restart, while one node is down', { timeout }, async () => {
  await badDays(1, async ({ region, ground }) => {
    const { leader } = region;
    const others = storageNodes.filter((node) => node !== leader);
    // A machine's `ready` also requires all three replicas, so it cannot be used here.
    const lacking = (): string[] =>
      others.filter((node) => region.machine(node).around?.lacking.size !== 0);
    const stayReady = async (forUs: number): Promise<void> => {
      await ground.until(forUs, () => lacking().length > 0);
      expect(lacking()).toEqual([]);
    };
    region.powerOff(leader);
    await stayReady(5 * ground.leaseUs);
    ground.unseat();
    await stayReady(2 * ground.leaseUs);
    region.kill(others[0]!);
    region.start(others[0]!);
    await ground.pass(ground.leaseUs / 2);
    await ground.reach(() => lacking().length === 0, 'the restarted node does not become ready');
    region.start(leader);
  });
});
