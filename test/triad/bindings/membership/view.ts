/**
 * Converts the simulated group (a `World`) to the variables of specs/membership/Membership.tla, so
 * that replay can compare the two. The keys of the results are the spec's names, and the spec
 * documents them. In its records, `bal` is a ballot and `left` the time remaining on a lease.
 */
import { memo } from '../../../../conformance/tla/value/value.ts';
import type { TlaValue } from '../../../../conformance/tla/value/value.ts';
import type { Message, State } from '../../../../src/protocol/membership/state.ts';
import type { Command, CommandLog } from '../../../../src/protocol/replication/commandLog.ts';
import type { Grant } from '../../../../src/protocol/replication/state.ts';
import { remainingLease } from './network.ts';
import type { Model, World } from './world.ts';
import {
  lookUp,
  mapByName,
  durableCommitOf,
  timeRemaining,
  commandNameOf,
  ballotNumberOf,
} from './world.ts';

type View = Readonly<Record<string, TlaValue>>;

/** Creates the functions that convert the code's values for one model. */
function createConverters(model: Model) {
  const commandNames = (commands: readonly Command[]): TlaValue[] =>
    commands.map((command) => commandNameOf(model, command));
  const untimedMessage = memo((m: Message): TlaValue => {
    if (m.type === 'epoch') {
      const { type, epoch, members, start } = m;
      return { type, epoch, members: new Set(members), start, entries: commandNames(m.entries) };
    }
    const { type } = m;
    const bal = ballotNumberOf(model, m.ballot);
    switch (m.type) {
      case 'prepare':
        return { type, bal, commit: m.commit };
      case 'promise': {
        const { from, start } = m;
        const grants = m.grants.map((g) => ({
          bal: ballotNumberOf(model, g.ballot),
          left: g.leftMs,
        }));
        const logBallot = ballotNumberOf(model, m.logBallot);
        const entries = commandNames(m.entries);
        return { type, bal, from, logBallot, start, entries, grants: new Set(grants) };
      }
      case 'join':
        return { type, bal, to: m.to, start: m.start, entries: commandNames(m.entries) };
      case 'accept':
        return { type, bal, slot: m.slot, cmd: commandNameOf(model, m.command) };
      case 'accepted':
        return { type, bal, from: m.from, length: m.length };
      case 'commit':
        return { type, bal, slot: m.slot };
      default:
        throw new TypeError(`${m.type} is not a message of Membership`);
    }
  });
  const message = (world: World, m: Message): TlaValue => {
    if (m.type === 'renew') {
      return { type: m.type, bal: ballotNumberOf(model, m.ballot), left: remainingLease(world, m) };
    }
    if (m.type !== 'grant') return untimedMessage(m);
    const bal = ballotNumberOf(model, m.ballot);
    return { type: m.type, bal, from: m.from, left: remainingLease(world, m) };
  };
  const retainedEntries = memo((commandLog: CommandLog): readonly TlaValue[] =>
    commandNames(commandLog.slice(commandLog.base + 1)),
  );
  // The spec keeps whole logs, so a truncated prefix is filled in from `lin`, the list of all
  // committed commands.
  const log = (lin: readonly Command[], commandLog: CommandLog): TlaValue => {
    return commandLog.base === 0
      ? [...retainedEntries(commandLog)]
      : [...commandNames(lin.slice(0, commandLog.base)), ...retainedEntries(commandLog)];
  };
  return { commandNames, message, untimedMessage, log };
}

const convertersByModel = new WeakMap<Model, ReturnType<typeof createConverters>>();

function convertersFor(model: Model): ReturnType<typeof createConverters> {
  let cached = convertersByModel.get(model);
  if (cached === undefined) convertersByModel.set(model, (cached = createConverters(model)));
  return cached;
}

/** Returns a key that is equal for equal messages, because the network is a set. */
export function keyOf(world: World, message: Message): string {
  const replacer = (_: string, value: unknown): unknown =>
    value instanceof Set ? [...value] : value;
  return JSON.stringify(convertersFor(world.model).message(world, message), replacer);
}

export function view(world: World): View {
  const { model, now } = world;
  const converters = convertersFor(model);
  const perReplica = (value: (state: State) => TlaValue): TlaValue =>
    mapByName(model.replicas, (r) => value(lookUp(world.replicas, r)));
  const grants = (allGrants: readonly Grant[]): TlaValue =>
    new Set(
      allGrants
        .filter(({ untilMs }) => untilMs > now)
        .map(({ ballot, untilMs }) => ({
          bal: ballotNumberOf(model, ballot),
          left: untilMs - now,
        })),
    );
  const valuesMinusOffset = (values: Readonly<Record<string, number>>, offset: number): TlaValue =>
    mapByName(model.replicas, (q) => timeRemaining(values[q] ?? 0, offset));
  return {
    msgs: new Set(world.msgs.map((m) => converters.message(world, m))),
    made: new Set(world.made),
    lin: converters.commandNames(world.lin),
    alive: { ...world.alive },
    crashes: world.crashes,
    epoch: perReplica(({ epoch }) => epoch),
    members: perReplica(({ group }) => new Set(group.members)),
    opened: perReplica(({ opened }) => opened),
    promised: perReplica(({ promised }) => ballotNumberOf(model, promised)),
    logBallot: perReplica(({ logBallot }) => ballotNumberOf(model, logBallot)),
    log: perReplica(({ log }) => converters.log(world.lin, log)),
    phase: perReplica(({ phase }) => phase),
    ballot: perReplica(({ ballot }) => ballotNumberOf(model, ballot)),
    votes: perReplica(({ votes }) => new Set(votes.map(converters.untimedMessage))),
    barrier: perReplica(({ barrier }) => barrier),
    acked: perReplica(({ acked }) => valuesMinusOffset(acked, 0)),
    commit: perReplica(({ commit }) => commit),
    kept: mapByName(model.replicas, (r) => durableCommitOf(world, r)),
    first: perReplica(({ log }) => log.base),
    grants: perReplica((state) => grants(state.grants)),
    held: perReplica(({ held }) => valuesMinusOffset(held, now)),
    waits: perReplica(({ waits }) => grants(waits)),
  };
}
