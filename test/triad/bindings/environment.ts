/**
 * Simulates the actions of specs/replication/Replication.tla that happen outside the replicas:
 * client calls, retries and timeouts, crashes and restarts, and the passage of time. Each returns
 * the change of the state, or undefined if it is disabled. `c` names a client call and `r` a replica.
 *
 * The fields have the spec's names. `lin` lists all committed commands in order, and a call's
 * `since` is the length of that list when it was invoked. A call is 'taken' once a leader has
 * received it, and `late` if an earlier attempt may still take effect.
 */
import type { ReplicaId } from '../../../src/protocol/replication/ballot.ts';
import { durable, persistableCommit } from '../../../src/protocol/replication/operators.ts';
import { relinquish } from '../../../src/protocol/replication/lease.ts';
import { statusAfterReply } from '../../../src/protocol/replication/outcome.ts';
import { restart } from '../../../src/protocol/replication/recovery.ts';
import { init as initReplica } from '../../../src/protocol/replication/state.ts';
import type { State } from '../../../src/protocol/replication/state.ts';
import { withAnswer, perform } from './replication/actions.ts';
import { remainingLease } from './replication/network.ts';
import type { CallState, World, WorldChange } from './replication/world.ts';
import { callOf, mapByName, none, nowOf, replicaOf } from './replication/world.ts';

export function invoke(world: World, c: string): WorldChange | undefined {
  if (callOf(world, c).status !== 'idle') return undefined;
  const needsStartPosition = world.model.ops[c]?.kind === 'cas' || world.model.retriedCalls.has(c);
  const since = needsStartPosition ? world.lin.length : 0;
  const call: CallState = { status: 'invoked', since, value: none, late: false };
  return withCall(world, c, call);
}

/** Whether the leader that received the call has stepped down and told the client so. */
function isAbandoned(world: World, c: string): boolean {
  if (callOf(world, c).status !== 'taken') return false;
  return !world.model.replicas.some((r) =>
    replicaOf(world, r).waiting.some((pendingReply) => pendingReply.call === c),
  );
}

/** The client ends an abandoned call with an unknown outcome. */
export function giveUp(world: World, c: string): WorldChange | undefined {
  if (!isAbandoned(world, c)) return undefined;
  return withCall(world, c, withAnswer(callOf(world, c), 'unknown', none));
}

function withCall(world: World, c: string, call: CallState): WorldChange {
  return { set: { calls: { ...world.calls, [c]: call } } };
}

/**
 * Retries call `c` after an attempt that ended with `result`. The production client's rule, `told`,
 * decides whether that attempt may still take effect.
 */
function retry(world: World, c: string, result: 'unknown' | 'unanswered'): WorldChange {
  const call = callOf(world, c);
  const mayTakeEffect = statusAfterReply(result, call.late) === 'unknown';
  return withCall(world, c, { ...call, status: 'invoked', late: mayTakeEffect });
}

/** The client retries an abandoned call. */
export function askAgain(world: World, c: string): WorldChange | undefined {
  if (!world.model.retriedCalls.has(c) || !isAbandoned(world, c)) return undefined;
  return retry(world, c, 'unknown');
}

/**
 * The call times out and the client retries. From now on, a copy of the request may arrive at any
 * time.
 */
export function overdue(world: World, c: string): WorldChange | undefined {
  const call = callOf(world, c);
  if (!world.model.retriedCalls.has(c) || call.late) return undefined;
  if (call.status !== 'invoked' && call.status !== 'taken') return undefined;
  return retry(world, c, 'unanswered');
}

/** The commit indexes that replica `r` may have persisted, one of which survives a crash. */
export function persistableCommits(world: World, r: ReplicaId): readonly number[] {
  const highest = world.model.persistingCommit.has(r) ? persistableCommit(replicaOf(world, r)) : 0;
  return Array.from({ length: highest + 1 }, (_, persistedCommit) => persistedCommit);
}

/** A crash loses the replica's unsynced writes and all of its in-memory state. */
export function crash(
  world: World,
  r: ReplicaId,
  persistedCommit: number,
): WorldChange | undefined {
  const { model } = world;
  if (world.alive[r] !== true || !model.crashable.has(r)) return undefined;
  if (world.crashes >= model.crashLimit) return undefined;
  const { promised, logBallot, log } = durable(replicaOf(world, r));
  const initialState = initReplica(model.groups[r]!);
  const crashed: State = { ...initialState, promised, logBallot, log, commit: persistedCommit };
  return {
    node: [r, crashed],
    set: { crashes: world.crashes + 1, alive: { ...world.alive, [r]: false } },
  };
}

export function restartReplica(world: World, r: ReplicaId): WorldChange | undefined {
  if (world.alive[r] === true) return undefined;
  const { promised, logBallot, log, commit } = replicaOf(world, r);
  const step = restart({
    group: world.model.groups[r]!,
    image: { promised, logBallot, log },
    kept: commit,
    nowMs: nowOf(world, r),
  });
  return { node: [r, step.state], set: { alive: { ...world.alive, [r]: true } } };
}

/** Advances every clock by one tick, except that of the replica `slow`, if one is named. */
export function advance(world: World, slow: string): WorldChange | undefined {
  const { model } = world;
  if (model.lease === 0) return undefined;
  const missedTicks = (world.missed[slow] ?? 0) + 1;
  if (slow !== none && missedTicks > model.drift) return undefined;
  if (!hasRunningTimers(world)) return undefined;
  const now = mapByName(model.replicas, (r) => nowOf(world, r) + (r === slow ? 0 : 1));
  return {
    set: slow === none ? { now } : { now, missed: { ...world.missed, [slow]: missedTicks } },
  };
}

/**
 * Advances every clock by one tick, except that of `r`, whose machine is suspended. On resuming,
 * `r` detects the suspension and relinquishes any leadership.
 */
export function suspend(world: World, r: ReplicaId): WorldChange | undefined {
  const { model } = world;
  if (model.lease === 0 || world.alive[r] !== true || !model.suspendable.has(r)) return undefined;
  const now = mapByName(model.replicas, (q) => nowOf(world, q) + (q === r ? 0 : 1));
  const change = perform(world, r, relinquish);
  return { ...change, set: { ...change?.set, now } };
}

/** Whether any lease or lease message has yet to expire, so that a tick has an effect. */
function hasRunningTimers(world: World): boolean {
  const hasLease = world.model.replicas.some((r) => {
    const state = replicaOf(world, r);
    const now = nowOf(world, r);
    // `grants` are leases that the replica has granted, `waits` earlier leaders' leases that it is
    // waiting out, and `held` the expiry times of the leases granted to it.
    const leases = [...state.grants, ...state.waits];
    return (
      leases.some((grant) => grant.untilMs > now) ||
      Object.values(state.held).some((untilMs) => untilMs > now)
    );
  });
  return (
    hasLease ||
    world.msgs.some(
      (m) => (m.type === 'renew' || m.type === 'grant') && remainingLease(world, m) > 0,
    )
  );
}
