/**
 * Simulates the actions of specs/membership/Membership.tla that happen outside the protocol:
 * crashes, restarts, time and storage. Each returns the next state, or undefined if it is disabled.
 *
 * An epoch is a period of fixed membership. `lin` lists all committed commands in order, and
 * `stored` holds the last slot that each replica's storage has persisted as chosen.
 */
import { restart } from '../../../../src/protocol/membership/recovery.ts';
import type { EpochStart, State } from '../../../../src/protocol/membership/state.ts';
import { sameBallot } from '../../../../src/protocol/replication/ballot.ts';
import { durable, persistableCommit } from '../../../../src/protocol/replication/operators.ts';
import type { Image } from '../../../../src/protocol/replication/state.ts';
import { pruneMessages } from './actions.ts';
import { remainingLease } from './network.ts';
import type { World } from './world.ts';
import { lookUp, durableCommitOf, storageOf } from './world.ts';

/**
 * Returns the configuration that the storage persists with a log: the one in force at the log's
 * first slot, or that of the replica's durable epoch if that is older. The durable epoch can be
 * older because a replica may learn that the reconfiguration is chosen, and truncate that entry,
 * before its own move to the next epoch is durable.
 */
function storedConfiguration({ model, lin }: World, { log, promised }: Image): EpochStart {
  for (let slot = log.base; slot > 0; slot -= 1) {
    const command = lin[slot - 1];
    if (command?.kind === 'reconfigure' && command.epoch < promised.epoch)
      return { ...command, epoch: command.epoch + 1, opened: slot };
  }
  const { first } = model;
  return { epoch: 1, members: first, storage: storageOf(model, first), opened: 0 };
}

/**
 * Returns a replica's state after a restart. The configuration is recovered from its durable log.
 */
function recoverState(world: World, state: State): State {
  const { now, stored } = world;
  const { promised, logBallot, log } = durable(state);
  const { id, leaseMs, driftMs } = state.group;
  const identity = { id, leaseMs, driftMs };
  const image = { promised, logBallot, log };
  const first = storedConfiguration(world, image);
  return restart({ identity, first, image, kept: lookUp(stored, id), nowMs: now }).state;
}

/** Persists a replica's commit index, whose record follows that of its last join in the log. */
export function keep(world: World, r: string): World | undefined {
  if (world.alive[r] !== true || !world.model.persistingCommit.has(r)) return undefined;
  const state = lookUp(world.replicas, r);
  if (!sameBallot(durable(state).logBallot, state.logBallot)) return undefined;
  const durableCommit = persistableCommit(state);
  if (durableCommit <= durableCommitOf(world, r)) return undefined;
  return pruneMessages({ ...world, stored: { ...world.stored, [r]: durableCommit } });
}

/** Discards all state that is not durable. */
export function crash(world: World, r: string): World | undefined {
  const { model, alive, crashes, replicas } = world;
  if (alive[r] !== true || !model.crashable.has(r)) return undefined;
  if (crashes >= model.crashLimit) return undefined;
  const state = lookUp(replicas, r);
  const recovered = { ...recoverState(world, state), grants: [] };
  // A replica in epoch 0 has yet to join. It loses any part of its copy that was not durable, and
  // copies again.
  const durableCommit = recovered.epoch === 0 ? recovered.log.length : lookUp(world.stored, r);
  return pruneMessages({
    ...world,
    stored: { ...world.stored, [r]: durableCommit },
    crashes: crashes + 1,
    alive: { ...alive, [r]: false },
    replicas: { ...replicas, [r]: recovered },
  });
}

export function restartReplica(world: World, r: string): World | undefined {
  const { alive, replicas } = world;
  if (alive[r] === true) return undefined;
  return pruneMessages({
    ...world,
    alive: { ...alive, [r]: true },
    replicas: { ...replicas, [r]: recoverState(world, lookUp(replicas, r)) },
  });
}

/** Advances every clock by one tick. */
export function advance(world: World): World | undefined {
  if (world.model.lease === 0 || !hasPendingDeadline(world)) return undefined;
  return pruneMessages({ ...world, now: world.now + 1 });
}

function hasPendingDeadline(world: World): boolean {
  const { now, msgs, model, replicas } = world;
  const hasLeaseInFlight = msgs.some(
    (m) => (m.type === 'renew' || m.type === 'grant') && remainingLease(world, m) > 0,
  );
  if (hasLeaseInFlight) return true;
  return model.replicas.some((r) => {
    const { grants, waits, held } = lookUp(replicas, r);
    // `grants` are leases that the replica has granted, `waits` earlier leaders' leases that it is
    // waiting out, and `held` the expiry times of the leases granted to it.
    const deadlines = [...grants, ...waits].map(({ untilMs }) => untilMs);
    return [...deadlines, ...Object.values(held)].some((untilMs) => untilMs > now);
  });
}
