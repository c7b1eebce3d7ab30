/**
 * The network of specs/membership/Membership.tla: a set of messages, each of which may be received
 * at any time, any number of times, or never. A message is dropped once it can no longer change any
 * receiver's state (`Useful` in the spec).
 */
import type { EpochMessage, Message, State } from '../../../../src/protocol/membership/state.ts';
import { participatesIn } from '../../../../src/protocol/membership/operators.ts';
import type { Ballot } from '../../../../src/protocol/replication/ballot.ts';
import { compareBallots, sameBallot } from '../../../../src/protocol/replication/ballot.ts';
import type { Message as BallotMessage } from '../../../../src/protocol/replication/state.ts';
import type { World } from './world.ts';
import { lookUp, timeRemaining } from './world.ts';

/** Returns the time remaining on the lease that a renewal or grant refers to. */
export function remainingLease(world: World, { sentAtMs }: { readonly sentAtMs: number }): number {
  return timeRemaining(sentAtMs + world.model.lease, world.now);
}

/** Returns the replicas that a ballot's owner, its candidate or leader, can send to. */
function reachableFrom({ model }: World, ballot: Ballot): readonly string[] {
  const from = ballot.replica;
  return model.replicas.filter((q) => q !== from && !model.brokenLinks.has(`${from}>${q}`));
}

function canReachOwner({ model }: World, from: string, ballot: Ballot): boolean {
  return !model.brokenLinks.has(`${from}>${ballot.replica}`);
}

/**
 * Returns the messages of a type that can reach replica `r`. The code decides whether to accept
 * them.
 */
export function deliverable<T extends Message['type']>(
  world: World,
  r: string,
  type: T,
): readonly (Message & { type: T })[] {
  return world.msgs.filter(
    (message): message is Message & { type: T } =>
      message.type === type && mayReach(world, message, r),
  );
}

function mayReach(world: World, message: Message, r: string): boolean {
  switch (message.type) {
    case 'epoch':
    case 'join':
      return true;
    case 'promise':
    case 'accepted':
    case 'grant':
      return message.ballot.replica === r;
    default:
      return reachableFrom(world, message.ballot).includes(r);
  }
}

/**
 * Returns the replicas that take part in a ballot, or will once they enter its epoch (`Participants` in
 * the spec).
 */
function participants(world: World, ballot: Ballot): readonly State[] {
  const owner = lookUp(world.replicas, ballot.replica);
  return reachableFrom(world, ballot)
    .map((q) => lookUp(world.replicas, q))
    .filter(
      (q) =>
        participatesIn(q, ballot) ||
        (q.epoch < ballot.epoch &&
          owner.epoch === ballot.epoch &&
          owner.group.members.includes(q.group.id)),
    );
}

const isAtMost = (a: Ballot, b: Ballot): boolean => compareBallots(a, b) <= 0;
const isBelow = (a: Ballot, b: Ballot): boolean => compareBallots(a, b) < 0;

/** Whether delivering a message could still change the state of any receiver. */
export function isUseful(world: World, message: Message): boolean {
  if (message.type === 'epoch') return isUsefulAnnouncement(world, message);
  const { ballot } = message;
  const owner = lookUp(world.replicas, ballot.replica);
  const isBallotActive = owner.phase !== 'follower' && sameBallot(owner.ballot, ballot);
  const isLeading = isBallotActive && owner.phase === 'leader';
  const ackedLength = (from: string): number => owner.acked[from] ?? 0;
  switch (message.type) {
    case 'prepare':
      return isBallotActive && participants(world, ballot).some((q) => mayJoin(q, ballot));
    case 'promise':
      return (
        isBallotActive &&
        canReachOwner(world, message.from, ballot) &&
        ackedLength(message.from) === 0
      );
    case 'accepted':
      return (
        isLeading &&
        canReachOwner(world, message.from, ballot) &&
        ackedLength(message.from) < message.length
      );
    case 'grant':
      return (
        isLeading &&
        canReachOwner(world, message.from, ballot) &&
        remainingLease(world, message) > timeRemaining(owner.held[message.from] ?? 0, world.now)
      );
    default:
      return participants(world, ballot).some((q) => isUsefulTo(world, message, q));
  }
}

function isUsefulAnnouncement(world: World, message: EpochMessage): boolean {
  return message.members.some((q) => lookUp(world.replicas, q).epoch < message.epoch);
}

/** Whether a replica may still adopt the log of this ballot's leader. */
function mayJoin(receiver: State, ballot: Ballot): boolean {
  return isAtMost(receiver.promised, ballot) && isBelow(receiver.logBallot, ballot);
}

function isUsefulTo(world: World, message: BallotMessage, receiver: State): boolean {
  const { ballot } = message;
  switch (message.type) {
    case 'join':
      return message.to === receiver.group.id && mayJoin(receiver, ballot);
    case 'accept':
      return (
        isAtMost(receiver.promised, ballot) &&
        (isBelow(receiver.logBallot, ballot) || receiver.log.length < message.slot)
      );
    case 'commit':
      return (
        receiver.commit < message.slot &&
        isAtMost(receiver.logBallot, ballot) &&
        (isAtMost(receiver.promised, ballot) || sameBallot(receiver.logBallot, ballot))
      );
    case 'renew':
      return remainingLease(world, message) > 0 && isAtMost(receiver.promised, ballot);
    default:
      throw new TypeError(`${message.type} has one receiver`);
  }
}
