/**
 * Connects a replica's failure detector to the members of its epoch and to the node's election
 * scheduler.
 */
import type { State } from '../../protocol/membership/state.ts';
import type { Ballot } from '../../protocol/replication/ballot.ts';
import type { Candidate } from './electionScheduler.ts';
import type { ReplicaOptions } from './replicaOptions.ts';
import { startupLeaseEndMs } from './startupLease.ts';
import { LeaderFailureDetector } from './leaderFailureDetector.ts';

const newGroupStaggerMs = 100;

/**
 * Creates a check for whether this replica's vote would delay the next leader. A leader that
 * restarts before it is suspected assumes that it granted a lease just before the restart, and any
 * leader elected with its vote must wait for that lease to expire. Until then, withholding the vote
 * costs nothing, even if an election fails as a result.
 */
function createVoteDelayCheck(
  { times, reaches: isReachable, nodeOf }: ReplicaOptions,
  state: State,
  peers: readonly string[],
): (nowMs: number) => boolean {
  const untilMs = state.logBallot.replica === state.group.id ? startupLeaseEndMs(state) : 0;
  return (nowMs) =>
    nowMs + times.retryMs < untilMs && peers.every((peer) => isReachable?.(nodeOf(peer)) === true);
}

export function createFailureDetector(
  options: ReplicaOptions,
  state: State,
  candidate: Candidate,
): LeaderFailureDetector {
  const { times, nowMs, send, number, elections, isNew } = options;
  const { id, members, storage } = state.group;
  const peers = members.filter((member) => member !== id);
  return new LeaderFailureDetector({
    self: id,
    members,
    candidates: storage,
    // The members of a new group start together, and the first one leads at once if it is up.
    times: isNew === true ? { ...times, startupStaggerMs: newGroupStaggerMs } : times,
    nowMs: nowMs(),
    sendQuestion: (question) => send(peers, question),
    elect: () => elections.schedule(number, candidate),
    voteDelaysLeader: createVoteDelayCheck(options, state, peers),
  });
}

/** The ballot with which to campaign, or undefined if the replica must not campaign now. */
export function nextBallot(
  { promised, group, epoch }: State,
  chooseBallot: ReplicaOptions['chooseBallot'] = (next) => next,
): Ballot | undefined {
  return chooseBallot({ epoch, round: promised.round + 1, replica: group.id });
}
