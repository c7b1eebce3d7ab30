/**
 * The network of specs/replication/Replication.tla: a set of messages, each of which may be
 * received at any time, any number of times, or never. A message is dropped once it can no longer
 * change any receiver's state (`Useful` in the spec).
 */
import { defineNetwork } from '../../../../conformance/project/binding/network.ts';
import type { Ballot, ReplicaId } from '../../../../src/protocol/replication/ballot.ts';
import { compareBallots, sameBallot } from '../../../../src/protocol/replication/ballot.ts';
import { durable } from '../../../../src/protocol/replication/operators.ts';
import type { Message, SendOutput, State } from '../../../../src/protocol/replication/state.ts';
import { sameMessage } from './messages.ts';
import type { World } from './world.ts';
import { nowOf, replicaOf } from './world.ts';

export const network = defineNetwork<World, State, Message>({
  nodes: 'replicas',
  messages: 'msgs',
  equal: sameMessage,
  keeps: isUseful,
  memoizeSteps: true,
});

/**
 * Returns the time remaining on a renewal or grant, by the clock of the leader that requested it.
 */
export function remainingLease(
  world: Pick<World, 'model' | 'now'>,
  message: Message & { type: 'renew' | 'grant' },
): number {
  const elapsed = nowOf(world, message.ballot.replica) - message.sentAtMs;
  return Math.max(0, world.model.lease - elapsed);
}

/** Returns the replicas that the leader of a ballot can reach. */
export function reachableFrom(world: World, ballot: Ballot): readonly ReplicaId[] {
  return world.model.reachable[ballot.replica] ?? [];
}

function isReachable(world: World, ballot: Ballot, q: ReplicaId): boolean {
  return reachableFrom(world, ballot).includes(q);
}

function canSend(world: World, from: ReplicaId, to: ReplicaId): boolean {
  return world.model.reachable[from]?.includes(to) === true;
}

/** Whether a message can reach replica `r`. */
export function mayReach(world: World, message: Message, r: ReplicaId): boolean {
  switch (message.type) {
    case 'promise':
    case 'accepted':
    case 'grant':
      return canSend(world, message.from, r);
    case 'join':
      return isReachable(world, message.ballot, message.to);
    default:
      return isReachable(world, message.ballot, r);
  }
}

function isLeading(world: World, ballot: Ballot): boolean {
  const owner = replicaOf(world, ballot.replica);
  return owner.phase === 'leader' && sameBallot(owner.ballot, ballot);
}

function isBallotActive(world: World, ballot: Ballot): boolean {
  const owner = replicaOf(world, ballot.replica);
  return owner.phase !== 'follower' && sameBallot(owner.ballot, ballot);
}

/** Returns the log length that `from` has acknowledged to the ballot's leader. */
function ackedBy(world: World, ballot: Ballot, from: ReplicaId): number {
  return replicaOf(world, ballot.replica).acked[from] ?? 0;
}

/** Whether delivering a message could still change the state of any receiver. */
function isUseful(world: World, message: Message): boolean {
  const { ballot } = message;
  switch (message.type) {
    case 'prepare':
      return (
        isBallotActive(world, ballot) &&
        reachableFrom(world, ballot).some((q) => mayJoin(world, q, ballot))
      );
    case 'promise':
      return (
        isBallotActive(world, ballot) &&
        canSend(world, message.from, ballot.replica) &&
        ackedBy(world, ballot, message.from) === 0
      );
    case 'join':
      return isReachable(world, ballot, message.to) && mayJoin(world, message.to, ballot);
    case 'accepted':
      return (
        isLeading(world, ballot) &&
        canSend(world, message.from, ballot.replica) &&
        ackedBy(world, ballot, message.from) < message.length
      );
    case 'grant':
      return (
        isLeading(world, ballot) &&
        canSend(world, message.from, ballot.replica) &&
        isUsefulGrant(world, message)
      );
    case 'renew':
      return (
        remainingLease(world, message) > 0 &&
        reachableFrom(world, ballot).some((q) => isAtMost(durableOf(world, q).promised, ballot))
      );
    default:
      return reachableFrom(world, ballot).some((q) => isUsefulTo(world, message, q));
  }
}

function durableOf(world: World, q: ReplicaId) {
  return durable(replicaOf(world, q));
}

function isAtMost(a: Ballot, b: Ballot): boolean {
  return compareBallots(a, b) <= 0;
}

/** Whether replica `q` may still adopt the log of this ballot's leader, now or after a crash. */
function mayJoin(world: World, q: ReplicaId, ballot: Ballot): boolean {
  const durableState = durableOf(world, q);
  return (
    isAtMost(durableState.promised, ballot) && compareBallots(durableState.logBallot, ballot) < 0
  );
}

function isUsefulGrant(world: World, message: Message & { type: 'grant' }): boolean {
  const owner = message.ballot.replica;
  const currentLeaseLeft = (replicaOf(world, owner).held[message.from] ?? 0) - nowOf(world, owner);
  return remainingLease(world, message) > Math.max(0, currentLeaseLeft);
}

function isUsefulTo(
  world: World,
  message: Message & { type: 'accept' | 'commit' | 'relinquish' },
  q: ReplicaId,
): boolean {
  const { ballot } = message;
  const state = replicaOf(world, q);
  const durableState = durable(state);
  switch (message.type) {
    case 'accept':
      return (
        isAtMost(durableState.promised, ballot) &&
        (compareBallots(durableState.logBallot, ballot) < 0 ||
          durableState.log.length < message.slot)
      );
    case 'commit':
      return (
        state.commit < message.slot &&
        isAtMost(durableState.logBallot, ballot) &&
        (isAtMost(durableState.promised, ballot) || sameBallot(state.logBallot, ballot))
      );
    case 'relinquish':
      return state.group.storage.includes(q) && compareBallots(state.relinquished, ballot) < 0;
  }
}

/** Throws unless a message is addressed to the recipients that the protocol prescribes. */
export function checkRecipients(world: World, sender: ReplicaId, output: SendOutput): void {
  const { message, to } = output;
  const singleRecipient =
    message.type === 'join'
      ? [message.to]
      : 'from' in message
        ? [message.ballot.replica]
        : undefined;
  const isCorrect =
    singleRecipient === undefined
      ? to.length > 0 && to.every((q) => q !== sender && world.model.replicas.includes(q))
      : to.length === 1 && to[0] === singleRecipient[0];
  if (!isCorrect) throw new Error(`${message.type} of ${sender} is addressed to ${to.join(', ')}`);
}
