/**
 * A node renews the leases of its idle groups in batches, called rounds, and skips the per-group
 * work while each round repeats the previous one. These tests check when a replica invalidates that
 * shortcut by raising `version`, so that the next rounds are processed group by group. `join`
 * registers a replica in a round, with the renewal that it received, if any.
 */
import { expect, it } from 'vitest';
import {
  LeaseRound,
  LeaseRounds,
  DeferredLeases,
} from '../../../../src/services/replica/deferredLeases.ts';

it('a replica invalidates the rounds when a former leader’s renewal arrives late', () => {
  const rounds = new LeaseRounds();
  const leases = new DeferredLeases({ rounds, act: () => true, onHeartbeat: () => undefined });
  const renewal = (replica: string, round: number) => {
    return { type: 'renew', ballot: { epoch: 1, round, replica }, sentAtMs: 0 } as const;
  };
  const [currentLeaderRound, formerLeaderRound] = [new LeaseRound(), new LeaseRound()];
  leases.join(currentLeaderRound, renewal('c', 5));
  leases.join(currentLeaderRound, renewal('c', 5));
  const { version: versionBefore } = rounds;

  leases.join(formerLeaderRound, renewal('b', 4));

  expect(rounds.version).toBeGreaterThan(versionBefore);
});

it('a replica does not invalidate the rounds when it renews its own lease in successive rounds', () => {
  const rounds = new LeaseRounds();
  const leases = new DeferredLeases({ rounds, act: () => true, onHeartbeat: () => undefined });
  leases.join(new LeaseRound());
  const { version: versionBefore } = rounds;

  leases.join(new LeaseRound());

  expect(rounds.version).toBe(versionBefore);
});
