/**
 * How long the replicas of a node wait before they ask for a leader, and stand for one.
 *
 * To avoid election livelock, a node runs at most 64 elections at once, and starting replicas wait
 * 600 ms per rank.
 */
import type { SuspicionTimes } from '../../replica/suspicion.ts';

/** Of the lease: what is left of it after an election has to be waited out anyway. */
export const suspectShare = 0.6;

export function electionTimes(leaseMs: number, holdBackMs?: () => number): SuspicionTimes {
  return {
    suspectMs: Math.ceil(leaseMs * suspectShare),
    staggerMs: 25,
    retryMs: 300,
    // Processes of a region that begin together are all there by then.
    beginMs: 600,
    ...(holdBackMs !== undefined && { holdBackMs }),
  };
}
