/**
 * Tests when a replica invalidates the repeating lease rounds, so that the next ones are processed
 * individually.
 */
import { expect, it } from 'vitest';
import { LeaseRound, LeaseRounds, LeaseShares } from '../../../src/services/replica/leaseShares.ts';

it('invalidates the rounds when a former leader’s renewal arrives late', () => {
  const rounds = new LeaseRounds();
  const shares = new LeaseShares({ rounds, act: () => true, hear: () => undefined });
  const renewal = (replica: string, round: number) => {
    return { type: 'renew', ballot: { epoch: 1, round, replica }, sentAtMs: 0 } as const;
  };
  const [newest, former] = [new LeaseRound(), new LeaseRound()];
  shares.join(newest, renewal('c', 5));
  shares.join(newest, renewal('c', 5));
  const { changes } = rounds;

  shares.join(former, renewal('b', 4));

  expect(rounds.changes).toBeGreaterThan(changes);
});

it('does not invalidate the rounds when it renews its own lease in successive rounds', () => {
  const rounds = new LeaseRounds();
  const shares = new LeaseShares({ rounds, act: () => true, hear: () => undefined });
  shares.join(new LeaseRound());
  const { changes } = rounds;

  shares.join(new LeaseRound());

  expect(rounds.changes).toBe(changes);
});
