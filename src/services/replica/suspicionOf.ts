/**
 * Connects a replica's failure detector to the members of its epoch and to the node's election
 * scheduler.
 */
import type { State } from '../../protocol/membership/state.ts';
import type { Ballot } from '../../protocol/replication/ballot.ts';
import type { Candidate } from './elections.ts';
import type { ReplicaOptions } from './replicaOptions.ts';
import { grantedToAnybodyMs } from './startLease.ts';
import { Suspicion } from './suspicion.ts';

const bornMs = 100;

/**
 * A leader that restarts before it is suspected holds a startup lease, which any leader elected
 * with its vote must wait out. While that lease lasts, withholding the vote costs nothing, even if
 * an election fails as a result.
 */
function burdenOf(
  { times, reaches, nodeOf }: ReplicaOptions,
  state: State,
  peers: readonly string[],
): (nowMs: number) => boolean {
  const untilMs = state.logBallot.replica === state.group.id ? grantedToAnybodyMs(state) : 0;
  return (nowMs) =>
    nowMs + times.retryMs < untilMs && peers.every((peer) => reaches?.(nodeOf(peer)) === true);
}

export function suspicionOf(o: ReplicaOptions, state: State, candidate: Candidate): Suspicion {
  const { times, nowMs, send, number, elections, isNew } = o;
  const { id, members, storage } = state.group;
  const peers = members.filter((member) => member !== id);
  return new Suspicion({
    self: id,
    members,
    candidates: storage,
    // The members of a new group start together, and the first one leads at once if it is up.
    times: isNew === true ? { ...times, beginMs: bornMs } : times,
    nowMs: nowMs(),
    ask: (question) => send(peers, question),
    elect: () => elections.stand(number, candidate),
    isBurden: burdenOf(o, state, peers),
  });
}

/** The ballot with which to campaign, or undefined if the replica must not campaign now. */
export function nextBallot(
  { promised, group, epoch }: State,
  standing: ReplicaOptions['standing'] = (next) => next,
): Ballot | undefined {
  return standing({ epoch, round: promised.round + 1, replica: group.id });
}
