/**
 * What a member does that a leader asks to join its ballot, where the protocol says nothing more: it
 * has joined, and the answer was lost; or it has promised a greater ballot, whose candidate came to
 * nothing, and can never follow this leader. What must hold: it comes back to its group, or the group
 * would go on with one copy less until another election, which may never be.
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

/** In the spec what was sent may come again at any time: here the join that it took once does. */
function joinAgain({ group, logBallot, commit }: State, asked: Prepare): Join | undefined {
  const { ballot } = asked;
  if (!sameBallot(ballot, logBallot)) return undefined;
  return { type: 'join', ballot, to: group.id, start: commit, entries: [] };
}

/**
 * The promise that it gave to another replica, told to this one, for which it counts nothing: its log
 * is left out, and so it must never come to the replica whose ballot it is.
 */
function greaterPromise(state: State, { ballot }: Prepare | Renew): PromiseMessage | undefined {
  const { promised, group, logBallot, commit } = state;
  if (compareBallots(ballot, promised) >= 0 || ballot.replica === promised.replica)
    return undefined;
  const about = { from: group.id, logBallot, start: commit };
  return { type: 'promise', ballot: promised, ...about, entries: [], grants: [] };
}

/** A deposed leader gives up well within this many leases, so one that still renews has a quorum. */
const outrankedLeases = 5;

/**
 * A leader never asks a member that has joined to join again. If that member promises a greater ballot
 * and the election's messages are lost, only the member notices: by the renewals that it has to refuse.
 */
export class RefusedRenewals {
  #first: { readonly ballot: Ballot; readonly atMs: number } | undefined;

  /** Returns what the leader is to be told, once it has outlasted the election. */
  note(state: State, renewal: Renew, nowMs: number): PromiseMessage | undefined {
    const greater = greaterPromise(state, renewal);
    if (greater === undefined) return undefined;
    const { ballot } = renewal;
    if (this.#first === undefined || !sameBallot(this.#first.ballot, ballot))
      this.#first = { ballot, atMs: nowMs };
    return nowMs - this.#first.atMs > outrankedLeases * state.group.leaseMs ? greater : undefined;
  }
}

/** A leader is told so: the next one takes a greater ballot, and all can follow it. */
export function isOutranked({ ballot }: State, told: PromiseMessage): boolean {
  return ballot.replica !== told.ballot.replica && compareBallots(told.ballot, ballot) > 0;
}

interface Asked {
  readonly state: () => MemberState;
  readonly act: Act;
}

/** Takes the join again that it asks for; gives what the leader is to be told. */
export function askedAgain(
  { state, act }: Asked,
  message: Prepare,
  nowMs: number,
): PromiseMessage | undefined {
  const join = joinAgain(state(), message);
  if (join !== undefined) act('Join', received.join[1], { message: join, nowMs });
  return greaterPromise(state(), message);
}
