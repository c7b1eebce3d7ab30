/**
 * Tests when a replica invalidates the repeating lease rounds, so that the next ones are processed
 * individually.
 */
import { expect, it } from 'vitest';
import {
  LeaseRound,
  LeaseRounds,
  DeferredLeases,
} from '../../../src/services/replica/deferredLeases.ts';

it('invalidates the rounds when a former leader’s renewal arrives late', () => {
  const rounds = new LeaseRounds();
  const leases = new DeferredLeases({ rounds, act: () => true, onHeartbeat: () => undefined });
  const renewal = (replica: string, round: number) => {
    return { type: 'renew', ballot: { epoch: 1, round, replica }, sentAtMs: 0 } as const;
  };
  const [newest, former] = [new LeaseRound(), new LeaseRound()];
  leases.join(newest, renewal('c', 5));
  leases.join(newest, renewal('c', 5));
  const { version: changes } = rounds;

  leases.join(former, renewal('b', 4));

  expect(rounds.version).toBeGreaterThan(changes);
});

it('does not invalidate the rounds when it renews its own lease in successive rounds', () => {
  const rounds = new LeaseRounds();
  const leases = new DeferredLeases({ rounds, act: () => true, onHeartbeat: () => undefined });
  leases.join(new LeaseRound());
  const { version: changes } = rounds;

  leases.join(new LeaseRound());

  expect(rounds.version).toBe(changes);
});
