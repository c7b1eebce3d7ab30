/** A leader that gives its group up, and stays. */
import { expect, it } from 'vitest';
import { badDays } from '../badDay.ts';

const leaseMs = 2_000;

it('is followed by the second of the others where the first one does not stand', async () => {
  const times = await badDays(
    2,
    async (day) => {
      const { region, ground } = day;
      const { leader } = region;
      const replicaOn = (node: string) => region.machine(node).node!.replicas.get(1)!;
      const nodes = replicaOn(leader).lasting.group.storage.map((member) => member.split('-')[0]!);
      const [first, second] = nodes.filter((node) => node !== leader) as [string, string];
      // By then its lease has come round after round, and is taken for all groups at once.
      await ground.pass(2 * leaseMs * 1_000);
      const end = ground.befall('stop', first, leaseMs * 1_000);
      const fromMs = day.nowMs;
      replicaOn(leader).relinquish();
      await ground.reach(() => replicaOn(second).serving, 'the second one does not serve');
      end();
      return day.nowMs - fromMs;
    },
    { leaseMs },
  );
  expect(Math.max(...times)).toBeLessThan(500);
});
