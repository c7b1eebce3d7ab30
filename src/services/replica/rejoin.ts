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
import { messageHandlers } from './actions.ts';
import type { RunAction } from './actions.ts';

/**
 * Rebuilds the join that this member already accepted. The spec allows any message to be
 * redelivered.
 */
function rebuildJoin({ group, logBallot, commit }: State, prepare: Prepare): Join | undefined {
  const { ballot } = prepare;
  if (!sameBallot(ballot, logBallot)) return undefined;
  return { type: 'join', ballot, to: group.id, start: commit, entries: [] };
}

/**
 * Builds a message that tells the leader about a higher ballot promised to another replica. It
 * omits the log, so it must never reach the owner of that ballot, which would count it as a vote.
 */
function higherPromise(state: State, { ballot }: Prepare | Renew): PromiseMessage | undefined {
  const { promised, group, logBallot, commit } = state;
  if (compareBallots(ballot, promised) >= 0 || ballot.replica === promised.replica)
    return undefined;
  const fields = { from: group.id, logBallot, start: commit };
  return { type: 'promise', ballot: promised, ...fields, entries: [], grants: [] };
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
  #firstRefusal: { readonly ballot: Ballot; readonly atMs: number } | undefined;

  /** Returns the promise to report to the leader, once that leader has outlasted the election. */
  record(state: State, renewal: Renew, nowMs: number): PromiseMessage | undefined {
    const higher = higherPromise(state, renewal);
    if (higher === undefined) return undefined;
    const { ballot } = renewal;
    if (this.#firstRefusal === undefined || !sameBallot(this.#firstRefusal.ballot, ballot))
      this.#firstRefusal = { ballot, atMs: nowMs };
    return nowMs - this.#firstRefusal.atMs > outrankedLeases * state.group.leaseMs
      ? higher
      : undefined;
  }
}

/**
 * Whether a member reported a higher ballot. The leader then steps down, so that the next leader
 * picks a ballot that every member can follow.
 */
export function isOutranked({ ballot }: State, promise: PromiseMessage): boolean {
  return ballot.replica !== promise.ballot.replica && compareBallots(promise.ballot, ballot) > 0;
}

interface RejoinContext {
  readonly state: () => MemberState;
  readonly act: RunAction;
}

/**
 * Handles a prepare that may be a retry, by accepting the leader's join again. If this member has
 * promised a higher ballot, returns the promise to report to the leader.
 */
export function handleRepeatedPrepare(
  { state, act }: RejoinContext,
  message: Prepare,
  nowMs: number,
): PromiseMessage | undefined {
  const join = rebuildJoin(state(), message);
  if (join !== undefined) act('Join', messageHandlers.join[1], { message: join, nowMs });
  return higherPromise(state(), message);
}
