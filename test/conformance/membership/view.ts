/**
 * Converts a `World` to the variables of specs/membership/Membership.tla, which documents each of
 * them.
 */
import { memo } from '../../../conformance/value/value.ts';
import type { TlaValue } from '../../../conformance/value/value.ts';
import type { Message, State } from '../../../src/protocol/membership/state.ts';
import type { Command, CommandLog } from '../../../src/protocol/replication/commandLog.ts';
import type { Grant } from '../../../src/protocol/replication/state.ts';
import { remainingLease } from './network.ts';
import type { Model, World } from './world.ts';
import { at, mapByName, durableCommitOf, timeRemaining, nameOf, numberOf } from './world.ts';

type View = Readonly<Record<string, TlaValue>>;

function createViews(model: Model) {
  const names = (commands: readonly Command[]): TlaValue[] =>
    commands.map((command) => nameOf(model, command));
  const untimedMessage = memo((m: Message): TlaValue => {
    if (m.type === 'epoch') {
      const { type, epoch, members, start } = m;
      return { type, epoch, members: new Set(members), start, entries: names(m.entries) };
    }
    const { type } = m;
    const bal = numberOf(model, m.ballot);
    switch (m.type) {
      case 'prepare':
        return { type, bal, commit: m.commit };
      case 'promise': {
        const { from, start } = m;
        const grants = m.grants.map((g) => ({ bal: numberOf(model, g.ballot), left: g.leftMs }));
        const logBallot = numberOf(model, m.logBallot);
        const entries = names(m.entries);
        return { type, bal, from, logBallot, start, entries, grants: new Set(grants) };
      }
      case 'join':
        return { type, bal, to: m.to, start: m.start, entries: names(m.entries) };
      case 'accept':
        return { type, bal, slot: m.slot, cmd: nameOf(model, m.command) };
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
      return { type: m.type, bal: numberOf(model, m.ballot), left: remainingLease(world, m) };
    }
    if (m.type !== 'grant') return untimedMessage(m);
    const bal = numberOf(model, m.ballot);
    return { type: m.type, bal, from: m.from, left: remainingLease(world, m) };
  };
  const retainedEntries = memo((l: CommandLog): readonly TlaValue[] => names(l.slice(l.base + 1)));
  // The truncated prefix of a log is taken from the chosen commands.
  const log = (lin: readonly Command[], l: CommandLog): TlaValue => {
    return l.base === 0
      ? [...retainedEntries(l)]
      : [...names(lin.slice(0, l.base)), ...retainedEntries(l)];
  };
  return { names, message, timeless: untimedMessage, log };
}

const views = new WeakMap<Model, ReturnType<typeof createViews>>();

function viewsFor(model: Model): ReturnType<typeof createViews> {
  let cached = views.get(model);
  if (cached === undefined) views.set(model, (cached = createViews(model)));
  return cached;
}

/** Returns a key that is equal for equal messages, because the network is a set. */
export function keyOf(world: World, message: Message): string {
  const replacer = (_: string, value: unknown): unknown =>
    value instanceof Set ? [...value] : value;
  return JSON.stringify(viewsFor(world.model).message(world, message), replacer);
}

export function view(world: World): View {
  const { model, now } = world;
  const v = viewsFor(model);
  const perReplica = (value: (state: State) => TlaValue): TlaValue =>
    mapByName(model.replicas, (r) => value(at(world.replicas, r)));
  const grants = (allGrants: readonly Grant[]): TlaValue =>
    new Set(
      allGrants
        .filter(({ untilMs }) => untilMs > now)
        .map(({ ballot, untilMs }) => ({ bal: numberOf(model, ballot), left: untilMs - now })),
    );
  const counts = (values: Readonly<Record<string, number>>, offset: number): TlaValue =>
    mapByName(model.replicas, (q) => timeRemaining(values[q] ?? 0, offset));
  return {
    msgs: new Set(world.msgs.map((m) => v.message(world, m))),
    made: new Set(world.made),
    lin: v.names(world.lin),
    alive: { ...world.alive },
    crashes: world.crashes,
    epoch: perReplica(({ epoch }) => epoch),
    members: perReplica(({ group }) => new Set(group.members)),
    opened: perReplica(({ opened }) => opened),
    promised: perReplica(({ promised }) => numberOf(model, promised)),
    logBallot: perReplica(({ logBallot }) => numberOf(model, logBallot)),
    log: perReplica(({ log }) => v.log(world.lin, log)),
    phase: perReplica(({ phase }) => phase),
    ballot: perReplica(({ ballot }) => numberOf(model, ballot)),
    votes: perReplica(({ votes }) => new Set(votes.map(v.timeless))),
    barrier: perReplica(({ barrier }) => barrier),
    acked: perReplica(({ acked }) => counts(acked, 0)),
    commit: perReplica(({ commit }) => commit),
    kept: mapByName(model.replicas, (r) => durableCommitOf(world, r)),
    first: perReplica(({ log }) => log.base),
    grants: perReplica((state) => grants(state.grants)),
    held: perReplica(({ held }) => counts(held, now)),
    waits: perReplica(({ waits }) => grants(waits)),
  };
}
