/**
 * How long a node's replicas wait before they suspect their leader and campaign.
 *
 * To avoid election livelock, a node runs at most 64 elections at once, and starting replicas wait
 * 600 ms per rank.
 */
import type { FailureDetectorTimes } from '../../replica/leaderFailureDetector.ts';

/**
 * The fraction of a lease after which a silent leader is suspected. A new leader must wait out the
 * rest of the lease anyway.
 */
export const suspectShare = 0.6;

export function electionTimes(leaseMs: number, holdBackMs?: () => number): FailureDetectorTimes {
  return {
    suspectMs: Math.ceil(leaseMs * suspectShare),
    staggerMs: 25,
    retryMs: 300,
    // Long enough for the processes of a region that start together to all be running.
    startupStaggerMs: 600,
    ...(holdBackMs !== undefined && { holdBackMs }),
  };
}
