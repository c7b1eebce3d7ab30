/**
 * A leader restarts before its failure is detected. After a restart a node must assume that it has
 * granted a lease, but that must not delay the election.
 */
import { expect, it } from 'vitest';
import { repeatFault } from '../../simulation/faultTrial.ts';

const leaseMs = 2_000;
const downtimesMs = [900, 800];

it(
  'a leader that restarts quickly pauses writes for no longer than a leader that stays down',
  { timeout: 180_000 },
  async () => {
    const outagesMs = await repeatFault(
      downtimesMs.length,
      (trial, round) => {
        trial.context.injectFault('kill', trial.region.leader, downtimesMs[round]! * 1_000);
        return trial.measureWriteOutageMs();
      },
      { leaseMs },
    );
    expect(Math.max(...outagesMs)).toBeLessThan(leaseMs + 400);
  },
);
