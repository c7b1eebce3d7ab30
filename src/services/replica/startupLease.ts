/**
 * A replica that starts has forgotten its grants, so it behaves as if it had just granted a lease
 * to an unknown leader: see src/protocol/replication/recovery.ts.
 */
import { noBallot, sameBallot } from '../../protocol/replication/ballot.ts';
import type { Grant } from '../../protocol/replication/state.ts';

/** When that startup lease expires, or 0 if there is none. */
export function startupLeaseEndMs({ grants }: { readonly grants: readonly Grant[] }): number {
  return grants.find(({ ballot }) => sameBallot(ballot, noBallot))?.untilMs ?? 0;
}
