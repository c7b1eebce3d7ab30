/**
 * Brings back a member that the protocol alone would leave outside the leader's ballot. Either the
 * member has joined but its acknowledgement was lost, or it promised a higher ballot whose election
 * failed, so it can never follow the current leader.
 *
 * Invariant: Such a member rejoins its group. Otherwise the group would run with one copy fewer
 * until the next election, which may never happen.
 */
import { compareBallots, sameBallot } from '../../protocol/replication/ballot.ts';
import type { Ballot } from '../../protocol/replication/ballot.ts';
import type { State as MemberState } from '../../protocol/membership/state.ts';
import type {
  Join,
  Prepare,
  PromiseMessage,
  Renew,
  State,
} from '../../protocol/replication/state.ts';
import { received } from './actions.ts';
import type { Act } from './actions.ts';

/**
 * Rebuilds the join that this member already accepted. The spec allows any message to be
 * redelivered.
 */
function joinAgain({ group, logBallot, commit }: State, asked: Prepare): Join | undefined {
  const { ballot } = asked;
  if (!sameBallot(ballot, logBallot)) return undefined;
  return { type: 'join', ballot, to: group.id, start: commit, entries: [] };
}

/**
 * Builds a message that tells the leader about a higher ballot promised to another replica. It
 * omits the log, so it must never reach the owner of that ballot, which would count it as a vote.
 */
function greaterPromise(state: State, { ballot }: Prepare | Renew): PromiseMessage | undefined {
  const { promised, group, logBallot, commit } = state;
  if (compareBallots(ballot, promised) >= 0 || ballot.replica === promised.replica)
    return undefined;
  const about = { from: group.id, logBallot, start: commit };
  return { type: 'promise', ballot: promised, ...about, entries: [], grants: [] };
}

/**
 * A deposed leader steps down well within this many leases, so one that still renews has a quorum.
 */
const outrankedLeases = 5;

/**
 * Tracks the lease renewals that a member refuses because it has promised a higher ballot. A leader
 * never asks a joined member to join again, so if the election's messages were lost, these refusals
 * are the only sign of the problem.
 */
export class RefusedRenewals {
  #first: { readonly ballot: Ballot; readonly atMs: number } | undefined;

  /** Returns the promise to report to the leader, once that leader has outlasted the election. */
  note(state: State, renewal: Renew, nowMs: number): PromiseMessage | undefined {
    const greater = greaterPromise(state, renewal);
    if (greater === undefined) return undefined;
    const { ballot } = renewal;
    if (this.#first === undefined || !sameBallot(this.#first.ballot, ballot))
      this.#first = { ballot, atMs: nowMs };
    return nowMs - this.#first.atMs > outrankedLeases * state.group.leaseMs ? greater : undefined;
  }
}

/**
 * Whether a member reported a higher ballot. The leader then steps down, so that the next leader
 * picks a ballot that every member can follow.
 */
export function isOutranked({ ballot }: State, told: PromiseMessage): boolean {
  return ballot.replica !== told.ballot.replica && compareBallots(told.ballot, ballot) > 0;
}

interface Asked {
  readonly state: () => MemberState;
  readonly act: Act;
}

/**
 * Handles a prepare that may be a retry, by accepting the leader's join again. If this member has
 * promised a higher ballot, returns the promise to report to the leader.
 */
export function askedAgain(
  { state, act }: Asked,
  message: Prepare,
  nowMs: number,
): PromiseMessage | undefined {
  const join = joinAgain(state(), message);
  if (join !== undefined) act('Join', received.join[1], { message: join, nowMs });
  return greaterPromise(state(), message);
}
