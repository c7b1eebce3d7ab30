/**
 * Leases between nodes with different lease settings, as during a rolling restart that changes
 * `leaseMs`. Each node grants leases for its own configured duration, and announces that duration
 * to the others.
 *
 * Invariant: A leader never relies on a grant for longer than the grantor honours it, allowing for
 * the clock drift in the leader's config.
 */
import type { Terms } from './terms.ts';

type Times = Pick<Terms, 'leaseMs' | 'driftMs'>;

/**
 * How long a leader may rely on another node's grant, measured from when it requested the grant.
 */
export function countedMs(own: Times, grantor: Times): number {
  return Math.min(own.leaseMs, grantor.leaseMs + grantor.driftMs - own.driftMs);
}
