/** A replica that starts behaves as if it had just granted a lease to anybody: see protocol/replication/recovery.ts. */
import { noBallot, sameBallot } from '../../protocol/replication/ballot.ts';
import type { Grant } from '../../protocol/replication/state.ts';

/** Until when that lease holds; 0: there is none. */
export function grantedToAnybodyMs({ grants }: { readonly grants: readonly Grant[] }): number {
  return grants.find(({ ballot }) => sameBallot(ballot, noBallot))?.untilMs ?? 0;
}
