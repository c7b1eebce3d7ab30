/**
 * Runs steps of the production code on a simulated group (a `World`) for
 * specs/replication/Replication.tla, and applies their outputs to the network and the clients.
 *
 * The fields have the spec's names. `lin` lists all committed commands in order, and a call's
 * `since` is the length of that list when it was invoked. A call is 'taken' once a leader has
 * received it, and `late` if an earlier attempt may still take effect.
 */
import type { ReplicaId } from '../../../../src/protocol/replication/ballot.ts';
import { persisted } from '../../../../src/protocol/replication/append.ts';
import type { KnownCalls } from '../../../../src/protocol/replication/calls.ts';
import { statusAfterReply } from '../../../../src/protocol/replication/outcome.ts';
import { init as initReplica } from '../../../../src/protocol/replication/state.ts';
import type { Message, Output, State, Step } from '../../../../src/protocol/replication/state.ts';
import { checkRecipients } from './network.ts';
import type { CallState, Model, World, WorldChange } from './world.ts';
import { ballotOf, mapByName, none, nowOf, replicaOf } from './world.ts';
import { viewOfValue } from './view.ts';

/** Runs a step of replica `r`. Returns undefined if the code disables it. */
export function perform(
  world: World,
  r: ReplicaId,
  runStep: (state: State, nowMs: number) => Step | undefined,
): WorldChange | undefined {
  if (world.alive[r] !== true) return undefined;
  const step = runStep(replicaOf(world, r), nowOf(world, r));
  if (step === undefined) return undefined;
  return changeOf(world, r, fsyncIfAtomic(world.model, step));
}

/** If the model has `AtomicFsync`, makes the step's writes durable within the step. */
function fsyncIfAtomic(model: Model, step: Step): Step {
  if (!model.atomicFsync || step.state.unsynced.length === 0) return step;
  const after = persisted(step.state, { writes: step.state.unsynced.length });
  if (after === undefined) throw new Error('an fsync was refused');
  return { state: after.state, outputs: [...step.outputs, ...after.outputs] };
}

/** Takes `calls` and `lin` only if needed, so that replay can reuse the step where they differ. */
function changeOf(world: World, r: ReplicaId, step: Step): WorldChange {
  const send: Message[] = [];
  const set: { calls?: World['calls']; lin?: World['lin'] } = {};
  for (const output of step.outputs) {
    if (output.kind === 'send') {
      checkRecipients(world, r, output);
      send.push(output.message);
    } else if (output.kind === 'reply' && output.status !== 'unknown') {
      set.calls = afterReply(set.calls ?? world.calls, output);
    } else if (output.kind === 'apply' && step.state.phase === 'leader') {
      const lin = set.lin ?? world.lin;
      const lastSlot = output.first + output.commands.length - 1;
      if (lastSlot > lin.length) set.lin = [...lin.slice(0, output.first - 1), ...output.commands];
    }
  }
  return { node: [r, step.state], send, set };
}

/**
 * Delivers a reply to the client, whose production rule (`told`) decides which outcome it reports.
 */
function afterReply(calls: World['calls'], output: Output & { kind: 'reply' }): World['calls'] {
  const call = calls[output.call]!;
  if (call.status !== 'invoked' && call.status !== 'taken') return calls;
  const status = statusAfterReply(output.status, call.late);
  const answer = withAnswer(call, status, status === 'unknown' ? none : viewOfValue(output.value));
  return { ...calls, [output.call]: answer };
}

export function withAnswer(
  { since, late }: CallState,
  status: CallState['status'],
  value: string,
): CallState {
  return { status, since: late ? since : 0, value, late };
}

/**
 * Returns the initial state. If the model names a leader, it is already elected and holds its
 * lease.
 */
export function init(model: Model): World {
  const firstBallot = Math.min(...[...model.ballots.keys()].filter((bal) => bal > 0));
  const ballot = ballotOf(model, model.leader === undefined ? 0 : firstBallot);
  const startsWithLease = model.leader !== undefined && model.lease > 0;
  const grants = startsWithLease ? [{ ballot, untilMs: model.lease + model.drift }] : [];
  const replica = (r: ReplicaId): State => ({
    ...initReplica(model.groups[r]!),
    promised: ballot,
    logBallot: ballot,
    grants,
    ...(r === model.leader && {
      phase: 'leader',
      ballot,
      held: mapByName(model.replicas, () => model.lease),
    }),
  });
  return {
    model,
    msgs: [],
    calls: mapByName(model.calls, () => ({ status: 'idle', since: 0, value: none, late: false })),
    lin: [],
    alive: mapByName(model.replicas, () => true),
    crashes: 0,
    missed: mapByName(model.replicas, () => 0),
    now: mapByName(model.replicas, () => 0),
    replicas: mapByName(model.replicas, replica),
  };
}

/** Returns a reader for a replica's item store, which reflects its log up to the commit slot. */
export function storeReaderOf(state: State): (key: string) => string | null {
  return (key) => {
    for (let slot = state.commit; slot > 0; slot -= 1) {
      const command = state.log.at(slot);
      if (command.kind === 'write' && command.key === key) return command.value;
    }
    return null;
  };
}

/**
 * Returns a leader's deduplication table, which covers the calls in the most recent slots of its
 * log. `forgotten` is the last slot that it no longer covers.
 */
export function knownCallsOf({ log }: State, { deduplicationWindow }: Model): KnownCalls {
  const forgotten = Math.max(0, log.length - deduplicationWindow);
  const slotOf = (call: string): number | undefined => {
    for (let slot = log.length; slot > forgotten; slot -= 1) {
      const command = log.at(slot);
      if (command.kind === 'write' && command.call === call) return slot;
    }
    return undefined;
  };
  return { slotOf, forgotten };
}

export function markReceived(
  world: World,
  change: WorldChange | undefined,
  c: string,
): WorldChange | undefined {
  if (change === undefined) return undefined;
  const calls = change.set?.calls ?? world.calls;
  if (calls[c]!.status !== 'invoked') return change;
  const call: CallState = { ...calls[c]!, status: 'taken' };
  return { ...change, set: { ...change.set, calls: { ...calls, [c]: call } } };
}
