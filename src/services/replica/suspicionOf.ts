/** The failure detector of one replica over the members of its epoch: what it asks, and how it stands. */
import type { State } from '../../protocol/membership/state.ts';
import type { Ballot } from '../../protocol/replication/ballot.ts';
import type { Candidate } from './elections.ts';
import type { ReplicaOptions } from './replicaOptions.ts';
import { grantedToAnybodyMs } from './startLease.ts';
import { Suspicion } from './suspicion.ts';

const bornMs = 100;

/**
 * A leader that is back before it was missed has granted a lease to anybody, and whoever is elected
 * with its vote waits that out. An election that fails for lack of it costs nothing while that lasts.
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
    // Its members begin together, and the first of them leads at once, if it is there.
    times: isNew === true ? { ...times, beginMs: bornMs } : times,
    nowMs: nowMs(),
    ask: (question) => send(peers, question),
    elect: () => elections.stand(number, candidate),
    isBurden: burdenOf(o, state, peers),
  });
}

/** With which ballot it stands; undefined: not now. */
export function nextBallot(
  { promised, group, epoch }: State,
  standing: ReplicaOptions['standing'] = (next) => next,
): Ballot | undefined {
  return standing({ epoch, round: promised.round + 1, replica: group.id });
}
