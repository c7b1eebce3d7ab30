/**
 * Runs steps of the production code on a simulated group (a `World`) for
 * specs/membership/Membership.tla, and puts the messages that they send on the network. Depending
 * on the model, writes become durable immediately or later.
 */
import { withinEpoch } from '../../../../src/protocol/membership/operators.ts';
import { init as initReplica } from '../../../../src/protocol/membership/state.ts';
import type { Message, Output, State, Step } from '../../../../src/protocol/membership/state.ts';
import { persisted } from '../../../../src/protocol/replication/append.ts';
import { otherMembers } from '../../../../src/protocol/replication/operators.ts';
import type { Command } from '../../../../src/protocol/replication/commandLog.ts';
import { isUseful } from './network.ts';
import { keyOf } from './view.ts';
import type { Model, World } from './world.ts';
import { lookUp, ballotOf, mapByName, storageOf } from './world.ts';

/** Runs a step of replica `r`. Returns undefined if the code disables it. */
export function perform(
  world: World,
  r: string,
  runStep: (state: State, nowMs: number) => Step | undefined,
): World | undefined {
  if (world.alive[r] !== true) return undefined;
  const before = lookUp(world.replicas, r);
  const step = runStep(before, world.now);
  if (step === undefined) return undefined;
  const { state, outputs } = world.model.atomicFsync ? fsync(step, unsyncedCount(step)) : step;
  const { atomicFsync } = world.model;
  const sent = outputs.flatMap((output) => messagesOf(output, atomicFsync ? before : undefined));
  const replicas = { ...world.replicas, [r]: { ...state, waiting: [] } };
  return pruneMessages(withSent({ ...world, replicas }, sent));
}

const unsyncedCount = ({ state }: Step): number => state.unsynced.length;

/** Makes the oldest `writes` writes durable. */
export function fsync(step: Step, writes: number): Step {
  if (writes === 0) return step;
  const after = withinEpoch(step.state, persisted(step.state, { writes }));
  if (after === undefined) throw new Error('an fsync was refused');
  return { state: after.state, outputs: [...step.outputs, ...after.outputs] };
}

/**
 * Returns the message that an output sends, and checks its recipients: a broadcast must go to the
 * other members of the sender's epoch. `before` is undefined to skip the check, because the sender
 * may enter the next epoch while a message waits for an fsync.
 */
function messagesOf(output: Output, before: State | undefined): readonly Message[] {
  if (output.kind !== 'send') return [];
  const { message, to } = output;
  if (before === undefined) return [message];
  const receivers = receiversOf(message, before);
  if (to.join() !== receivers.join()) throw new Error(`${message.type} is sent to ${to.join()}`);
  return [message];
}

function receiversOf(message: Message, before: State): readonly string[] {
  if (message.type === 'join') return [message.to];
  if ('from' in message) return [message.ballot.replica];
  return otherMembers(before);
}

function withSent(world: World, sent: readonly Message[]): World {
  if (sent.length === 0) return world;
  const keys = new Set(world.msgs.map((message) => keyOf(world, message)));
  const newMessages = sent.filter((message) => !keys.has(keyOf(world, message)));
  return { ...world, msgs: [...world.msgs, ...newMessages] };
}

/** Drops the messages that can no longer change any replica's state. */
export function pruneMessages(world: World): World {
  return { ...world, msgs: world.msgs.filter((message) => isUseful(world, message)) };
}

/**
 * Appends to `lin`, the list of all committed commands, the slots that leader `r` is the first to
 * commit.
 */
export function recordCommits(
  before: World,
  after: World | undefined,
  r: string,
): World | undefined {
  if (after === undefined) return undefined;
  const { log, commit } = lookUp(after.replicas, r);
  const recordedCount = before.lin.length;
  if (commit <= recordedCount) return after;
  const from = Math.min(recordedCount, lookUp(before.replicas, r).commit);
  const committed: readonly Command[] = log.slice(from + 1, commit);
  return { ...after, lin: [...before.lin.slice(0, from), ...committed] };
}

/**
 * Returns the initial state, in which the first epoch's leader is already elected and holds a lease
 * from every member.
 */
export function init(model: Model): World {
  const { first, leader, lease } = model;
  const firstBallot = ballotOf(model, Math.min(...model.owners.keys()));
  const replica = (id: string): State => {
    const identity = { id, leaseMs: lease, driftMs: 0 };
    if (!first.includes(id)) return initReplica(identity);
    const storage = storageOf(model, first);
    const member = initReplica(identity, { epoch: firstBallot.epoch, members: first, storage });
    const grants = lease > 0 ? [{ ballot: firstBallot, untilMs: lease }] : [];
    const follower = { ...member, promised: firstBallot, logBallot: firstBallot, grants };
    if (id !== leader) return follower;
    return {
      ...follower,
      phase: 'leader',
      ballot: firstBallot,
      held: mapByName(first, () => lease),
    };
  };
  return {
    model,
    msgs: [],
    made: [],
    lin: [],
    alive: mapByName(model.replicas, () => true),
    crashes: 0,
    now: 0,
    replicas: mapByName(model.replicas, replica),
    stored: mapByName(model.replicas, () => 0),
  };
}
