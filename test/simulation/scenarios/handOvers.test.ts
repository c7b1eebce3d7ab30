/** Elections after a leader steps down but keeps running. */
import { expect, it } from 'vitest';
import { badDays } from '../badDay.ts';
import { storageNodes } from '../simulatedRegion.ts';

const leaseMs = 2_000;

it('elects the second follower if the first one does not campaign', async () => {
  const times = await badDays(
    2,
    async (day) => {
      const { region, ground } = day;
      const { leader } = region;
      const replicaOn = (node: string) => region.machine(node).node!.replicas.get(1)!;
      const nodes = replicaOn(leader).lasting.group.storage.map((member) => member.split('-')[0]!);
      const [first, second] = nodes.filter((node) => node !== leader) as [string, string];
      // Wait for several lease rounds, after which the leases of all groups are renewed in one
      // batch.
      await ground.pass(2 * leaseMs * 1_000);
      const end = ground.befall('stop', first, leaseMs * 1_000);
      const fromMs = day.nowMs;
      replicaOn(leader).relinquish();
      await ground.reach(() => replicaOn(second).serving, 'the second follower does not serve');
      end();
      return day.nowMs - fromMs;
    },
    { leaseMs },
  );
  expect(Math.max(...times)).toBeLessThan(500);
});

it('holds a new election for a member whose campaign went unnoticed, so that the member follows again', async () => {
  await badDays(
    2,
    async ({ region, ground }) => {
      const { leader, network } = region;
      const replicaOn = (node: string) => region.machine(node).replica(1)!;
      const candidate = storageNodes.find((node) => node !== leader)!;
      await ground.pass(leaseMs * 1_000);
      const heal = ground.befall('mute', candidate, 100_000);
      replicaOn(candidate).campaign();
      await ground.pass(100_000);
      network.reset(candidate);
      heal();
      await ground.pass(leaseMs * 1_000);
      expect(replicaOn(leader).serving).toBe(true);
      expect(replicaOn(candidate).lasting.phase).toBe('candidate');

      await ground.pass(8 * leaseMs * 1_000);
      const { ballot } = replicaOn(region.leader).lasting;
      expect(storageNodes.map((node) => replicaOn(node).lasting.logBallot)).toEqual(
        storageNodes.map(() => ballot),
      );
      expect(replicaOn(candidate).lasting.promised).toEqual(ballot);
    },
    { leaseMs },
  );
});
