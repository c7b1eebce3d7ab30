/**
 * A leader restarts before its failure is detected. After a restart a node must assume that it has
 * granted a lease, but that must not delay the election.
 */
import { expect, it } from 'vitest';
import { badDays } from '../badDay.ts';

const leaseMs = 2_000;
const downMs = [900, 800];

it('pauses writes for no longer than a leader that stays down', { timeout: 180_000 }, async () => {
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
