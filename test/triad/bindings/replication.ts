/**
 * Checks src/protocol/replication, Multi-Paxos with leases, against
 * specs/replication/Replication.tla. Each action of the spec calls the corresponding code on a
 * simulated group (a `World`), and returns undefined if it is disabled. The actions' parameters are
 * a replica `r`, a client call `c` and a ballot `b`.
 */
import { defineBinding } from '../../../conformance/project/binding/binding.ts';
import type { NetworkStep } from '../../../conformance/project/binding/network.ts';
import * as append from '../../../src/protocol/replication/append.ts';
import * as clientCalls from '../../../src/protocol/replication/calls.ts';
import * as election from '../../../src/protocol/replication/election.ts';
import * as lease from '../../../src/protocol/replication/lease.ts';
import type { Message, State, Step } from '../../../src/protocol/replication/state.ts';
import * as environment from './environment.ts';
import * as steps from './replication/actions.ts';
import { decode } from './replication/decode.ts';
import { historyEvent } from './replication/history.ts';
import { mayReach, network } from './replication/network.ts';
import { view } from './replication/view.ts';
import type { World, WorldChange } from './replication/world.ts';
import { ballotOf, callOf, modelOf, none, replicaOf, valueWrittenBy } from './replication/world.ts';
import type { TlaValue } from '../../../conformance/tla/value/value.ts';

type Args = Readonly<Record<string, TlaValue>>;

function replicaIn(args: Args): string {
  return args['r'] as string;
}

function callIn(args: Args): string {
  return args['c'] as string;
}

/**
 * Adapts a message handler to an action. Replay passes the message to deliver as the action's
 * choice.
 */
function onMessage<T extends Message['type']>(
  handler: (
    state: State,
    args: { message: Message & { type: T }; nowMs: number },
  ) => Step | undefined,
) {
  return (world: World, args: Args, message: unknown) =>
    steps.perform(world, replicaIn(args), (state, nowMs) =>
      handler(state, { message: message as Message & { type: T }, nowMs }),
    );
}

function deliverableOfType(type: Message['type']) {
  return network.deliverable(
    (world, args, message) => message.type === type && mayReach(world, message, replicaIn(args)),
  );
}

/**
 * Whether call `c` is of one of these kinds and can reach a replica, because it was just invoked or
 * a delayed copy is in flight (`late`).
 */
function isInFlight(world: World, c: string, kinds: readonly string[]): boolean {
  const { status, late } = callOf(world, c);
  return (status === 'invoked' || late) && kinds.includes(world.model.ops[c]?.kind ?? '');
}

/**
 * Whether a write reaches the protocol code. A duplicate of a request that is already waiting at
 * the replica does not, because src/services attaches it to the original.
 */
function canReceiveWrite(world: World, args: Args): boolean {
  const c = callIn(args);
  if (!isInFlight(world, c, ['put', 'cas', 'delete'])) return false;
  if (!world.model.retriedCalls.has(c)) return true;
  return !replicaOf(world, replicaIn(args)).waiting.some((waiting) => waiting.call === c);
}

/** The leader recognizes a retry of a write that is already in its log. */
function recognize(world: World, args: Args): WorldChange | undefined {
  const c = callIn(args);
  if (!canReceiveWrite(world, args)) return undefined;
  const change = steps.perform(world, replicaIn(args), (state) =>
    clientCalls.recognize(state, {
      call: c,
      deduplicationTable: steps.knownCallsOf(state, world.model),
    }),
  );
  return steps.markReceived(world, change, c);
}

function put(world: World, args: Args): WorldChange | undefined {
  const c = callIn(args);
  if (!canReceiveWrite(world, args)) return undefined;
  const op = world.model.ops[c]!;
  const { kind, key, expected } = op;
  const condition = { expected: expected === none ? null : expected };
  const change = steps.perform(world, replicaIn(args), (state) =>
    clientCalls.put(state, {
      call: c,
      key,
      value: valueWrittenBy(op, c),
      ...(kind === 'cas' && { condition }),
      applied: steps.storeReaderOf(state),
      deduplicationTable: steps.knownCallsOf(state, world.model),
      ...(world.model.retriedCalls.has(c) && { chosenAtCallStart: callOf(world, c).since }),
    }),
  );
  return steps.markReceived(world, change, c);
}

function strongRead(world: World, args: Args): WorldChange | undefined {
  const c = callIn(args);
  if (!isInFlight(world, c, ['read'])) return undefined;
  const { key } = world.model.ops[c]!;
  return steps.perform(world, replicaIn(args), (state, nowMs) =>
    clientCalls.strongRead(state, { call: c, key, applied: steps.storeReaderOf(state), nowMs }),
  );
}

function eventualRead(world: World, args: Args): WorldChange | undefined {
  const c = callIn(args);
  if (!isInFlight(world, c, ['eventual'])) return undefined;
  const { key } = world.model.ops[c]!;
  return steps.perform(world, replicaIn(args), (state) =>
    clientCalls.eventualRead(state, { call: c, key, applied: steps.storeReaderOf(state) }),
  );
}

/** A leader gives up its lease voluntarily, if the model lets it. */
function relinquish(world: World, args: Args): WorldChange | undefined {
  if (!world.model.yielding.has(replicaIn(args))) return undefined;
  return steps.perform(world, replicaIn(args), lease.relinquish);
}

const actions = {
  StartElection: (world, args) =>
    steps.perform(world, replicaIn(args), (state) =>
      election.startElection(state, { ballot: ballotOf(world.model, args['b'] as number) }),
    ),
  Promise: onMessage<'prepare'>(election.promise),
  ReceivePromise: onMessage<'promise'>(election.receivePromise),
  Join: onMessage<'join'>(election.join),
  Accept: onMessage<'accept'>(append.accept),
  ReceiveAccepted: onMessage<'accepted'>(append.receiveAccepted),
  Commit: (world, args) =>
    steps.perform(world, replicaIn(args), (state, nowMs) => append.commit(state, { nowMs })),
  LearnCommit: onMessage<'commit'>(append.learnCommit),
  Resend: (world, args) => steps.perform(world, replicaIn(args), (state) => append.resend(state)),
  Persisted: (world, args, writes) =>
    steps.perform(world, replicaIn(args), (state) =>
      append.persisted(state, { writes: writes as number }),
    ),
  Renew: (world, args) =>
    steps.perform(world, replicaIn(args), (state, nowMs) => lease.renew(state, { nowMs })),
  Grant: onMessage<'renew'>(lease.grant),
  ReceiveGrant: onMessage<'grant'>(lease.receiveGrant),
  Relinquish: relinquish,
  ReceiveRelinquish: onMessage<'relinquish'>(lease.receiveRelinquish),
  Advance: (world, args) => environment.advance(world, args['slow'] as string),
  Suspend: (world, args) => environment.suspend(world, replicaIn(args)),
  Invoke: (world, args) => environment.invoke(world, callIn(args)),
  AskAgain: (world, args) => environment.askAgain(world, callIn(args)),
  Overdue: (world, args) => environment.overdue(world, callIn(args)),
  Put: put,
  Recognize: recognize,
  Reply: (world, args) =>
    steps.perform(world, replicaIn(args), (state, nowMs) =>
      clientCalls.reply(state, { call: callIn(args), nowMs }),
    ),
  StrongRead: strongRead,
  EventualRead: eventualRead,
  GiveUp: (world, args) => environment.giveUp(world, callIn(args)),
  Crash: (world, args, persistedCommit) =>
    environment.crash(world, replicaIn(args), persistedCommit as number),
  Restart: (world, args) => environment.restartReplica(world, replicaIn(args)),
} satisfies Record<string, NetworkStep<World, State, Message>>;

export const binding = defineBinding<World>({
  name: 'replication',
  spec: 'specs/replication/Replication.tla',
  init: (constants) => steps.init(modelOf(constants)),
  decode: (model, constants) => decode(modelOf(constants), model),
  view,
  choices: {
    Promise: deliverableOfType('prepare'),
    ReceivePromise: deliverableOfType('promise'),
    Join: deliverableOfType('join'),
    Accept: deliverableOfType('accept'),
    ReceiveAccepted: deliverableOfType('accepted'),
    LearnCommit: deliverableOfType('commit'),
    Grant: deliverableOfType('renew'),
    ReceiveGrant: deliverableOfType('grant'),
    ReceiveRelinquish: deliverableOfType('relinquish'),
    Crash: (world, args) => environment.persistableCommits(world, replicaIn(args)),
    // The number of writes that the fsync completes: from 1 to all pending ones, and also 0.
    Persisted: (world, args) =>
      [...replicaOf(world, replicaIn(args)).unsynced.keys(), -1].map((index) => index + 1),
  },
  actions: network.actions(actions),
  history: (_action, _args, before, after) => historyEvent(before, after),
});
