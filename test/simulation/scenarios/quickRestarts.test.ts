/** A leader that is back before it was missed: the lease that it grants to anybody holds nobody up. */
import { expect, it } from 'vitest';
import { badDays } from '../badDay.ts';

const leaseMs = 2_000;
const downMs = [900, 800];

it('pauses writes for no longer than one that stays away', { timeout: 180_000 }, async () => {
  const times = await badDays(
    downMs.length,
    (day, round) => {
      day.ground.befall('kill', day.region.leader, downMs[round]! * 1_000);
      return day.pauseMs();
    },
    { leaseMs },
  );
  expect(Math.max(...times)).toBeLessThan(leaseMs + 400);
});
