/**
 * Checks src/protocol/membership, which changes the members of a Multi-Paxos group, against
 * specs/membership/Membership.tla. An epoch is a period of fixed membership. Each action of the
 * spec calls the corresponding code on a simulated group (a `World`), and returns undefined if it
 * is disabled.
 *
 * The actions' parameters are the replicas `r` and `q`, a client call `c`, a planned change of
 * members `p`, a ballot `b` and a number of slots `n`.
 */
import { defineBinding } from '../../../conformance/project/binding/binding.ts';
import type { TlaValue } from '../../../conformance/tla/value/value.ts';
import * as change from '../../../src/protocol/membership/change.ts';
import * as epoch from '../../../src/protocol/membership/epoch.ts';
import type { EpochMessage, Message, State, Step } from '../../../src/protocol/membership/state.ts';
import { copy, truncate } from '../../../src/protocol/membership/truncation.ts';
import * as actions from './membership/actions.ts';
import { decode } from './membership/decode.ts';
import * as environment from './membership/environment.ts';
import { deliverable } from './membership/network.ts';
import { view } from './membership/view.ts';
import type { World } from './membership/world.ts';
import { lookUp, ballotOf, durableCommitOf, modelOf, storageOf } from './membership/world.ts';

type Args = Readonly<Record<string, TlaValue>>;

const replicaIn = (args: Args): string => args['r'] as string;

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
    actions.perform(world, replicaIn(args), (state, nowMs) =>
      handler(state, { message: message as Message & { type: T }, nowMs }),
    );
}

function deliverableOfType(type: Message['type']) {
  return (world: World, args: Args) => deliverable(world, replicaIn(args), type);
}

function reconfigure(world: World, args: Args): World | undefined {
  const plan = world.model.plans[args['p'] as string];
  if (plan === undefined) throw new Error(`no plan ${String(args['p'])}`);
  const { epoch: newEpoch, members } = plan;
  const storage = storageOf(world.model, members);
  const zoneOf = (member: string): string => lookUp(world.model.zones, member);
  return actions.perform(world, replicaIn(args), (state, nowMs) =>
    change.reconfigure(state, { epoch: newEpoch, members, storage, nowMs, zoneOf }),
  );
}

/** Each call is submitted only once in this spec, so the deduplication table is empty. */
const noKnownCalls = { slotOf: () => undefined, forgotten: 0 };

function put(world: World, args: Args): World | undefined {
  const call = args['c'] as string;
  if (world.made.includes(call)) return undefined;
  const next = actions.perform(world, replicaIn(args), (state) =>
    epoch.put(state, {
      call,
      key: 'k',
      value: call,
      applied: () => null,
      deduplicationTable: noKnownCalls,
    }),
  );
  return next && { ...next, made: [...next.made, call] };
}

function commit(world: World, args: Args): World | undefined {
  const r = replicaIn(args);
  const next = actions.perform(world, r, (state, nowMs) => epoch.commit(state, { nowMs }));
  return actions.recordCommits(world, next, r);
}

function renew(world: World, args: Args): World | undefined {
  if (!world.model.renewing.has(replicaIn(args))) return undefined;
  return actions.perform(world, replicaIn(args), (state, nowMs) => epoch.renew(state, { nowMs }));
}

function strongRead(world: World, args: Args): World | undefined {
  const before = lookUp(world.replicas, replicaIn(args));
  const read = { call: 'read', key: 'k', applied: () => null };
  const step = epoch.strongRead(before, { ...read, nowMs: world.now });
  return step && world.alive[replicaIn(args)] === true ? world : undefined;
}

/** Records that the storage of replica `r` has persisted `slot` as chosen. */
function withStored(world: World, r: string, slot: number): World {
  return { ...world, stored: { ...world.stored, [r]: slot } };
}

/**
 * Drops the log of a replica up to `lastSlot`. In production, the replica service first checks that
 * every member has durably committed that slot, and the item store keeps the effects of the dropped
 * slots. The binding simulates both.
 */
function truncateLog(world: World, args: Args, lastSlot: unknown): World | undefined {
  const r = replicaIn(args);
  const n = lastSlot as number;
  const { members } = lookUp(world.replicas, r).group;
  const isDurableEverywhere = [r, ...members].every((q) => durableCommitOf(world, q) >= n);
  if (!world.model.persistingCommit.has(r) || !isDurableEverywhere) return undefined;
  const next = actions.perform(world, r, (state) => truncate(state, { through: n }));
  return next && withStored(next, r, Math.max(n, lookUp(world.stored, r)));
}

/**
 * Replica `r` copies the log of `q` up to slot `last`, along with its items. The copy is then
 * durable.
 */
function copyReplica(world: World, args: Args, last: unknown): World | undefined {
  const [r, q, n] = [replicaIn(args), args['q'] as string, last as number];
  if (world.alive[q] !== true || !world.model.persistingCommit.has(q)) return undefined;
  const { log, epoch: sourceEpoch, opened, group } = lookUp(world.replicas, q);
  const { members, storage } = group;
  const next = actions.perform(world, r, (state) =>
    copy(state, {
      start: log.base,
      entries: log.slice(log.base + 1, n),
      from: { epoch: sourceEpoch, members, storage, opened },
    }),
  );
  return next && withStored(next, r, n);
}

function committedSlots(world: World, r: string): readonly number[] {
  const { log, commit } = lookUp(world.replicas, r);
  return Array.from({ length: commit - log.base + 1 }, (_, i) => log.base + i);
}

export const binding = defineBinding<World>({
  name: 'membership',
  spec: 'specs/membership/Membership.tla',
  init: (constants) => actions.init(modelOf(constants)),
  decode: (values, constants) => decode(modelOf(constants), values),
  view,
  choices: {
    Install: deliverableOfType('epoch'),
    Truncate: (world, args) => committedSlots(world, replicaIn(args)),
    Copy: (world, args) => committedSlots(world, args['q'] as string),
    Promise: deliverableOfType('prepare'),
    ReceivePromise: deliverableOfType('promise'),
    Join: deliverableOfType('join'),
    Accept: deliverableOfType('accept'),
    ReceiveAccepted: deliverableOfType('accepted'),
    LearnCommit: deliverableOfType('commit'),
    Grant: deliverableOfType('renew'),
    ReceiveGrant: deliverableOfType('grant'),
  },
  actions: {
    Reconfigure: reconfigure,
    Announce: (world, args) =>
      actions.perform(world, replicaIn(args), (state) =>
        change.announce(state, { start: args['n'] as number }),
      ),
    Install: (world, args, message) =>
      actions.perform(world, replicaIn(args), (state) =>
        change.install(state, { message: message as EpochMessage }),
      ),
    // The replica persists its commit index.
    Keep: (world, args) => environment.keep(world, replicaIn(args)),
    Truncate: truncateLog,
    Copy: copyReplica,
    StartElection: (world, args) =>
      actions.perform(world, replicaIn(args), (state) =>
        epoch.startElection(state, { ballot: ballotOf(world.model, args['b'] as number) }),
      ),
    Promise: onMessage<'prepare'>(epoch.promise),
    ReceivePromise: onMessage<'promise'>(epoch.receivePromise),
    Join: onMessage<'join'>(epoch.join),
    Put: put,
    Accept: onMessage<'accept'>(epoch.accept),
    ReceiveAccepted: onMessage<'accepted'>(epoch.receiveAccepted),
    Commit: commit,
    LearnCommit: onMessage<'commit'>(epoch.learnCommit),
    Renew: renew,
    Grant: onMessage<'renew'>(epoch.grant),
    ReceiveGrant: onMessage<'grant'>(epoch.receiveGrant),
    StrongRead: strongRead,
    Advance: (world) => environment.advance(world),
    Crash: (world, args) => environment.crash(world, replicaIn(args)),
    Restart: (world, args) => environment.restartReplica(world, replicaIn(args)),
  },
});
